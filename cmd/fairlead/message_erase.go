package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const notErased = `These are not erased:
  - names, keys, addresses, destinations' answers and checksums, in the history and the journal
  - backups and exports, and errors in logs, events and alerts
  - the ledger's copy of a suspended message's properties, until the ledger is compacted
  - content at sources and destinations, including embedded queues and batches`

// eraseCommand erases the content and properties of the messages that match a filter.
type eraseCommand struct {
	c *cli

	request  apitypes.EraseRequest
	dry, yes bool
	coverage coverageCheck
}

func newEraseCommand(c *cli) *cobra.Command {
	o := &eraseCommand{c: c, coverage: coverageCheck{c: c}}
	cmd := &cobra.Command{
		Use:   "erase [ID]",
		Short: "Erase the stored content and properties of finished messages",
		Long: `List the finished messages that match the filters, ask for confirmation, and erase their stored
content, properties and error texts on every node. Their parts, responses, corrections and resent
copies are erased with them. Unfinished messages are left alone, and the exit status is then 1.

--search and --find match only whole values, so customer-42 does not select customer-420. To match
a part of a value, use * with --search.

Stored content cannot be examined if its message failed before its properties were extracted. The
command erases the matches, lists such messages, and exits with status 1. With --require-complete,
it then erases nothing.

If a node does not confirm the erasure, the exit status is 1. That node catches up when it is back.
Run the command again to check, even if nothing matches anymore.

` + notErased,
		Example: `  fairlead message erase --search customer-4711 --dry-run
  fairlead message erase --location applications --until 2026-01-01`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, ids []string) error {
			if err := o.check(cmd, ids); err != nil {
				return &usageError{err}
			}
			return o.run(cmd, ids)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	c.filterFlags(cmd, &o.request.Filter)
	o.coverage.addFlag(cmd)
	outcomeFlag(cmd, &o.request.Filter)
	flags := cmd.Flags()
	flags.StringVar(&o.request.Filter.State, "state", "", "only messages in this state")
	flags.StringVar(&o.request.Filter.Notice, "notice", "", "only messages with this notice")
	flags.BoolVar(&o.dry, "dry-run", false, "only list the selected messages")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// check rejects command lines that could erase more than intended.
func (o *eraseCommand) check(cmd *cobra.Command, ids []string) error {
	if err := rejectEmptyFilters(cmd, "find", "search", "application", "location", "port", "where", "state", "notice", "outcome"); err != nil {
		return err
	}
	filtered := o.request.Filter != api.MessageFilter{}
	switch {
	case filtered == (len(ids) > 0):
		return errors.New("specify either a message ID or filters, such as --search")
	case !o.yes && !o.dry && !o.c.canPrompt():
		return errors.New("erasing cannot be undone: add --yes to confirm, or --dry-run to list the messages")
	}
	_, err := o.request.Filter.Matcher()
	return err
}

func (o *eraseCommand) run(cmd *cobra.Command, ids []string) error {
	client, err := o.c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	preview, err := o.preview(cmd, client, ids)
	if err != nil {
		return err
	}
	if o.dry {
		err := o.c.print(preview, func(p *page) { renderErasePreview(p, preview) })
		if o.coverage.required {
			err = errors.Join(err, unexaminedError(preview))
		}
		return err
	}
	prompts := !o.yes && len(preview.Messages) > 0
	if prompts {
		p := o.c.newPage()
		renderErasePreview(p, preview)
		fmt.Fprint(p, "Erase their content and properties? This cannot be undone. [y/N] ")
		if agreed, err := o.c.confirmMessages(cmd.Context(), p, "erased"); err != nil || !agreed {
			return err
		}
	}
	for _, m := range preview.Messages {
		o.request.IDs = append(o.request.IDs, m.ID)
	}
	ctx, cancel := o.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	reply, err := client.EraseMessages(ctx, o.request)
	if err != nil {
		return o.c.explainNoQuorum(cmd.Context(), client, err)
	}
	err = o.c.print(reply, func(p *page) {
		renderErased(p, reply)
		if !prompts {
			renderLeftAlone(p, preview)
		}
	})
	return errors.Join(err, cmp.Or(unconfirmedError(reply.Unconfirmed), unexaminedError(preview), unfinishedError(reply.Unfinished)))
}

func (o *eraseCommand) preview(cmd *cobra.Command, client *api.Client, ids []string) (*apitypes.ErasePreview, error) {
	ctx, cancel := o.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	if len(ids) > 0 { // as a filter, a prefix could select several messages
		m, err := client.Message(ctx, ids[0])
		if err != nil {
			return nil, err
		}
		o.request.Filter.ID = m.ID
	}
	preview, err := client.PreviewErase(ctx, o.request)
	if err != nil {
		return nil, o.c.explainNoQuorum(cmd.Context(), client, err)
	}
	if len(preview.Messages) == 0 && preview.Partial == 0 {
		o.c.explainNoMatches(ctx, client, o.request.Filter)
	}
	err = o.coverage.check(api.MessageFilter{History: true}, preview.Coverage)
	if o.coverage.required && !o.dry {
		err = cmp.Or(err, unexaminedError(preview))
	}
	return preview, err
}

func renderErasePreview(p *page, preview *apitypes.ErasePreview) {
	renderCandidates(p, preview.Messages)
	p.linef(bold, "%s to erase, and %d related (parts, items, responses and copies).", plural(len(preview.Messages), "message"), preview.Related)
	renderUnfinished(p, preview.Unfinished)
	renderLeftAlone(p, preview)
	for line := range strings.SplitSeq(notErased, "\n") {
		p.linef(dim, "%s", line)
	}
}

func renderCandidates(p *page, messages []apitypes.EraseCandidate) {
	header := []string{"ID", "LOCATION", "RECEIVED", "NAME", "STATE"}
	searched := len(messages) > 0 && len(messages[0].Matched) > 0
	if searched {
		header = append(header, "MATCHED")
	}
	rows := make([][]cell, len(messages))
	for i, m := range messages {
		rows[i] = []cell{{text: m.ID}, {text: m.Location}, {text: localTime(m.Received)}, {m.Name, bold}, {text: m.State}}
		if searched {
			rows[i] = append(rows[i], cell{describeMatches(m.Matched), bold})
		}
	}
	p.table(header, rows)
}

// renderLeftAlone shows the messages that may concern the search, but are not selected.
func renderLeftAlone(p *page, preview *apitypes.ErasePreview) {
	if preview.Partial > 0 {
		p.linef(warn, "Left %s with the text only within a longer value, such as %q. To select those too, add * to the search.",
			plural(preview.Partial, "message"), preview.PartialValues)
	}
	if len(preview.Unexamined) > 0 {
		renderUnexamined(p, preview.Unexamined)
	}
}

// maxUnexaminedRows limits the table. The JSON output has all of them.
const maxUnexaminedRows = 20

func renderUnexamined(p *page, messages []apitypes.EraseCandidate) {
	p.linef(warn, "Could not examine the stored content of %s. Check each with `fairlead message content ID`, and erase it by its ID once it is finished:", plural(len(messages), "message"))
	renderCandidates(p, messages[:min(len(messages), maxUnexaminedRows)])
	if len(messages) > maxUnexaminedRows {
		p.linef(dim, "--dry-run -o json lists the others.")
	}
}

// unexaminedError returns an error if data that the search could not examine may match.
func unexaminedError(preview *apitypes.ErasePreview) error {
	if c := preview.Coverage; c != nil && !c.Complete {
		return errors.New("the search was incomplete: " + sanitize(strings.Join(c.Gaps, "; ")))
	}
	if n := len(preview.Unexamined); n > 0 {
		return fmt.Errorf("the stored content of %s cannot be examined, and may match; erase it by ID (--dry-run lists it), or narrow the selection with --location or --since", plural(n, "message"))
	}
	return nil
}

func renderErased(p *page, reply *apitypes.EraseReply) {
	p.linef(bold, "Erased the content and properties of %s.", plural(reply.Erased, "message"))
	if len(reply.Unconfirmed)+reply.Unexamined == 0 {
		p.linef(plain, "Every node has confirmed all erasures.")
	}
	renderUnfinished(p, reply.Unfinished)
}

func renderUnfinished(p *page, unfinished int) {
	if unfinished > 0 {
		p.linef(warn, "Skipped %s. Resume or discard such messages, and then run the command again.", plural(unfinished, "unfinished message"))
	}
}

func unfinishedError(unfinished int) error {
	if unfinished == 0 {
		return nil
	}
	return fmt.Errorf("the data of %s remains", plural(unfinished, "unfinished message"))
}

func unconfirmedError(nodes []apitypes.UnconfirmedNode) error {
	if len(nodes) == 0 {
		return nil
	}
	var causes []string
	for _, n := range nodes {
		causes = append(causes, "node "+n.Node+" "+sanitize(n.Reason))
	}
	return fmt.Errorf("the erasure is incomplete: %s; fix that, and run the command again", strings.Join(causes, ", and "))
}
