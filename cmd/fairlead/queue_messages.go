package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// previewWidth is how many characters of each message a list shows.
const previewWidth = 60

func newQueuePeekCommand(c *cli) *cobra.Command {
	var from uint64
	var limit int
	cmd := &cobra.Command{
		Use:   "peek QUEUE [SEQUENCE]",
		Short: "Show messages without consuming them",
		Long: `List the oldest waiting messages of a queue, or print the message with a sequence number.
Readers are not affected.

Redirected output is the exact content. On a terminal, control characters are replaced.
With -o json the output includes the headers, and the content is in Base64.`,
		Example: `  fairlead queue peek orders
  fairlead queue peek orders 1042 > order.xml`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.complete(queueNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.QueueMessage, error) {
						return n.PeekQueue(ctx, args[0], from, limit)
					}, renderQueueMessages)
			}
			sequence, err := strconv.ParseUint(args[1], 10, 64)
			if err != nil {
				return &usageError{fmt.Errorf("invalid sequence %q: use a number from `fairlead queue peek %s`", args[1], args[0])}
			}
			if cmd.Flags().Changed("from") || cmd.Flags().Changed("limit") {
				return &usageError{errors.New("--from and --limit cannot be combined with a sequence number")}
			}
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*api.QueueMessage, error) {
					return n.QueueMessage(ctx, args[0], sequence)
				}, renderQueueContent)
		},
	}
	cmd.Flags().Uint64Var(&from, "from", 0, "first sequence number to list (default: the oldest waiting message)")
	cmd.Flags().IntVar(&limit, "limit", 10, fmt.Sprintf("maximum number of messages, up to %d", api.MaxPeek))
	return cmd
}

func renderQueueMessages(p *page, messages []api.QueueMessage) {
	var rows [][]cell
	for _, m := range messages {
		rows = append(rows, []cell{{fmt.Sprint(m.Sequence), bold}, {text: localTime(&m.Stored)}, {text: fmt.Sprint(m.Size)},
			{text: plaintext.Fit(sanitize(string(m.Data)), previewWidth)}})
	}
	p.section("MESSAGES", []string{"SEQUENCE", "STORED", "BYTES", "CONTENT"}, rows)
}

func renderQueueContent(p *page, m *api.QueueMessage) {
	if !p.terminal {
		p.Write(m.Data)
		return
	}
	p.WriteString(strings.TrimSuffix(sanitizeLines(string(m.Data)), "\n") + "\n")
}

func newQueuePutCommand(c *cli) *cobra.Command {
	var request api.QueuePut
	var headers []string
	cmd := &cobra.Command{
		Use:   "put QUEUE [FILE]",
		Short: "Add a message to a queue",
		Long: `Add the content of a file, or of standard input, to a queue as one message. The command
returns when the message is stored on disk.

The queue must exist, or be named by the deployment or a token.`,
		Example: `  fairlead queue put orders order.xml --header Content-Type=application/xml
  fairlead queue put orders --id order-1042 < order.xml`,
		Args: cobra.RangeArgs(1, 2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return c.completeWith(cmd, queueNames)
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			request.Headers = map[string]string{}
			for _, h := range headers {
				name, value, ok := strings.Cut(h, "=")
				if !ok {
					return &usageError{fmt.Errorf("invalid --header %q: must be NAME=VALUE", h)}
				}
				request.Headers[name] = value
			}
			if request.Data, err = c.readQueueMessage(args[1:]); err != nil {
				return &usageError{err}
			}
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.QueuePutReply, error) {
					return n.PutQueue(ctx, args[0], request)
				},
				func(p *page, r *api.QueuePutReply) {
					if r.Duplicate {
						p.linef(warn, "queue %s already has this ID, as message %d", args[0], r.Sequence)
						return
					}
					p.linef(good, "added message %d to queue %s", r.Sequence, args[0])
				})
		},
	}
	cmd.Flags().StringArrayVar(&headers, "header", nil, "message header, as NAME=VALUE; repeatable")
	cmd.Flags().StringVar(&request.ID, "id", "", "message ID; for two minutes the queue drops further messages with the same ID")
	return cmd
}

// readQueueMessage reads the named file, or standard input if there is none.
func (c *cli) readQueueMessage(file []string) ([]byte, error) {
	in := c.env.in
	if len(file) > 0 && file[0] != "-" {
		f, err := os.Open(file[0])
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }()
		in = f
	} else if c.env.keyboard {
		c.warnf("reading the message from standard input; end it with Ctrl-D")
	}
	data, err := io.ReadAll(io.LimitReader(in, api.MaxQueueMessage+1))
	if err == nil && len(data) > api.MaxQueueMessage {
		err = fmt.Errorf("the message is larger than the limit of %d MiB", api.MaxQueueMessage>>20)
	}
	return data, err
}
