package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newQueueCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "queue",
		Short:   "Inspect and manage embedded queues",
		Example: "  fairlead queue list",
	}
	groupOnly(cmd)
	cmd.AddCommand(
		&cobra.Command{
			Use:     "list",
			Short:   "List the queues and their backlogs, and any undelivered batches",
			Example: "  fairlead queue list -o json",
			Args:    cobra.NoArgs,
			RunE:    func(cmd *cobra.Command, _ []string) error { return c.listQueues(cmd) },
		},
		&cobra.Command{
			Use:               "show QUEUE",
			Short:             "Show a queue, its readers and what uses it",
			Example:           "  fairlead queue show orders",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(queueNames),
			RunE: func(cmd *cobra.Command, args []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*api.QueueDetail, error) { return n.ShowQueue(ctx, args[0]) },
					renderQueue)
			},
		},
		newQueuePeekCommand(c), newQueuePutCommand(c), newQueuePurgeCommand(c), newQueueDeleteCommand(c),
	)
	return cmd
}

// listQueues also shows batches, which are on the same servers. The JSON list has only queues,
// because scripts pass its names to other queue commands.
func (c *cli) listQueues(cmd *cobra.Command) error {
	var batches *apitypes.BatchList
	var batchErr error
	list := func(ctx context.Context, n *api.Client) ([]api.QueueDetail, error) {
		queues, err := n.ListQueues(ctx)
		if err == nil && c.output == "table" {
			batches, batchErr = n.ListBatches(ctx, "")
		}
		return queues, err
	}
	return callNode(c, cmd, readTimeout, list, func(p *page, queues []api.QueueDetail) {
		renderQueueList(p, queues)
		switch {
		case batchErr != nil:
			p.linef(warn, "Cannot list the batches: %v", batchErr)
		case batches != nil && len(batches.Batches) > 0:
			renderBatches(p, batches)
		}
	})
}

func queueNames(ctx context.Context, n *api.Client) ([]string, error) {
	all, err := n.ListQueues(ctx)
	var names []string
	for _, q := range all {
		names = append(names, q.Name)
	}
	return names, err
}

func renderQueueList(p *page, queues []api.QueueDetail) {
	var rows [][]cell
	for _, q := range queues {
		if q.Problem != "" {
			rows = append(rows, []cell{{q.Name, bold}, {}, {}, {}, {}, {}, {q.Problem, warn}})
			continue
		}
		var readers []string
		for _, r := range q.Readers {
			readers = append(readers, r.Name)
		}
		rows = append(rows, []cell{{q.Name, bold}, count(q.Waiting, plain), {text: localTime(q.Oldest)}, count(q.DeadLetters, warn),
			{text: fmt.Sprint(q.Replicas)}, {text: strings.Join(readers, ", ")}, {}})
	}
	p.section("QUEUES", []string{"NAME", "WAITING", "OLDEST", "DEAD-LETTERS", "REPLICAS", "READERS", "PROBLEM"}, rows)
}

func renderQueue(p *page, q *api.QueueDetail) {
	p.linef(bold, "queue %s", q.Name)
	p.facts([]fact{
		{"waiting", fmt.Sprint(q.Waiting)}, {"oldest waiting", localTime(q.Oldest)},
		{"stored", plural(int(q.Messages), "message") + ", " + plural(int(q.Bytes), "byte")},
		{"last sequence", fmt.Sprint(q.LastSequence)}, {"dead letters", fmt.Sprint(q.DeadLetters)}, {"replicas", fmt.Sprint(q.Replicas)},
		{"send ports", strings.Join(q.Ports, ", ")}, {"receive locations", strings.Join(q.Locations, ", ")}, {"tokens", strings.Join(q.Tokens, ", ")},
	})
	var rows [][]cell
	for _, r := range q.Readers {
		state := cell{text: "in use"}
		if r.Abandoned {
			state = cell{"abandoned", warn}
		}
		rows = append(rows, []cell{{r.Name, bold}, count(r.Waiting, plain), state})
	}
	p.section("READERS", []string{"NAME", "WAITING", "STATE"}, rows)
}

// queueRemoval is a command that destroys part of a queue after confirmation.
type queueRemoval struct {
	c *cli
	// describe returns what would be deleted, such as "3 waiting messages of queue orders".
	describe func(*api.QueueDetail) (string, error)
	// caveat, if set, prints what the command does not achieve.
	caveat func(*page, *api.QueueDetail)
	// remove deletes no more than the user has seen.
	remove   func(context.Context, *api.Client, *api.QueueDetail) (*api.QueueDetail, error)
	dry, yes bool
}

func newQueuePurgeCommand(c *cli) *cobra.Command {
	r := &queueRemoval{
		c: c,
		describe: func(q *api.QueueDetail) (string, error) {
			what := plural(max(0, int(q.Waiting)-int(q.InFlight)), "waiting message") + " of queue " + q.Name
			if q.InFlight > 0 {
				what += fmt.Sprintf(", but not the %d in flight", q.InFlight)
			}
			return what, nil
		},
		caveat: warnInFlight,
		remove: func(ctx context.Context, n *api.Client, q *api.QueueDetail) (*api.QueueDetail, error) {
			return n.PurgeQueue(ctx, q.Name, api.QueuePurge{LastSequence: q.LastSequence})
		},
	}
	return r.command(&cobra.Command{
		Use:   "purge QUEUE",
		Short: "Delete all messages in a queue",
		Long: `Delete all messages in a queue, for all its readers. This cannot be undone. On a terminal the
command shows the queue and asks first; elsewhere it needs --yes.

Dead letters and messages that arrive after the prompt are kept. Messages that a reader has
already received may still be delivered.`,
		Example: "  fairlead queue purge orders --dry-run",
	})
}

// warnInFlight explains how to discard the messages that a purge cannot take back.
func warnInFlight(p *page, q *api.QueueDetail) {
	if q.InFlight == 0 {
		return
	}
	p.linef(warn, "a reader has already received %s, which may still be delivered", plural(int(q.InFlight), "message"))
	for _, location := range q.Locations {
		p.linef(plain, "to discard them, run `fairlead message list --location %s` and `fairlead message discard ID...` until none is left", location)
	}
}

func newQueueDeleteCommand(c *cli) *cobra.Command {
	var reader string
	r := &queueRemoval{
		c: c,
		describe: func(q *api.QueueDetail) (string, error) {
			if reader == "" {
				return fmt.Sprintf("queue %s with %s and %s", q.Name, plural(int(q.Waiting), "waiting message"), plural(int(q.DeadLetters), "dead letter")), nil
			}
			i := slices.IndexFunc(q.Readers, func(r api.QueueReader) bool { return r.Name == reader })
			if i < 0 {
				return "", api.NotFound("queue %s has no reader %q; see `fairlead queue show %[1]s`", q.Name, reader)
			}
			return fmt.Sprintf("reader %s of queue %s with a backlog of %s", reader, q.Name, plural(int(q.Readers[i].Waiting), "message")), nil
		},
		remove: func(ctx context.Context, n *api.Client, q *api.QueueDetail) (*api.QueueDetail, error) {
			return n.DeleteQueue(ctx, q.Name, api.QueueDelete{LastSequence: q.LastSequence, Reader: reader})
		},
	}
	cmd := r.command(&cobra.Command{
		Use:   "delete QUEUE",
		Short: "Delete a queue, or one of its readers",
		Long: `Delete a queue with its messages, dead letters and readers. This cannot be undone. On a
terminal the command shows the queue and asks first; elsewhere it needs --yes.

A queue or reader cannot be deleted while a send port, receive location or token uses it.`,
		Example: `  fairlead queue delete orders
  fairlead queue delete orders --reader old-name`,
	})
	cmd.Flags().StringVar(&reader, "reader", "", "delete only this reader, so that the queue no longer keeps messages for it")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("reader") && reader == "" {
			return &usageError{errors.New("--reader is empty: name a reader, or leave the flag out to delete the whole queue")}
		}
		return nil
	}
	return cmd
}

func (r *queueRemoval) command(cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction, cmd.RunE = cobra.ExactArgs(1), r.c.complete(queueNames), r.run
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&r.dry, "dry-run", false, "only show what would be deleted")
	return cmd
}

func (r *queueRemoval) run(cmd *cobra.Command, args []string) error {
	if !r.yes && !r.dry && !r.c.canPrompt() {
		return &usageError{fmt.Errorf("queue %s cannot be undone: add --yes to confirm, or --dry-run to see what would be deleted", cmd.Name())}
	}
	client, err := r.c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := r.c.withTimeout(cmd, readTimeout)
	defer cancel()
	shown, err := client.ShowQueue(ctx, args[0])
	if err != nil {
		return err
	}
	what, err := r.describe(shown)
	if err != nil {
		return err
	}
	if r.dry {
		return r.print(shown, cell{"would delete " + what, plain})
	}
	if !r.yes {
		if agreed, err := r.confirm(cmd.Context(), shown, what); err != nil || !agreed {
			return err
		}
	}
	ctx, cancel = r.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	latest, err := r.remove(ctx, client, shown)
	if err != nil {
		return err
	}
	shown.InFlight = min(latest.InFlight, shown.Waiting) // a reader may have received more during the prompt
	if what, err = r.describe(shown); err != nil {
		return err
	}
	return r.print(shown, cell{"deleted " + what, good})
}

func (r *queueRemoval) print(q *api.QueueDetail, result cell) error {
	return r.c.print(q, func(p *page) {
		p.linef(result.style, "%s", result.text)
		if r.caveat != nil {
			r.caveat(p, q)
		}
	})
}

func (r *queueRemoval) confirm(ctx context.Context, q *api.QueueDetail, what string) (bool, error) {
	p := r.c.newPage()
	renderQueue(p, q)
	fmt.Fprintf(p, "\ndelete %s? This cannot be undone. [y/N] ", sanitize(what))
	if _, err := r.c.stderr().Write(p.Bytes()); err != nil {
		return false, fmt.Errorf("ask for confirmation: %w", err)
	}
	answer, err := r.c.readAnswer(ctx)
	if err != nil {
		return false, fmt.Errorf("%w: nothing was deleted", err)
	}
	agreed := strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
	if !agreed {
		r.c.warnf("nothing was deleted")
	}
	return agreed, nil
}
