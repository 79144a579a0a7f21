package main

import (
	"strings"

	"github.com/spf13/cobra"
)

// aliases lists the alternative names of commands. Most are names from earlier releases, which
// scripts still use.
var aliases = map[string][]string{
	"fairlead alert":          {"alerts"},
	"fairlead token create":   {"make"},
	"fairlead token revoke":   {"delete", "remove"},
	"fairlead secret delete":  {"remove"},
	"fairlead node remove":    {"delete"},
	"fairlead node cordon":    {"pause"},
	"fairlead node uncordon":  {"resume"},
	"fairlead host unpin":     {"resume"},
	"fairlead location stop":  {"pause"},
	"fairlead port stop":      {"pause"},
	"fairlead adapter create": {"new"},
	"fairlead step create":    {"new"},
}

func addAliases(cmd *cobra.Command) {
	cmd.Aliases = aliases[cmd.CommandPath()]
	if cmd.Name() == "list" {
		cmd.Aliases = []string{"ls"}
	}
	for _, sub := range cmd.Commands() {
		addAliases(sub)
	}
}

// addMovedCommands keeps commands at the places where earlier releases had them, but hidden.
func addMovedCommands(root *cobra.Command, c *cli) {
	route := &cobra.Command{Use: "route", Short: "Test how messages are routed"}
	groupOnly(route)
	route.AddCommand(renamed(newRouteTestCommand(c), "test"))
	root.AddCommand(hidden(route), hidden(newDeploymentCommand(c)), hidden(newBatchCommand(c)))
	commandAt(root, "step").AddCommand(hidden(renamed(newStepTestCommand(c), "test")))
}

func hidden(cmd *cobra.Command) *cobra.Command {
	cmd.Hidden = true
	return cmd
}

func renamed(cmd *cobra.Command, name string) *cobra.Command {
	cmd.Use = name + strings.TrimPrefix(cmd.Use, cmd.Name())
	return cmd
}

// commandAt returns the command with a path such as "node pprof".
func commandAt(root *cobra.Command, path string) *cobra.Command {
	cmd, _, err := root.Find(strings.Fields(path))
	must(err)
	return cmd
}

// pathOf is the inverse of commandAt.
func pathOf(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "fairlead ") }

// preferTestDirectory lets `fairlead test route` run the tests of a directory named route, as it did
// before test had subcommands. Each subcommand needs a flag that test lacks, so no valid command
// line has both meanings.
func preferTestDirectory(root *cobra.Command, args []string) {
	test := commandAt(root, "test")
	cmd, rest, err := root.Find(args)
	if err != nil || cmd.Parent() != test || !mayExist(cmd.Name()) {
		return
	}
	// Parsing sets the flags, so it needs its own command tree.
	if commandAt(newRootCommand(&cli{}), "test").ParseFlags(rest) == nil {
		test.RemoveCommand(cmd)
	}
}
