package main

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
)

func newInitCommand(c *cli) *cobra.Command {
	var recipe string
	var list bool
	cmd := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Create an application with a sample input and a test",
		Long: `Create an application in DIR (default: the current directory), named after that directory. It moves
files from one folder to another, unless you choose another recipe. Existing files are never
overwritten. To create a cluster, see fairlead cluster init.`,
		Example: "  fairlead init hello\n  fairlead init orders --recipe json-to-xml\n  fairlead init --list",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if list {
				return c.print(scaffold.Recipes(), renderRecipes)
			}
			dir := append(args, ".")[0]
			a, err := scaffold.Create(dir, recipe)
			if err != nil {
				return &usageError{err}
			}
			return c.print(a, func(p *page) { renderScaffold(p, dir, a) })
		},
	}
	cmd.Flags().StringVar(&recipe, "recipe", scaffold.DefaultRecipe, "`name` of the recipe to start from")
	cmd.Flags().BoolVar(&list, "list", false, "list the recipes instead")
	must(cmd.RegisterFlagCompletionFunc("recipe", func(*cobra.Command, []string, string) (names []string, _ cobra.ShellCompDirective) {
		for _, r := range scaffold.Recipes() {
			names = append(names, r.Name+"\t"+r.Title)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}))
	return cmd
}

func renderRecipes(p *page) {
	var rows [][]cell
	for _, r := range scaffold.Recipes() {
		rows = append(rows, []cell{{r.Name, bold}, {text: r.Title}})
	}
	p.table([]string{"RECIPE", "SUMMARY"}, rows)
}

func renderScaffold(p *page, dir string, a *scaffold.Application) {
	p.linef(good, "Created application %s:", a.Name)
	for _, file := range a.Files {
		p.linef(plain, "  %s", file)
	}
	p.WriteString("\nNext:\n")
	if strings.ContainsAny(dir, " '()&;") {
		dir = strconv.Quote(dir)
	}
	if dir != "." {
		p.linef(command, "  cd %s", dir)
	}
	for _, line := range a.Setup {
		p.linef(command, "  %s", line)
	}
	p.linef(command, "  fairlead test")
	if a.Remote {
		p.WriteString("\nReplace the example endpoints in app.yaml with your own, then run:\n")
	}
	p.linef(command, "  fairlead dev%s", strings.Join(secretFlags(a.Secrets), ""))
}

func secretFlags(names []string) (flags []string) {
	for _, name := range names {
		flags = append(flags, " --secret "+name+"=FILE")
	}
	return flags
}
