package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// reconnectDelay is the delay before reconnecting a broken event stream.
const reconnectDelay = time.Second

// eventFilter selects the events to show. The zero value shows all.
type eventFilter struct {
	apitypes.EventFilter
	// after is an index.
	after uint64
	// brief hides events that are internal steps of a single command.
	brief bool
}

func (f *eventFilter) matches(e api.Event) bool {
	if f.brief && internalSecret(e) == secrets.Credentials { // one rotate-keys emits three of these
		return false
	}
	return f.Matches(&e)
}

// sinceFlag is a timeFlag that was released as a duration, of which zero means no limit.
type sinceFlag struct{ *timeFlag }

// Set implements pflag.Value.
func (f sinceFlag) Set(text string) error {
	if ago, err := time.ParseDuration(text); err == nil && ago == 0 {
		*f.timeFlag = timeFlag{}
		return nil
	}
	return f.timeFlag.Set(text)
}

// Type implements pflag.Value.
func (sinceFlag) Type() string { return "duration" }

// eventsCommand has the flags of fairlead events.
type eventsCommand struct {
	c             *cli
	filter        eventFilter
	kinds         []string
	follow, asCSV bool
	coverage      coverageCheck
}

func newEventsCommand(c *cli) *cobra.Command {
	o := &eventsCommand{c: c, coverage: coverageCheck{c: c}}
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Show the cluster's event log",
		Long: `Show cluster events, oldest first. Events record ownership changes (with the cause, the epoch and
the length of the interruption), operator commands, deployments, suspended, resumed and discarded
items, possible duplicates and replaced files.

Every node shows the same events: the latest 1,000 about messages, and 1,000 others. With --since,
--until or --csv, the command searches the journal instead, which also has older events, sign-ins and
exports. --follow does not use the journal.`,
		Example: `  fairlead events --follow --group edi --since 2h
  fairlead events --since 30d --kind signed-in,exported
  fairlead events --since 2026-03-01 --until 2026-04-01 --csv > events.csv`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.follow, "follow", "f", false, "keep printing new events until interrupted")
	f.Uint64Var(&o.filter.after, "after", 0, "only events after this index")
	f.StringVar(&o.filter.Group, "group", "", "only events for this group")
	f.StringVar(&o.filter.Node, "node", "", "only events for this node, including groups that moved to or from it")
	f.StringSliceVar(&o.kinds, "kind", nil, "only events of these kinds, such as item-suspended,items-resumed")
	f.Var(sinceFlag{(*timeFlag)(&o.filter.Since)}, "since", "only events since this `time`: a duration such as 2h or 1d, today, yesterday, or 2026-03-29T01:30:00Z")
	f.Var((*timeFlag)(&o.filter.Until), "until", "only events before this time, in the format of --since")
	f.BoolVar(&o.asCSV, "csv", false, "print CSV, with any number of events, latest first")
	o.coverage.addFlag(cmd)
	must(cmd.RegisterFlagCompletionFunc("group", c.completeFlag(groupNames)))
	must(cmd.RegisterFlagCompletionFunc("node", c.completeFlag(nodeNames)))
	must(cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(api.EventKinds, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func (o *eventsCommand) run(cmd *cobra.Command) error {
	for _, kind := range o.kinds {
		if !slices.Contains(api.EventKinds, kind) {
			return &usageError{fmt.Errorf("invalid --kind %q: must be one of %s", kind, strings.Join(api.EventKinds, ", "))}
		}
	}
	o.filter.Kind = strings.Join(o.kinds, ",")
	o.filter.brief = o.c.output == "table"
	needsJournal := o.asCSV || !o.filter.Until.IsZero() || o.coverage.required
	switch {
	case o.follow && needsJournal:
		return &usageError{errors.New("--follow cannot be combined with --until, --csv or --require-complete")}
	case o.asCSV && o.filter.after > 0:
		return &usageError{errors.New("--csv cannot be combined with --after; use --since")}
	case o.asCSV:
		return exportCSV(cmd, o.coverage, api.MessageFilter{}, func(ctx context.Context, n *api.Client) (*api.Export, error) {
			return n.EventExport(ctx, o.filter.EventFilter)
		})
	}
	return o.list(cmd, !o.follow && (needsJournal || !o.filter.Since.IsZero()))
}

func (o *eventsCommand) list(cmd *cobra.Command, fromJournal bool) error {
	c, after := o.c, o.filter.after
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, readTimeout)
	defer cancel()
	all, err := o.fetch(ctx, client, fromJournal)
	if err != nil {
		return c.explainNoQuorum(cmd.Context(), client, err)
	}
	past := make([]api.Event, 0, len(all))
	for _, e := range all {
		if e.Index > o.filter.after && o.filter.matches(e) {
			past = append(past, e)
		}
		after = e.Index
	}
	if !o.follow {
		return c.print(past, func(p *page) {
			for _, e := range past {
				renderEvent(p, e)
			}
		})
	}
	for _, e := range past {
		if err := c.printEvent(e); err != nil {
			return err
		}
	}
	return c.followEvents(cmd.Context(), client, o.filter, after)
}

func (o *eventsCommand) fetch(ctx context.Context, client *api.Client, fromJournal bool) ([]api.Event, error) {
	if !fromJournal {
		return client.Events(ctx, o.filter.after)
	}
	list, err := client.SearchEvents(ctx, o.filter.EventFilter)
	if err != nil {
		return nil, err
	}
	return list.Events, o.coverage.check(api.MessageFilter{}, list.Coverage)
}

// followEvents prints new events. If the connection breaks, it reconnects and continues where it
// left off.
func (c *cli) followEvents(ctx context.Context, client *api.Client, filter eventFilter, after uint64) error {
	c.stopProgress()
	place := newEventCursor(after)
	lost := false
	for {
		err := client.FollowEvents(ctx, place.resume(), func(e api.Event) error {
			lost = false
			if !place.isNew(e) || !filter.matches(e) {
				return nil
			}
			return c.printEvent(e)
		})
		if ctx.Err() != nil {
			return nil
		}
		if !errors.Is(err, api.ErrUnreachable) {
			return err
		}
		if !lost {
			c.warnf("fairlead: %v; retrying", err)
			lost = true
		}
		pause := time.NewTimer(reconnectDelay)
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
			return nil
		}
	}
}

// eventCursor is a position in the event stream. One ledger entry can produce several events with the
// same index, for example when a node dies and its groups get new owners. The stream can break
// between them, so it is reopened at that index and the events already seen are skipped.
type eventCursor struct {
	index    uint64 // highest index seen
	seen     int    // number of events seen at index, or -1 for all
	received int    // number of events received at index since the stream was opened
}

func newEventCursor(after uint64) *eventCursor { return &eventCursor{index: after, seen: -1} }

// resume returns the index after which to open the stream.
func (p *eventCursor) resume() uint64 {
	p.received = 0
	if p.seen < 0 {
		return p.index
	}
	return p.index - 1
}

// isNew reports whether the stream's next event was not seen before.
func (p *eventCursor) isNew(e api.Event) bool {
	if e.Index > p.index {
		p.index, p.seen, p.received = e.Index, 1, 1
		return true
	}
	if p.received++; e.Index < p.index || p.received <= p.seen {
		return false
	}
	p.seen = p.received
	return true
}

// printEvent writes one event of a stream: a line of text or of JSON, or a YAML
// document.
func (c *cli) printEvent(e api.Event) error {
	if c.output == "table" {
		p := c.newPage()
		renderEvent(p, e)
		return c.write(p.Bytes())
	}
	if c.output == "json" {
		out, err := toJSON(e, "")
		if err != nil {
			return err
		}
		return c.write(out)
	}
	out, err := toYAML(e)
	if err != nil {
		return err
	}
	return c.write(append([]byte("---\n"), out...))
}

// renderEvent uses fixed column widths, because a stream cannot know its widest row.
func renderEvent(p *page, e api.Event) {
	at := ""
	if !e.At.IsZero() {
		at = e.At.Local().Format(time.DateTime)
	}
	first, text := fmt.Sprintf("%-19s  %6d  %-16s  ", at, e.Index, e.Kind), sanitize(eventText(e))
	if p.columns == 0 {
		p.linef(eventStyle(e.Kind), "%s%s", first, text)
		return
	}
	for line := range strings.SplitSeq(hangingIndent(first, text, p.columns), "\n") {
		p.linef(eventStyle(e.Kind), "%s", line)
	}
}

func eventStyle(kind string) style {
	switch kind {
	case "node-expired", "group-unowned", "group-failed", "adapter-exited", "item-suspended", "items-discarded", api.NoticePossibleDuplicate, api.NoticeFileReplaced, api.NoticeResponseLost:
		return warn
	default:
		return plain
	}
}

// internalSecret returns the name of the internal secret that e sets, or "". Users do not know these
// names.
func internalSecret(e api.Event) string {
	name, _, _ := strings.Cut(e.Text, ",")
	if e.Kind != "secret-set" || !secrets.Own(name) {
		return ""
	}
	return name
}

// eventText names the subject of the event, the change of owner and the cause.
func eventText(e api.Event) string {
	var b strings.Builder
	add := func(format string, args ...any) {
		if b.Len() > 0 {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, format, args...)
	}
	for _, what := range []struct{ noun, name string }{{"group", e.Group}, {"host", e.Host}, {"node", e.Node}} {
		// Many event texts already start with the name.
		if what.name != "" && !strings.HasPrefix(e.Text, what.name+" ") {
			add("%s %s", what.noun, what.name)
		}
	}
	if e.From != "" || e.To != "" {
		add("%s → %s", orNone(e.From), orNone(e.To))
	}
	if e.Epoch != 0 {
		add("epoch %d", e.Epoch)
	}
	if e.Cause != "" {
		add("cause %s", e.Cause)
	}
	if e.GapMS != nil {
		add("gap %d ms", *e.GapMS)
	}
	text := e.Text
	switch own := internalSecret(e); {
	case own == secrets.Authority && e.By != "":
		text = "`fairlead cluster rotate-keys` is replacing the node certificates and the gossip key"
	case own != "":
		text = "internal node certificates or keys" + strings.TrimPrefix(text, own)
	}
	if text != "" && b.Len() > 0 {
		b.WriteString(": ")
	}
	b.WriteString(text)
	if e.By != "" {
		fmt.Fprintf(&b, " (%s)", e.By)
	}
	return b.String()
}
