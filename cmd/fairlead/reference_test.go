package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const referencePath = "../../docs/reference/cli.md"

func TestCLIReferenceIsCurrent(t *testing.T) {
	want := reference(newRootCommand(&cli{}))
	if *update {
		must(os.WriteFile(referencePath, []byte(want), 0o644))
	}
	if got, err := os.ReadFile(referencePath); err != nil || string(got) != want {
		t.Errorf("docs/reference/cli.md is out of date (%v): run `go test ./cmd/fairlead -run CLIReference -update`", err)
	}
}

var referenceIntro = `# Command line reference

<!-- Generated from the command tree. To update: go test ./cmd/fairlead -run CLIReference -update -->

'fairlead help COMMAND' prints the same text. 'fairlead completion --help' explains how to set up tab completion.

## Connecting to a node

Any node can answer a command. The first of these that is set selects the node:

1. '--address'
2. '-c NODEFILE', which uses the socket in that node file
3. '--context NAME'
4. '$FAIRLEAD_ADDRESS'
5. '$FAIRLEAD_CONTEXT', or the current [context](#fairlead-context)
6. A 'fairlead dev' that you are running in the current directory, unless you pass a token or this machine has a node file,
   data directory or socket at its default path. 'fairlead deploy' asks for an address instead
7. '` + defaultAddress + `'

Credentials come from the flags, then from the context, then from the environment. If you specify an address, saved
credentials are used only when you also name their context with '--context'.

## Short names

You can type 'erp' for 'orders.erp' if no other application that you can see has a port of that name. The same applies
to locations, hosts, groups and counters. Use full names in scripts, because a later deployment can change what a short
name matches. The HTTP API takes only full names.

If several applications have an 'erp', the 'message' commands choose the one that belongs with '--application' or '--location'.

In the application 'default', 'erp' is a full name. If 'default' once had such a port, or has been deployed 20 times
or more, only 'show' commands on a terminal use 'orders.erp'. Other commands suggest that name, so that an old script
cannot reach another application.

## Output

Results go to standard output; warnings, prompts and errors go to standard error. Use '-o json' in scripts, because the
wording and layout of text output can change between releases.

On a terminal, tables drop and truncate columns to fit, and long errors are printed in full below the table. '-o wide'
shows everything in the table. An operation that takes more than two seconds shows its progress on standard error, if
that is a terminal and the format is not JSON or YAML.
`

var referenceEnvironment = [][]string{
	{addressEnv, "Address of the node, like `--address`"},
	{contextEnv, "Saved context, like `--context`"},
	{tokenEnv, "API token"},
	{authorityEnv, "CA certificate file, like `--ca`"},
	{certificateEnv, "Client certificate file for `https` addresses, like `--cert`. Default: `fairlead/client.pem` in your configuration directory, if it exists"},
	{keyEnv, "Key file of the client certificate, like `--key`"},
	{passphraseEnv, "Passphrase for `backup`, `restore`, `secret export` and `secret import`"},
	{"FAIRLEAD_SECTION__KEY", "Overrides a node file key; for example, `FAIRLEAD_NODE__NAME` sets `node.name`"},
	{"NO_COLOR", "Disables color if it is not empty. `TERM=dumb` disables color and progress"},
}

// reference renders the command tree as Markdown.
func reference(root *cobra.Command) string {
	revealTools(root)
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(referenceIntro, "'", "`"))
	b.WriteString("\n## Global flags\n")
	writeFlags(&b, root.PersistentFlags())
	b.WriteString("\n## Environment variables\n\n| Variable | Description |\n|---|---|\n")
	for _, v := range referenceEnvironment {
		fmt.Fprintf(&b, "| `%s` | %s |\n", v[0], v[1])
	}
	b.WriteString("\n## Exit status\n\n| Status | Meaning |\n|---|---|\n")
	for code, meaning := range exitMeanings {
		fmt.Fprintf(&b, "| %d | %s |\n", code, capitalize(meaning))
	}
	b.WriteString("\n## Commands\n\n| Command | Description |\n|---|---|\n")
	commands := slices.DeleteFunc(slices.Clone(root.Commands()), func(cmd *cobra.Command) bool { return !cmd.IsAvailableCommand() || cmd.Name() == "completion" })
	for _, cmd := range commands {
		fmt.Fprintf(&b, "| [`%s`](#fairlead-%[1]s) | %s |\n", cmd.Name(), cmd.Short)
	}
	for _, cmd := range commands {
		writeCommand(&b, cmd, "##")
	}
	return b.String()
}

func writeCommand(b *strings.Builder, cmd *cobra.Command, heading string) {
	fmt.Fprintf(b, "\n%s %s\n\n%s.\n", heading, cmd.CommandPath(), cmd.Short)
	runs := !cmd.HasSubCommands() || cmd.Use != cmd.Name()
	if runs {
		fmt.Fprintf(b, "\n    %s %s\n", cmd.Parent().CommandPath(), cmd.Use)
	}
	if len(cmd.Aliases) > 0 {
		fmt.Fprintf(b, "\nAliases: `%s`\n", strings.Join(cmd.Aliases, "`, `"))
	}
	if cmd.Long != "" {
		b.WriteString("\n")
	}
	for line := range strings.Lines(cmd.Long) {
		if line = strings.TrimSuffix(line, "\n"); strings.HasPrefix(line, "  ") {
			b.WriteString("  " + line + "\n") // a code block
		} else {
			b.WriteString(markdown(line) + "\n")
		}
	}
	if cmd.Example != "" && runs {
		fmt.Fprintf(b, "\n```sh\n%s\n```\n", strings.ReplaceAll(strings.TrimSpace(cmd.Example), "\n  ", "\n"))
	}
	writeFlags(b, cmd.LocalFlags())
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			writeCommand(b, sub, heading+"#")
		}
	}
}

func writeFlags(b *strings.Builder, flags *pflag.FlagSet) {
	header, nodeKeys, hasNodeKeys := "\n| Flag | Description |\n|---|---|\n", nodeFileFlags(), false
	flags.VisitAll(func(f *pflag.Flag) {
		if nodeKeys.Lookup(f.Name) != nil {
			hasNodeKeys = true
			return
		}
		kind, usage := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + kind)
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			usage += " (default: " + f.DefValue + ")"
		}
		fmt.Fprintf(b, "%s| `%s` | %s |\n", header, name, strings.ReplaceAll(markdown(capitalize(usage)), "|", `\|`))
		header = ""
	})
	if hasNodeKeys {
		b.WriteString("| `--SECTION.KEY value` | Override a [node file key](configuration.md). Write underscores as dashes, as in `--node.data-dir` |\n")
	}
}

// literals matches the parts of help text that are set as code: quoted commands, flags, variables,
// references and wildcards.
var literals = regexp.MustCompile(`\B'[a-z][^']*'\B|\B--[a-z][a-z-]*(\.[a-z]+)?|\$\{[^}]*\}|\$?FAIRLEAD_[A-Z_]+|\$[A-Z]+|[a-z_]+\.\*|~/\S*[a-z]`)

func markdown(text string) string {
	return literals.ReplaceAllStringFunc(text, func(s string) string { return "`" + strings.Trim(s, "'") + "`" })
}
