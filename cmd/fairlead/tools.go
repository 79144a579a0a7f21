package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

// tools are the commands that operators do not need. Only `fairlead help tools` and the manual list them.
var tools = []string{"adapter create", "adapter test", "step create", "step check", "node pprof", "demo"}

func addToolsTopic(root *cobra.Command) {
	topic := &cobra.Command{Use: "tools", Short: "Write adapters and steps, profile a node, or run the demo"}
	topic.Long = topic.Short + ":\n"
	for _, path := range tools {
		cmd := commandAt(root, path)
		cmd.Hidden = true
		topic.Long += fmt.Sprintf("\n  %-16s%s", path, cmd.Short)
		if group := cmd.Parent(); group != root {
			group.Long = group.Short + ".\n\nFor developers' commands, see 'fairlead help tools'."
		}
	}
	root.AddCommand(topic)
}

// revealTools returns the tools to their groups, for generating the manual.
func revealTools(root *cobra.Command) {
	for _, path := range tools {
		commandAt(root, path).Hidden = false
	}
}
