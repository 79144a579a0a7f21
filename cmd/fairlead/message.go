package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/timetext"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func newMessageCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "message",
		Short:   "Find, export, resume, resend, replace, discard and erase messages",
		Example: "  fairlead message list --state suspended",
	}
	groupOnly(cmd)
	cmd.AddCommand(
		newMessageListCommand(c),
		newMessageCausesCommand(c),
		newMessageFindCommand(c),
		newMessageContentCommand(c),
		newMessageSaveTestCommand(c),
		newMessageExportCommand(c),
		&cobra.Command{
			Use:   "show ID",
			Short: "Show a message's outcome, receipts, context and history",
			Long: `Show a message's outcome and receipts at each port, its context, failed attempts and history, and
where its content is stored. The history follows the message through calls and embedded queues.
You can shorten the ID to a unique prefix of at least eight characters. Settled messages are
available for as long as their history is kept.`,
			Example:           "  fairlead message show 0199a0b0-0000-7000",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(messageIDs),
			RunE: func(cmd *cobra.Command, args []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*api.Message, error) { return n.Message(ctx, args[0]) },
					renderMessage)
			},
		},
		newResumeCommand(c),
		newResendCommand(c),
		newReplaceCommand(c),
		newDiscardCommand(c),
		newEraseCommand(c),
	)
	return cmd
}

func newMessageListCommand(c *cli) *cobra.Command {
	var f api.MessageFilter
	var asCSV bool
	coverage := coverageCheck{c: c}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List messages that are not settled yet",
		Long: `List messages that are suspended, held, in doubt, in flight or not yet settled, oldest first. Add
--history or --state settled to see settled messages whose history is still kept.

--search finds messages in every state by their name, ID, sender, other properties and errors,
ignoring case. Every word must occur, and * and ? are wildcards. An ID matches from its start, with
at least eight characters, and keys and times only as a whole. --find matches one literal string
and ignores errors, which is safer in scripts.

--csv writes all matches as a file that is safe to open in a spreadsheet.

--notice possible-duplicate finds messages that a destination may have received twice, including
settled ones. --notice file-replaced finds messages that overwrote a file before a consumer
picked it up.

--where takes a CEL expression over id, location, key, name, state, reason, node, size, attempts,
since, pending, delivered and context.`,
		Example: `  fairlead message list --find invoice-4711
  fairlead message list --search 'ACME*1002* denied' --since 1d
  fairlead message list --state suspended --since 2h
  fairlead message list --history --since 24h --csv > messages.csv
  fairlead message list --notice possible-duplicate --port erp
  fairlead message list --where 'context["ftp.name"].endsWith(".edi") && attempts > 1'`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := validateFilter(f); err != nil {
				return err
			}
			if asCSV {
				return exportCSV(cmd, coverage, f, func(ctx context.Context, n *api.Client) (*api.Export, error) { return n.MessageExport(ctx, f) })
			}
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) ([]api.Message, error) {
					messages, err := c.listMessages(ctx, n, f, coverage)
					if err == nil && len(messages) == 0 {
						c.suggestWiderFilter(f)
					}
					return messages, err
				},
				renderMessages)
		},
	}
	c.filterFlags(cmd, &f)
	coverage.addFlag(cmd)
	outcomeFlag(cmd, &f)
	causeFlag(cmd, &f)
	cmd.Flags().BoolVar(&asCSV, "csv", false, "print CSV, with all matches unless --limit is set")
	cmd.Flags().StringVar(&f.State, "state", "", "only messages in this state: "+strings.Join(api.MessageStates, ", "))
	cmd.Flags().StringVar(&f.Notice, "notice", "", "only messages with this notice, including settled ones: "+strings.Join(api.NoticeKinds, ", "))
	must(cmd.RegisterFlagCompletionFunc("notice", cobra.FixedCompletions(api.NoticeKinds, cobra.ShellCompDirectiveNoFileComp)))
	cmd.Flags().BoolVar(&f.History, "history", false, "include settled messages")
	cmd.Flags().IntVar(&f.Limit, "limit", 0, fmt.Sprintf("maximum number of messages, up to %d (default 1000)", api.MaxMessages))
	must(cmd.RegisterFlagCompletionFunc("state", cobra.FixedCompletions(api.MessageStates, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

// filterFlags adds the flags shared by all commands that select messages.
func (c *cli) filterFlags(cmd *cobra.Command, f *api.MessageFilter) {
	flags := cmd.Flags()
	flags.StringVar(&f.Text, "find", "", "only messages with this literal text in their name, ID or a property")
	flags.StringVar(&f.Search, "search", "", "only messages with all of these words in their name, ID, properties or errors; * and ? are wildcards")
	flags.StringVar(&f.Application, "application", "", "only messages of this application")
	flags.StringVar(&f.Location, "location", "", "only messages from this receive location")
	flags.StringVar(&f.Port, "port", "", "only messages that are pending, delivered or failed at this send port")
	flags.Var((*timeFlag)(&f.Since), "since", "only messages received since this time: a duration such as 2h or 1d, today, yesterday, or 2026-03-29T01:30:00Z")
	flags.Var((*timeFlag)(&f.Until), "until", "only messages received before this time, in the format of --since")
	flags.StringVar(&f.Where, "where", "", "only messages that match this CEL expression")
	must(cmd.RegisterFlagCompletionFunc("location", c.completeFlag(locationNames)))
	must(cmd.RegisterFlagCompletionFunc("port", c.completeFlag(portNames)))
}

func outcomeFlag(cmd *cobra.Command, f *api.MessageFilter) {
	words := strings.Split(strings.ReplaceAll(strings.Join(apitypes.Outcomes, ","), " ", "-"), ",")
	cmd.Flags().StringVar(&f.Outcome, "outcome", "", "only messages with this outcome, at --port if it is set: "+strings.Join(words, ", "))
	must(cmd.RegisterFlagCompletionFunc("outcome", cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)))
}

// validateFilter validates a filter without contacting a node.
func validateFilter(f api.MessageFilter) error {
	if _, err := f.Matcher(); err != nil {
		return &usageError{err}
	}
	return nil
}

// listMessages returns the matching messages, and warns if the list is truncated.
func (c *cli) listMessages(ctx context.Context, n *api.Client, f api.MessageFilter, coverage coverageCheck) ([]api.Message, error) {
	found, err := c.searchMessages(ctx, n, f, coverage)
	if err != nil {
		return nil, err
	}
	return found.Messages, nil
}

// searchMessages is listMessages with the whole answer.
func (c *cli) searchMessages(ctx context.Context, n *api.Client, f api.MessageFilter, coverage coverageCheck) (*api.MessageList, error) {
	found, err := n.Messages(ctx, f)
	if err != nil {
		return nil, err
	}
	c.warnAboutNames(found)
	if err := coverage.check(f, found.Coverage); err != nil {
		return nil, err
	}
	if found.Truncated && coverage.required {
		return nil, fmt.Errorf("more than %d messages may match; narrow the search, or add --csv", len(found.Messages))
	}
	explained := len(found.Messages) == 0 && len(found.Warnings) > 0
	if found.Truncated && !explained {
		c.warnf("warning: showing only the first %d matches; narrow the search with --location, --since or --where", len(found.Messages))
	}
	return found, nil
}

// timeFlag is a time flag that also accepts a duration, meaning that long ago.
type timeFlag time.Time

// String implements pflag.Value.
func (m *timeFlag) String() string {
	if t := time.Time(*m); !t.IsZero() {
		return t.Format(time.RFC3339)
	}
	return ""
}

// Type implements pflag.Value.
func (m *timeFlag) Type() string { return "time" }

// Set implements pflag.Value. Besides RFC 3339, it accepts the local time format that tables use.
func (m *timeFlag) Set(text string) error {
	if ago, err := config.ParseDuration(text); err == nil && ago >= 0 {
		*m = timeFlag(time.Now().Add(-ago))
		return nil
	}
	t, ok := parseLocalTime(text)
	if !ok {
		return fmt.Errorf("must be a duration such as 2h or 1d, today, yesterday, or a time such as 2026-03-29T01:30:00Z or %q", "2026-03-29 01:30")
	}
	*m = timeFlag(t)
	return nil
}

// parseLocalTime parses a time, in the local zone by default. A day stands for its start.
func parseLocalTime(text string) (time.Time, bool) {
	switch text {
	case "today":
		text = time.Now().Format(time.DateOnly)
	case "yesterday":
		text = time.Now().AddDate(0, 0, -1).Format(time.DateOnly)
	}
	return timetext.ParseIn(text, time.Local)
}

func messageIDs(ctx context.Context, client *api.Client) ([]string, error) {
	found, err := client.Messages(ctx, api.MessageFilter{State: api.MessageSuspended})
	if err != nil {
		return nil, err
	}
	list := make([]string, 0, len(found.Messages))
	for _, m := range found.Messages {
		list = append(list, cobra.CompletionWithDesc(m.ID, sanitize(nameOf(&m))))
	}
	return list, nil
}

// nameOf returns the message's name, or its key if it has no name.
func nameOf(m *api.Message) string {
	if m.Name != "" {
		return m.Name
	}
	return m.Key
}

func renderMessages(p *page, messages []api.Message) {
	header := []string{"ID", "LOCATION", "STATE", "SINCE", "PENDING", "NAME", "KEY", "REASON"}
	senders := slices.ContainsFunc(messages, func(m api.Message) bool { return m.From != "" })
	const senderColumn = 7
	if senders {
		header = slices.Insert(header, senderColumn, "FROM", "SUBJECT")
	}
	outcomes := slices.ContainsFunc(messages, hasEnded)
	if outcomes {
		header = append(header, "OUTCOME")
	}
	searched := slices.ContainsFunc(messages, func(m api.Message) bool { return len(m.Matched) > 0 })
	if searched {
		header = append(header, "MATCHED")
	}
	rows := make([][]cell, 0, len(messages))
	for _, m := range messages {
		reason := health.ReasonOf(&m, time.Now())
		highlight := levelStyle(reason.Level)
		// Highlighted columns survive on a narrow terminal; see narrow.
		row := []cell{{text: m.ID}, {text: m.Location}, {m.State, highlight}, {text: localTime(&m.Since)},
			{text: strings.Join(m.Pending, ",")}, {p.fit(m.Name, 40), bold}, {text: p.fit(m.Key, 48)}, {withOrigin(&m, reason.Summary()), highlight}}
		if senders {
			row = slices.Insert(row, senderColumn, cell{p.fit(m.From, 32), bold}, cell{p.fit(m.Subject, 40), bold})
		}
		if outcomes {
			row = append(row, outcomeCell(&m))
		}
		if searched {
			row = append(row, cell{p.fit(describeMatches(m.Matched), 48), bold})
		}
		rows = append(rows, row)
	}
	p.table(header, rows)
}

// describeMatches names the matched fields, with the values that the row does not show anyway.
func describeMatches(matches []apitypes.Match) string {
	var texts []string
	for _, m := range matches {
		if slices.Contains([]string{"id", "name", "key", "from", "subject"}, m.Field) {
			texts = append(texts, m.Field)
		} else {
			texts = append(texts, m.Field+"="+m.Value)
		}
	}
	return strings.Join(texts, ", ")
}

// withOrigin labels the reason of a replacement or a resent copy, which has its original's name.
func withOrigin(m *api.Message, reason string) string {
	switch {
	case m.Replaces != "":
		return strings.TrimSpace(reason + " (replacement)")
	case m.ResendOf != "":
		return strings.TrimSpace(reason + " (resent copy)")
	}
	return reason
}

func levelStyle(level health.Level) style {
	if level >= health.Warning {
		return warn
	}
	return plain
}

// localTime formats t in the local time zone. It returns "" for a nil or zero time.
func localTime(t *time.Time) string {
	if t == nil || t.IsZero() {
		return ""
	}
	return t.Local().Format(time.DateTime)
}

// copyFacts links a message to its original, and to its own copies.
func copyFacts(m *api.Message) (facts []fact) {
	by := func(user string) string {
		if user == "" {
			return ""
		}
		return ", by " + user
	}
	if m.Replaces != "" {
		facts = append(facts, fact{"replaces", m.Replaces + by(m.CreatedBy)})
	} else if m.ResendOf != "" {
		facts = append(facts, fact{"copy of", m.ResendOf + by(m.CreatedBy)})
	}
	for _, c := range m.Copies {
		label := "resent as"
		if c.Corrected {
			label = "replaced by"
		}
		facts = append(facts, fact{label, c.ID + " (" + cmp.Or(c.Status, "no history") + ")" + by(c.By)})
	}
	if m.ReplacedBy != "" && len(m.Copies) == 0 {
		facts = append(facts, fact{"replaced by", m.ReplacedBy})
	}
	return facts
}

func renderMessage(p *page, m *api.Message) {
	since := ""
	if !m.Since.IsZero() {
		since = " since " + localTime(&m.Since)
	}
	p.linef(bold, "message %s of location %s", m.ID, m.Location)
	reason := health.ReasonOf(m, time.Now())
	p.linef(levelStyle(reason.Level), "%s%s", m.State, since)
	if hasEnded(*m) {
		outcome := outcomeCell(m)
		p.linef(outcome.style, "outcome: %s", outcome.text)
	}
	for _, cause := range reason.Causes {
		p.linef(levelStyle(cause.Level), "%s", cause.Detail)
	}
	facts := []fact{{"name", m.Name}}
	if m.From != "" {
		facts = append(facts, fact{"from", m.From}, fact{"subject", m.Subject})
	}
	if m.SenderReceipt != "" {
		facts = append(facts, fact{"sender's receipt", m.SenderReceipt})
	}
	facts = append(facts, copyFacts(m)...)
	p.facts(append(facts, []fact{
		{"key", m.Key}, {"size", formatBytes(m.Size)}, {"sha256", checksumsOf(m.Parts)}, {"node", m.Node},
		{"received", localTime(m.Received)}, {"settled", localTime(m.Settled)},
		{"pending", strings.Join(m.Pending, ", ")}, {"delivered", strings.Join(m.Delivered, ", ")},
		{"content", m.Where},
	}...))
	switch parent, _ := pipeline.ParentOf(m.ID, m.Context); {
	case parent != "":
		p.linef(dim, "Item:     fairlead message show %s", parent)
	case m.State == api.MessageSuspended:
		if !m.Gone {
			p.linef(dim, "Retry:    fairlead message resume %s [--to PORT]", m.ID)
		}
		if !slices.Contains([]string{reasons.InDoubt, reasons.Edited, reasons.ChainFailed, reasons.Unreadable}, m.ReasonCode) {
			p.linef(dim, "Correct:  fairlead message replace %s FILE", m.ID)
		}
		p.linef(dim, "Discard:  fairlead message discard %s", m.ID)
	case m.ReasonCode == reasons.Turn: // no command applies before its delivery starts
	case m.State == api.MessageInFlight, m.State == api.MessageInDoubt:
		p.linef(dim, "Retry:    fairlead message resume %s", m.ID)
		p.linef(dim, "Redirect: fairlead message resume %s --to PORT", m.ID)
		p.linef(dim, "Discard:  fairlead message discard %s", m.ID)
	}
	if m.QueuedAs != "" {
		p.linef(dim, "Sender:   fairlead message show %s", m.QueuedAs)
	}
	if m.Batch != "" {
		p.linef(dim, "Members:  fairlead message list --find %s --port %s", m.Batch, strings.TrimSuffix(m.Location, batchconfig.LocationSuffix))
	}
	renderReceipts(p, m)

	rows := make([][]cell, 0, len(m.Context))
	for _, name := range slices.Sorted(maps.Keys(m.Context)) {
		rows = append(rows, []cell{{name, bold}, {text: m.Context[name]}})
	}
	p.section("CONTEXT", []string{"PROPERTY", "VALUE"}, rows)
	rows = nil
	for _, a := range m.Attempts {
		rows = append(rows, []cell{{text: localTime(&a.At)}, {a.Port, bold}, {errtext.Readable(a.Error), warn}})
	}
	p.section("FAILED ATTEMPTS", []string{"AT", "PORT", "ERROR"}, rows)
	renderTimeline(p, health.TimelineOf(m))
}

// renderTimeline shows a table of steps for each message.
func renderTimeline(p *page, t health.Timeline) {
	if len(t.Steps) == 0 {
		p.section("HISTORY", nil, nil)
	}
	for rest := t.Steps; len(rest) > 0; {
		end := slices.IndexFunc(rest, func(s health.TimedStep) bool { return s.Message != rest[0].Message })
		if end < 0 {
			end = len(rest)
		}
		renderMessageSteps(p, rest[:end])
		rest = rest[end:]
	}
	if t.Total != "" {
		p.linef(plain, "")
		p.linef(plain, "total: %s", t.Total)
	}
}

func renderMessageSteps(p *page, steps []health.TimedStep) {
	title := "HISTORY"
	if first := steps[0]; first.Message != "" {
		title += " OF " + first.Message
	}
	if location := steps[0].Location; location != "" {
		title += " (location " + location + ")"
	}
	var rows [][]cell
	for _, s := range steps {
		attempt := ""
		if s.Attempt > 0 {
			attempt = fmt.Sprint(s.Attempt)
		}
		rows = append(rows, []cell{{text: localTime(&s.At)}, {text: s.After}, {s.Kind, bold}, {text: s.Node}, {text: s.Port}, {text: attempt},
			{text: formatBytes(s.Size)}, {text: errtext.Readable(s.Text)}})
	}
	p.section(title, []string{"AT", "AFTER", "STEP", "NODE", "PORT", "ATTEMPT", "SIZE", "TEXT"}, rows)
}

func formatBytes(n int64) string {
	if n <= 0 {
		return ""
	}
	return fmt.Sprintf("%d B", n)
}
