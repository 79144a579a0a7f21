package main

import (
	"bytes"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() { cobra.AddTemplateFunc("inheritedFlags", inheritedFlags) }

// inheritedFlags describes the flags that cmd inherits from a command group, and lists the names
// of the global ones.
func inheritedFlags(cmd *cobra.Command) string {
	group := pflag.NewFlagSet("", pflag.ContinueOnError)
	var global []string
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if cmd.Root().PersistentFlags().Lookup(f.Name) == f {
			global = append(global, "--"+f.Name)
		} else {
			group.AddFlag(f)
		}
	})
	return group.FlagUsages() + hangingIndent("  ", strings.Join(global, ", ")+" (see `fairlead --help`)", 80)
}

// setUpHelp wraps help text to the terminal width.
func (c *cli) setUpHelp(root *cobra.Command) {
	// Subcommands only name the global flags, so that their own flags stand out.
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "{{.InheritedFlags.FlagUsages | trimTrailingWhitespaces}}", "{{inheritedFlags .}}", 1))
	show := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		columns := c.newPage().columns
		if columns == 0 {
			show(cmd, args)
			return
		}
		cmd.Long = joinLines(cmd.Long)
		var text bytes.Buffer
		out := cmd.OutOrStdout()
		cmd.SetOut(&text)
		show(cmd, args)
		cmd.SetOut(out)
		cmd.Print(wrap(text.String(), columns))
	})
}

// joinLines joins each paragraph into one line. Indented lines are left alone.
func joinLines(text string) string {
	lines := strings.Split(text, "\n")
	joined := lines[:1]
	for _, line := range lines[1:] {
		last := &joined[len(joined)-1]
		if line == "" || *last == "" || line[0] == ' ' || (*last)[0] == ' ' {
			joined = append(joined, line)
		} else {
			*last += " " + line
		}
	}
	return strings.Join(joined, "\n")
}

// listEntry matches the name column of a command or flag list. The name is followed by at least
// two spaces, or by one if it is the longest command.
var listEntry = regexp.MustCompile(`^ +\S.*?  +|^  [a-z-]+ `)

// wrap breaks long lines, except for examples, which users copy.
func wrap(text string, columns int) string {
	var b strings.Builder
	for _, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		if utf8.RuneCountInString(line) > columns && !strings.HasPrefix(line, "  fairlead ") {
			first := listEntry.FindString(line)
			line = hangingIndent(first, line[len(first):], columns)
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}

// unbreakable matches a word. A command in backquotes counts as one word.
var unbreakable = regexp.MustCompile("(?:`[^`]*`|\\S)+")

// hangingIndent returns first followed by text, wrapped to columns. Continuation lines are aligned
// with the text, or indented less if that would leave little room.
func hangingIndent(first, text string, columns int) string {
	at := utf8.RuneCountInString(first)
	indent := strings.Repeat(" ", min(at, columns*9/20))
	var b strings.Builder
	b.WriteString(first)
	for i, word := range unbreakable.FindAllString(text, -1) {
		n := utf8.RuneCountInString(word)
		switch {
		case i > 0 && at+1+n > columns:
			b.WriteString("\n" + indent)
			at = len(indent)
		case i > 0:
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += n
	}
	return b.String()
}
