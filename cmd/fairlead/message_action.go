package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// promptTimeout limits how long a prompt waits for an answer.
const promptTimeout = 5 * time.Minute

// messageAction is a command that acts on selected messages: resume or discard.
type messageAction struct {
	c *cli
	// verb is the command's name, such as "discard". done is its past participle, "discarded".
	verb, done string
	call       func(*api.Client, context.Context, api.MessageCommand) (*api.CommandReply, error)
	// irreversible is true if the action cannot be undone and therefore needs confirmation.
	irreversible bool

	filter        api.MessageFilter
	to            string
	all, dry, yes bool
}

func newResumeCommand(c *cli) *cobra.Command {
	o := &messageAction{c: c, verb: "resume", done: "resumed", call: (*api.Client).ResumeMessages}
	cmd := o.command("Retry messages, or redirect them to another port", `Send suspended messages again to the ports that have not confirmed them, with a full set of retries.
With --to, send them to another port instead. A message that matched no route is routed again
with the current deployment.

You can also name a message that is in flight or in doubt. Its owner makes the next attempt
immediately, or with --to, stops retrying and sends it to that port instead.

A message that a newer version of its record has overtaken may overwrite that version. On a terminal
the command lists such messages and asks first; elsewhere it resumes them and prints a warning.
`+selectionHelp)
	cmd.Example = `  fairlead message resume 0199a0b0-0000-7000-8000-000000000001
  fairlead message resume --all --location supplier-orders --to archive`
	cmd.Flags().StringVar(&o.to, "to", "", "send to this port instead of the ports that have not confirmed delivery")
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask before resuming an overtaken version")
	must(cmd.RegisterFlagCompletionFunc("to", c.completeFlag(portNames)))
	return cmd
}

// selectionHelp ends the help of the commands that act on selected messages.
const selectionHelp = `
Select messages by ID, or with --all and optional filters. You can shorten an ID to a unique
prefix of at least eight characters. If any message is skipped, the reason is printed and the
exit status is 1.`

func newDiscardCommand(c *cli) *cobra.Command {
	o := &messageAction{c: c, verb: "discard", done: "discarded", call: (*api.Client).DiscardMessages, irreversible: true}
	cmd := o.command("Discard messages without delivering them", `Discard suspended messages. They are not sent to any more ports, and are settled at their source as
if they had been delivered: a file is deleted or moved, an email is deleted, and a queue message
is acknowledged. This cannot be undone. On a terminal the command lists the messages and asks
first; elsewhere it needs --yes.

You can also discard a message that is in flight or in doubt, by its ID.
`+selectionHelp)
	cmd.Example = `  fairlead message discard 0199a0b0-0000-7000-8000-000000000001
  fairlead message discard --all --location supplier-orders --where 'reason.contains("550")' --dry-run`
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (o *messageAction) command(short, long string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   o.verb + " ID...",
		Short: short,
		Long:  long,
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return o.c.completeWith(cmd, messageIDs)
		},
		RunE: func(cmd *cobra.Command, ids []string) error {
			if err := errors.Join(o.check(ids), rejectEmptyFilters(cmd, "find", "search", "application", "cause")); err != nil {
				return &usageError{err}
			}
			return o.run(cmd, ids)
		},
	}
	o.c.filterFlags(cmd, &o.filter)
	causeFlag(cmd, &o.filter)
	cmd.Flags().BoolVar(&o.all, "all", false, "select all suspended messages that match the filters")
	cmd.Flags().BoolVar(&o.dry, "dry-run", false, "only list the selected messages")
	return cmd
}

// rejectEmptyFilters keeps a script's unset variable from selecting every message. Resume and discard
// have always accepted empty values for their other filters.
func rejectEmptyFilters(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty, which would match every message; give it a value or omit it", name)
		}
	}
	return nil
}

// check rejects command lines that could affect more messages than intended.
func (o *messageAction) check(ids []string) error {
	narrowed := o.filter != api.MessageFilter{}
	switch {
	case len(ids) > 0 && (o.all || narrowed):
		return errors.New("message IDs cannot be combined with --all or filters")
	case len(ids) > api.MaxMessageIDs:
		return fmt.Errorf("got %d IDs; the limit is %d", len(ids), api.MaxMessageIDs)
	case len(ids) == 0 && !o.all && narrowed:
		return fmt.Errorf("add --all to %s every suspended message that matches the filters; use --dry-run to list them first", o.verb)
	case len(ids) == 0 && !o.all:
		return errors.New("specify message IDs, or --all with optional filters (--find, --search, --cause, --application, --location, --port, --since, --until, --where)")
	case o.irreversible && !o.yes && !o.dry && !o.c.canPrompt():
		return fmt.Errorf("%s messages cannot be recovered: add --yes to confirm, or --dry-run to list them", o.done)
	}
	o.filter.State = api.MessageSuspended
	_, err := o.filter.Matcher()
	return err
}

func (o *messageAction) run(cmd *cobra.Command, ids []string) error {
	client, err := o.c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	request := api.MessageCommand{IDs: ids, Port: o.to}
	if len(ids) == 0 {
		request.Filter = &o.filter
	}
	if o.dry || o.irreversible && !o.yes {
		chosen, err := o.selected(cmd, client, ids)
		if err != nil {
			return o.c.explainNoQuorum(cmd.Context(), client, err)
		}
		if o.dry {
			return o.c.print(chosen, func(p *page) { renderMessages(p, chosen) })
		}
		if agreed, err := o.confirm(cmd.Context(), chosen); err != nil || !agreed {
			return err
		}
		// Act only on the messages that were shown, not on any suspended since.
		request = api.MessageCommand{IDs: idsOf(chosen)}
	}
	if !o.irreversible && !o.yes && o.c.canPrompt() {
		if agreed, err := o.confirmOvertaken(cmd, client, ids); err != nil || !agreed {
			return err
		}
	}
	ctx, cancel := o.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	reply, err := o.call(client, ctx, request)
	if err != nil {
		return o.c.explainNoQuorum(cmd.Context(), client, err)
	}
	if reply.Done == 0 && len(reply.Skipped) == 0 {
		o.c.explainNoMatches(ctx, client, o.filter)
	}
	if err := o.c.print(reply, func(p *page) { o.render(p, reply) }); err != nil {
		return err
	}
	if n := len(reply.Skipped); n > 0 {
		return fmt.Errorf("%s not %s; see the reasons above", plural(n, "message"), o.done)
	}
	return nil
}

// selected returns the messages that the command would affect.
func (o *messageAction) selected(cmd *cobra.Command, client *api.Client, ids []string) ([]api.Message, error) {
	ctx, cancel := o.c.withTimeout(cmd, readTimeout)
	defer cancel()
	if len(ids) == 0 {
		return o.c.listMessages(ctx, client, o.filter, coverageCheck{c: o.c})
	}
	list := make([]api.Message, 0, len(ids))
	for _, id := range ids {
		m, err := client.Message(ctx, id)
		if err != nil {
			return nil, err
		}
		list = append(list, *m)
	}
	return list, nil
}

// confirm shows the messages to the user and returns the answer.
func (o *messageAction) confirm(ctx context.Context, chosen []api.Message) (bool, error) {
	if len(chosen) == 0 {
		o.c.warnf("no suspended messages match")
		return false, nil
	}
	p := o.c.newPage()
	renderMessages(p, chosen)
	fmt.Fprintf(p, "%s %s? This cannot be undone. [y/N] ", o.verb, plural(len(chosen), "message"))
	return o.c.confirmMessages(ctx, p, o.done)
}

// confirmOvertaken asks before resuming messages that may overwrite a newer version of their record.
func (o *messageAction) confirmOvertaken(cmd *cobra.Command, client *api.Client, ids []string) (bool, error) {
	// The command itself reports any message that cannot be looked up.
	var chosen []api.Message
	if len(ids) == 0 {
		chosen, _ = o.selected(cmd, client, nil)
	}
	ctx, cancel := o.c.withTimeout(cmd, readTimeout)
	defer cancel()
	for _, id := range ids {
		if m, err := client.Message(ctx, id); err == nil {
			chosen = append(chosen, *m)
		}
	}
	overtaken := slices.DeleteFunc(chosen, func(m api.Message) bool { return !m.Overtaken })
	if len(overtaken) == 0 {
		return true, nil
	}
	p := o.c.newPage()
	renderMessages(p, overtaken)
	fmt.Fprintf(p, "%s may overwrite a newer version of the same record. Resume anyway? [y/N] ", plural(len(overtaken), "message"))
	return o.c.confirmMessages(cmd.Context(), p, o.done)
}

// confirmMessages shows a page that ends with a question, and reports whether the user agreed.
func (c *cli) confirmMessages(ctx context.Context, p *page, done string) (bool, error) {
	if _, err := c.stderr().Write(p.Bytes()); err != nil {
		return false, fmt.Errorf("ask for confirmation: %w", err)
	}
	answer, err := c.readAnswer(ctx)
	if err != nil {
		return false, fmt.Errorf("%w: nothing was %s", err, done)
	}
	if answer = strings.ToLower(answer); answer != "y" && answer != "yes" {
		c.warnf("nothing was %s", done)
		return false, nil
	}
	return true, nil
}

// canPrompt reports whether a user can see and answer a prompt.
func (c *cli) canPrompt() bool { return c.env.terminal && c.env.keyboard }

// readAnswer reads a line from the keyboard. The read cannot be canceled, so after a timeout it
// continues in the background until the process exits.
func (c *cli) readAnswer(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, promptTimeout)
	defer cancel()
	lines := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(c.env.in).ReadString('\n') // EOF means no
		lines <- strings.TrimSpace(line)
	}()
	select {
	case line := <-lines:
		return line, nil
	case <-ctx.Done():
		return "", fmt.Errorf("no answer: %w", ctx.Err())
	}
}

func idsOf(messages []api.Message) []string {
	ids := make([]string, 0, len(messages))
	for _, m := range messages {
		ids = append(ids, m.ID)
	}
	return ids
}

func (o *messageAction) render(p *page, r *api.CommandReply) {
	p.linef(plain, "%s %s", o.done, plural(r.Done, "message"))
	for _, warning := range r.Warnings {
		o.c.warnf("warning: %s", warning)
	}
	if len(r.Skipped) == 0 {
		return
	}
	rows := make([][]cell, 0, len(r.Skipped))
	for _, s := range r.Skipped {
		rows = append(rows, []cell{{text: s.ID}, {s.Reason, warn}})
	}
	p.section("SKIPPED", []string{"ID", "REASON"}, rows)
}
