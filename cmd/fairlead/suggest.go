package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// guesses maps the words that users know from other tools to the commands that do the job here.
var guesses = []struct {
	words    string
	commands []string
}{
	{"health ps top", []string{"status"}},
	{"silence snooze maintenance", []string{"alert mute"}},
	{"mutes silences", []string{"alert list"}},
	{"log tail audit", []string{"events"}},
	{"retry redrive requeue reprocess resume", []string{"message resume"}},
	{"replay resubmit", []string{"message resend"}},
	{"search find error failed suspended", []string{"message list"}},
	{"apply update", []string{"deploy"}},
	{"undo revert", []string{"application rollback"}},
	{"app flow deployment", []string{"application"}},
	{"batch batches", []string{"port batch"}},
	{"route", []string{"test route"}},
	{"undeploy", []string{"application remove"}},
	{"version", []string{"application history", "version"}},
	{"plan", []string{"application diff"}},
	{"check lint", []string{"validate", "doctor"}},
	{"new", []string{"init"}},
	{"serve server agent up", []string{"run", "dev"}},
	{"start enable resume", []string{"location start", "port start", "host start"}},
	{"start", []string{"run"}},
	{"stop disable restart", []string{"location stop", "port stop", "host stop"}},
	{"shutdown", []string{"node drain"}},
	{"failover", []string{"host move"}},
	{"endpoint", []string{"location", "port"}},
	{"login", []string{"context create"}},
	{"config", []string{"application show", "cluster settings"}},
	{"get describe inspect info status", []string{"application show", "location show", "port show", "host show", "node show", "message show", "queue show"}},
	{"delete remove rm", []string{"application remove", "message discard", "node remove", "queue delete", "secret delete", "token revoke"}},
}

const (
	consoleAdvice = "Every node serves the web console at the address in listen.http. `fairlead dev` prints the address when it starts."
	searchAdvice  = "To search for a message, run `fairlead message list --search WORDS`."
)

// advice answers the guesses that no command fully serves.
var advice = map[string]string{
	"log":       "A node logs to standard error: see `journalctl -u fairlead`, or .fairlead/node.log for `fairlead dev`.",
	"stop":      "To stop a node, stop its service or press Ctrl+C.",
	"search":    searchAdvice,
	"find":      searchAdvice,
	"console":   consoleAdvice,
	"dashboard": consoleAdvice,
	"ui":        consoleAdvice,
	"web":       consoleAdvice,
}

// unknownCommand returns the error for a word that is not a subcommand of group. It only suggests:
// a guess must never run a command.
func unknownCommand(group *cobra.Command, word string) error {
	meant := commandsMeant(group.Root(), word)
	inGroup := slices.DeleteFunc(slices.Clone(meant), func(cmd *cobra.Command) bool { return cmd.Parent() != group })
	if group.HasParent() && len(inGroup) > 0 {
		meant = inGroup
	}
	var hint string
	if len(meant) > 0 {
		hint = "; did you mean:"
	}
	for _, cmd := range meant {
		hint += fmt.Sprintf("\n  %-30s %s", cmd.CommandPath(), cmd.Short)
	}
	if text := advice[singular(word)]; text != "" {
		hint += "\n" + text
	}
	if near := group.SuggestionsFor(word); hint == "" && len(near) > 0 {
		hint = fmt.Sprintf("; did you mean %s?", strings.Join(near, " or "))
	}
	return &usageError{fmt.Errorf("unknown command %q for %q%s", word, group.CommandPath(), hint)}
}

// commandsMeant returns the guesses for a word, followed by the commands with that name in any group.
func commandsMeant(root *cobra.Command, word string) (meant []*cobra.Command) {
	isWord := func(name string) bool { return singular(name) == singular(word) }
	for _, guess := range guesses {
		if slices.ContainsFunc(strings.Fields(guess.words), isWord) {
			for _, path := range guess.commands {
				meant = append(meant, commandAt(root, path))
			}
		}
	}
	var search func(*cobra.Command)
	search = func(group *cobra.Command) {
		for _, cmd := range group.Commands() {
			if cmd.Hidden {
				continue
			}
			named := isWord(cmd.Name()) || cmd.HasAlias(word)
			if named && !slices.Contains(meant, cmd) {
				meant = append(meant, cmd)
			}
			search(cmd)
		}
	}
	search(root)
	return meant
}

func singular(word string) string { return strings.TrimSuffix(strings.ToLower(word), "s") }
