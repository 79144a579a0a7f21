package main

import (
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
	if _, err := io.Copy(c.env.out, body); err != nil {
		return fmt.Errorf("the export is incomplete; see the node's log: %w", err)
	}
	return nil
}
