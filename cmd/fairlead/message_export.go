package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// exportTimeout is the default timeout of a CSV export.
const exportTimeout = time.Hour

func newMessageExportCommand(c *cli) *cobra.Command {
	var f apitypes.DeliveryFilter
	coverage := coverageCheck{c: c}
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export deliveries with their receipts, as CSV",
		Long: `Print the deliveries of a period as CSV, latest first. Each row has the outcome at one port and its
receipt: the address or final name, the size and SHA-256 of what was sent, and the answer. A message
that a port did not get has a row too. The members of a batch have its time.

Any member answers from its journal. If the file cannot cover the period, the heading of its last
column says what it lacks, and so does a warning.`,
		Example: "  fairlead message export --port partner --since 2026-03-01 --until 2026-04-01 > march.csv",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := rejectEmptyFilters(cmd, "application", "location", "port"); err != nil {
				return &usageError{err}
			}
			if err := validateFilter(f.Messages()); err != nil {
				return err
			}
			return exportCSV(cmd, coverage, f.Messages(), func(ctx context.Context, n *api.Client) (*api.Export, error) { return n.DeliveryExport(ctx, f) })
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.Application, "application", "", "only deliveries of this application")
	flags.StringVar(&f.Location, "location", "", "only deliveries of messages from this receive location")
	flags.StringVar(&f.Port, "port", "", "only deliveries to this send port")
	flags.Var((*timeFlag)(&f.Since), "since", "only deliveries since this time: a duration such as 2h or 1d, today, yesterday, or 2026-03-29T01:30:00Z")
	flags.Var((*timeFlag)(&f.Until), "until", "only deliveries before this time, in the format of --since")
	coverage.addFlag(cmd)
	must(cmd.RegisterFlagCompletionFunc("location", c.completeFlag(locationNames)))
	must(cmd.RegisterFlagCompletionFunc("port", c.completeFlag(portNames)))
	return cmd
}

// exportCSV streams an export to standard output. f has its selection.
func exportCSV(cmd *cobra.Command, coverage coverageCheck, f api.MessageFilter, open func(context.Context, *api.Client) (*api.Export, error)) error {
	c := coverage.c
	if c.output == "json" || c.output == "yaml" {
		return &usageError{errors.New("CSV cannot be combined with --output " + c.output)}
	}
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, exportTimeout)
	defer cancel()
	body, err := open(ctx, client)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	c.stopProgress()
	if err := coverage.check(f, body.Coverage); err != nil {
		return err
	}
	var lines lineCount
	if _, err := io.Copy(c.env.out, io.TeeReader(body, &lines)); err != nil {
		return fmt.Errorf("the export is incomplete; see the node's log: %w", err)
	}
	if lines == 1 { // only the header
		c.explainNoMatches(ctx, client, f)
	}
	return nil
}

// lineCount counts the lines that are written to it.
type lineCount int

func (n *lineCount) Write(p []byte) (int, error) {
	*n += lineCount(bytes.Count(p, []byte("\n")))
	return len(p), nil
}
