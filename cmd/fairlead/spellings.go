package main

import (
	"strings"

	"github.com/spf13/cobra"
)

// aliases lists the alternative names of commands.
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
