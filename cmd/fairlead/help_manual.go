package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/manual"
)

// maxSuggestions is the number of pages that a search lists.
const maxSuggestions = 5

func newHelpCommand(c *cli) *cobra.Command {
	var site string
	cmd := &cobra.Command{
		Use:   "help [COMMAND | TOPIC | WORDS]",
		Short: "Show the help of a command, or read and search the manual",
		Long: `Show the help of a command, or print a page, section or linked example of the manual. Other words
are searched for. The topic "index" lists its pages. The web console has the same manual.`,
		Example: `  fairlead help message resume
  fairlead help tutorial
  fairlead help adapters/sftp#connecting
  fairlead help configs/prometheus/alerts.yml
  fairlead help largest file size
  fairlead help -- --dry-run
  fairlead help --site ./manual`,
		ValidArgsFunction: completeHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if site != "" && len(args) > 0 {
				return &usageError{fmt.Errorf("--site writes the whole manual; remove %q", args[0])}
			}
			m, err := manual.Load()
			if err != nil {
				return err
			}
			if site != "" {
				return m.WriteSite(site)
			}
			if target, rest, _ := cmd.Root().Find(args); len(rest) == 0 {
				return showCommandHelp(target, m.Find(target.Name()))
			}
			return c.showTopic(m, strings.Join(args, " "))
		},
	}
	cmd.Flags().StringVar(&site, "site", "", "write the manual into this `directory`, as a static web site")
	return cmd
}

// showCommandHelp also lists the pages that have the command's name, which the command would otherwise hide.
func showCommandHelp(cmd *cobra.Command, pages []*manual.Page) error {
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	err := cmd.Help()
	for _, p := range pages {
		fmt.Fprintf(cmd.OutOrStdout(), "\nSee also: fairlead help %s (%s)\n", p.Topic, p.Title)
	}
	return err
}

// showTopic prints the page, section or example that words name, or else the pages that they may mean.
func (c *cli) showTopic(m *manual.Manual, words string) error {
	if example := m.Example(words); example != nil {
		_, err := c.env.out.Write(example)
		return err
	}
	pages := m.Find(words)
	if len(pages) == 1 {
		_, anchor, _ := strings.Cut(strings.ToLower(words), "#")
		if topic := pages[0].Topic; !m.Has(topic + "#" + anchor) {
			return &usageError{fmt.Errorf("%s has no section %q; run `fairlead help %[1]s` for the whole page", topic, anchor)}
		}
		_, err := fmt.Fprint(c.env.out, pages[0].Markdown(anchor))
		return err
	}
	var list strings.Builder
	for _, p := range pages {
		fmt.Fprintf(&list, "\n  fairlead help %-32s %s\n", p.Topic, p.Title)
	}
	if len(pages) == 0 {
		results := m.Search(words)
		for _, r := range results[:min(len(results), maxSuggestions)] {
			fmt.Fprintf(&list, "\n  fairlead help %-32s  %s\n", r.Target, strings.TrimSuffix(r.Title+": "+r.Heading, ": "))
			fmt.Fprintln(&list, hangingIndent("      ", r.Excerpt, 100))
		}
	}
	if list.Len() == 0 {
		return &usageError{fmt.Errorf("no command or page matches %q; `fairlead help index` lists the manual's pages", words)}
	}
	_, err := fmt.Fprintf(c.env.out, "Pages about %q:\n%s", words, &list)
	return err
}

func completeHelp(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var names []cobra.Completion
	if group, rest, _ := cmd.Root().Find(args); len(rest) == 0 {
		for _, sub := range group.Commands() {
			if sub.IsAvailableCommand() {
				names = append(names, cobra.CompletionWithDesc(sub.Name(), sub.Short))
			}
		}
	}
	if m, err := manual.Load(); err == nil && len(args) == 0 {
		for _, p := range m.Pages() {
			names = append(names, cobra.CompletionWithDesc(p.Topic, p.Title))
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
