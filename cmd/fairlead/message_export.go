package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// exportTimeout is the default timeout of a CSV export.
const exportTimeout = time.Hour

// exportMessages streams the matching messages to standard output as CSV.
func (c *cli) exportMessages(cmd *cobra.Command, f api.MessageFilter) error {
	if c.output == "json" || c.output == "yaml" {
		return &usageError{errors.New("--csv cannot be combined with --output " + c.output)}
	}
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, exportTimeout)
	defer cancel()
	body, err := client.MessagesCSV(ctx, f)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	c.stopProgress()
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
