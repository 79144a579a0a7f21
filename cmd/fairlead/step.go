package main

import "github.com/spf13/cobra"

func newStepCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "step", Short: "List, describe, test and develop processing steps", Example: "  fairlead step describe split"}
	groupOnly(cmd)
	cmd.AddCommand(newStepListCommand(c), newStepDescribeCommand(c), newStepTestCommand(c), newStepNewCommand(c), newStepCheckCommand(c))
	return cmd
}
