package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// foundContent is the output of message find.
type foundContent struct {
	SHA256    string             `json:"sha256"`
	Transfers []contentTransfer  `json:"transfers"`
	Truncated bool               `json:"truncated"`
	Coverage  *apitypes.Coverage `json:"coverage,omitempty"`
}

// contentTransfer is one time that the content was received or sent.
type contentTransfer struct {
	Direction string    `json:"direction"` // received or sent
	At        time.Time `json:"at,omitzero"`
	Message   string    `json:"message"`
	Location  string    `json:"location"`
	Port      string    `json:"port,omitempty"`
	Address   string    `json:"address,omitempty"`
	Name      string    `json:"name,omitempty"`
	// Part is 0 for the body, and otherwise the number of an attachment.
	Part  int    `json:"part"`
	State string `json:"state"`
	// Outcome is that of the message if it was received, and that at the port if it was sent.
	Outcome  string `json:"outcome,omitempty"`
	Evidence string `json:"evidence,omitempty"`

	waiting string // shown in place of the state
}

func newMessageFindCommand(c *cli) *cobra.Command {
	var f api.MessageFilter
	cmd := &cobra.Command{
		Use:   "find [FILE]",
		Short: "Check whether a file was received or sent",
		Long: `Find the messages whose content is exactly that of FILE, as it was received or as a port sent it.
Attachments count too. Use - to read standard input. Only the file's SHA-256 is sent to the node.
With --port, only what that port sent is listed.

The exit status is 0 if the content was found, and 1 if it was not. A warning says if the history
may lack the answer, for example because it does not reach back far enough.`,
		Example: `  fairlead message find order-4711.edi
  fairlead message find order-4711.edi --port partner --since 30d
  fairlead message find --sha256 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if (len(args) == 1) == (f.SHA256 != "") {
				return &usageError{errors.New("specify either a file or --sha256")}
			}
			if err := validateFilter(f); err != nil {
				return err
			}
			if len(args) == 1 {
				if f.SHA256, err = c.checksumOf(args[0]); err != nil {
					return &usageError{err}
				}
			}
			f.SHA256 = strings.ToLower(f.SHA256)
			return c.findContent(cmd, f)
		},
	}
	c.filterFlags(cmd, &f)
	cmd.Flags().StringVar(&f.SHA256, "sha256", "", "find this checksum, in hexadecimal, instead of a file's")
	cmd.Flags().IntVar(&f.Limit, "limit", 0, fmt.Sprintf("maximum number of messages, up to %d (default 1000)", api.MaxMessages))
	return cmd
}

func (c *cli) checksumOf(path string) (string, error) {
	content := c.env.in
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return "", err
		}
		defer file.Close()
		content = file
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

func (c *cli) findContent(cmd *cobra.Command, f api.MessageFilter) error {
	found := foundContent{SHA256: f.SHA256}
	err := callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) (*foundContent, error) {
		list, err := c.searchMessages(ctx, n, f, coverageCheck{c: c})
		if err != nil {
			return nil, err
		}
		found.Transfers, found.Truncated, found.Coverage = transfersOf(list.Messages, &f), list.Truncated, list.Coverage
		return &found, nil
	}, renderFoundContent)
	if err == nil && len(found.Transfers) == 0 {
		return &statusError{exitFailed}
	}
	return err
}

// transfersOf returns the transfers of the filter's content, oldest first. With a port, these are only its sends.
func transfersOf(messages []api.Message, f *api.MessageFilter) []contentTransfer {
	transfers := []contentTransfer{}
	add := func(m *api.Message, parts []apitypes.Checksum, t contentTransfer) {
		t.Message, t.Location, t.State = m.ID, m.Location, m.State
		if m.Outcome == "" && isInBatch(m) {
			t.waiting = "in batch"
		}
		if t.Part = slices.IndexFunc(parts, func(p apitypes.Checksum) bool { return p.SHA256 == f.SHA256 }); t.Part >= 0 {
			transfers = append(transfers, t)
		}
	}
	for i := range messages {
		m := &messages[i]
		if f.Port == "" {
			add(m, m.Parts, contentTransfer{Direction: "received", At: *cmp.Or(m.Received, &m.Since), Name: m.Name, Outcome: m.Outcome})
		}
		for _, p := range m.Ports {
			if f.Port != "" && !p.HasName(f.Port) {
				continue
			}
			for _, r := range p.Receipts {
				t := contentTransfer{Direction: "sent", At: r.At, Port: p.Port, Address: r.Address, Name: r.Name, Outcome: p.Outcome, Evidence: r.Evidence}
				if r.Evidence == apitypes.EvidenceBatched {
					if p.Outcome != apitypes.OutcomeDelivered && p.Outcome != apitypes.OutcomePartlyDelivered {
						continue // the batch is not known to have left
					}
					t.Direction = "batched"
				}
				add(m, r.Parts, t)
			}
		}
	}
	slices.SortStableFunc(transfers, func(a, b contentTransfer) int { return a.At.Compare(b.At) })
	return transfers
}

func renderFoundContent(p *page, found *foundContent) {
	if len(found.Transfers) == 0 {
		p.linef(plain, "No transfer of content with SHA-256 %s is in the history.", found.SHA256)
		if found.Coverage != nil && !found.Coverage.Complete {
			p.linef(plain, "The journal may still have a receipt:  fairlead message export | grep %s", found.SHA256)
		}
		return
	}
	var rows [][]cell
	for _, t := range found.Transfers {
		name, outcome := t.Name, cmp.Or(t.Outcome, t.waiting, t.State)
		if t.Part > 0 {
			name = strings.TrimSpace(fmt.Sprintf("%s (attachment %d)", name, t.Part))
		}
		if t.Evidence == apitypes.EvidenceInferred {
			outcome += " (inferred)"
		}
		highlight := warn
		if outcome == apitypes.OutcomeDelivered {
			highlight = good
		}
		rows = append(rows, []cell{{t.Direction, bold}, {text: localTime(&t.At)}, {cmp.Or(t.Port, t.Location), bold}, {outcome, highlight},
			{text: t.Message}, {text: name}, {text: t.Address}})
	}
	p.table([]string{"DIRECTION", "AT", "ENDPOINT", "OUTCOME", "MESSAGE", "NAME", "ADDRESS"}, rows)
}
