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
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// reconnectDelay is the delay before reconnecting a broken event stream.
const reconnectDelay = time.Second

// eventFilter selects the events to show. The zero value shows all.
type eventFilter struct {
	group string
	// node selects events about the node, and changes of owner from or to the node.
	node string
	// kinds lists the event kinds to show. If it is empty, all are shown.
	kinds []string
	// from is the earliest time.
	from time.Time
	// brief hides events that are internal steps of a single command.
	brief bool
}

func (f *eventFilter) matches(e api.Event) bool {
	switch {
	case f.group != "" && e.Group != f.group:
		return false
	case f.node != "" && e.Node != f.node && e.From != f.node && e.To != f.node:
		return false
	case len(f.kinds) > 0 && !slices.Contains(f.kinds, e.Kind):
		return false
	case f.brief && internalSecret(e) == secrets.Credentials: // one rotate-keys emits three of these
		return false
	}
	return f.from.IsZero() || !e.At.Before(f.from)
}

func newEventsCommand(c *cli) *cobra.Command {
	var follow bool
	var after uint64
	var since time.Duration
	var filter eventFilter
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Show the cluster's event log",
		Long: `Show cluster events, oldest first. Events record ownership changes (with the cause, the epoch and
the length of the interruption), operator commands, deployments, suspended, resumed and discarded
items, possible duplicates and replaced files.

Every node shows the same events. The cluster keeps the latest 1,000 about messages, and 1,000 others.`,
		Example: "  fairlead events --follow --group edi --since 2h",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, kind := range filter.kinds {
				if !slices.Contains(api.EventKinds, kind) {
					return &usageError{fmt.Errorf("invalid --kind %q: must be one of %s", kind, strings.Join(api.EventKinds, ", "))}
				}
			}
			if since < 0 {
				return &usageError{fmt.Errorf("invalid --since %s: must be a positive duration, such as 2h", since)}
			}
			if since > 0 {
				filter.from = time.Now().Add(-since)
			}
			filter.brief = c.output == "table"
			return c.events(cmd, filter, after, follow)
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&follow, "follow", "f", false, "keep printing new events until interrupted")
	f.Uint64Var(&after, "after", 0, "only events after this index")
	f.StringVar(&filter.group, "group", "", "only events for this group")
	f.StringVar(&filter.node, "node", "", "only events for this node, including groups that moved to or from it")
	f.StringSliceVar(&filter.kinds, "kind", nil, "only events of these kinds, such as item-suspended,items-resumed")
	f.DurationVar(&since, "since", 0, "only events newer than this, such as 2h, by this machine's clock")
	must(cmd.RegisterFlagCompletionFunc("group", c.completeFlag(groupNames)))
	must(cmd.RegisterFlagCompletionFunc("node", c.completeFlag(nodeNames)))
	must(cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(api.EventKinds, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func (c *cli) events(cmd *cobra.Command, filter eventFilter, after uint64, follow bool) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, readTimeout)
	defer cancel()
	all, err := client.Events(ctx, after)
	if err != nil {
		return c.explainNoQuorum(cmd.Context(), client, err)
	}
	past := make([]api.Event, 0, len(all))
	for _, e := range all {
		if filter.matches(e) {
			past = append(past, e)
		}
		after = e.Index
	}
	if !follow {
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
	return c.followEvents(cmd.Context(), client, filter, after)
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
