package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/authoring/gendir"
	"github.com/fairlead-io/fairlead/internal/authoring/migration"
	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/node"
)

// biztalkImport holds the flags of `import biztalk`.
type biztalkImport struct {
	bindingsOptions
	dir, name, environment string
	bindingFiles, adapters []string
}

func newImportBizTalkCommand(c *cli) *cobra.Command {
	var i biztalkImport
	cmd := &cobra.Command{
		Use:   "biztalk MSI|DLL|DIR|FILE...",
		Short: "Convert a BizTalk application to an application directory",
		Long: `Read the bindings, schemas, pipelines and maps in exported MSIs, assemblies or project folders, and
write an application directory. Nothing in the input is executed, and no running node is needed.
Import applications that share schemas or subscribe to each other's messages together.

The result is validated, which compiles its maps and schemas. Each flow is reported as ready, or is
disabled and lists its blockers. report.html in the directory has the details.

app.yaml uses local folders, and values/production.yaml has BizTalk's addresses. Passwords become
references to secrets. Importing again updates the directory, but never overwrites your edits.
Choose replacements for custom pipeline components in import/components.yaml, and import again.
The exit status is 1 if the result is invalid; the directory is still written.`,
		Example: "  fairlead import biztalk Orders.msi Common.msi --dir orders --drive D=/srv/edi\n  fairlead import biztalk src/Orders --bindings Production.xml --dir orders",
		Args:    cobra.MinimumNArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return i.run(c, cmd, args) },
	}
	i.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&i.dir, "dir", "", "`directory` to write (default: the application's name)")
	f.StringVar(&i.name, "application", "", "`name` of the application (default: from --dir, or else from the input)")
	f.StringVar(&i.environment, "environment", "", "`name` of the environment whose MSI bindings or Deployment Framework settings apply")
	f.StringArrayVar(&i.bindingFiles, "bindings", nil, "use this binding `file` instead of those in the input; repeatable")
	f.StringSliceVar(&i.adapters, "adapters", nil, "directories that contain the adapters")
	return cmd
}

func (i *biztalkImport) run(c *cli, cmd *cobra.Command, paths []string) error {
	ctx := cmd.Context()
	dirs := c.adapterDirs(i.adapters)
	if !hasAdapters(dirs) {
		return &usageError{errors.New("the import needs the adapters to validate its result: run `" + installHint() + "`, or set --adapters")}
	}
	app, export, err := i.load(ctx, paths)
	if err != nil {
		return cmp.Or[error](ctx.Err(), &usageError{err})
	}
	if err := i.ask(ctx, c, export); err != nil {
		return err
	}
	options, err := i.options(export)
	if err := errors.Join(err, i.chooseNames(app, paths)); err != nil {
		return &usageError{err}
	}
	options.Application, options.Name, options.Files = app, i.name, gendir.UserFiles(i.dir, migration.Manifest)
	options.Components, err = os.ReadFile(filepath.Join(i.dir, bindings.ComponentsFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	c.startProgress(ctx, "Converting and validating", nil)
	installed := c.findAdapters(cmd, dirs)
	defer installed.close()
	result, err := migration.Convert(ctx, export, options, installed)
	if err != nil {
		return err
	}
	report := &migration.Report{Application: i.name, Result: result, Grants: []string{}, Problems: i.problems(app)}
	if result.Parsed != nil {
		report.Grants = append(report.Grants, node.RequiredGrants(result.Parsed, installed.facts)...)
	}
	return i.write(c, report)
}

func (i *biztalkImport) load(ctx context.Context, paths []string) (*biztalk.Application, *bindings.Export, error) {
	app, err := biztalk.Load(ctx, paths...)
	if err != nil {
		return nil, nil, err
	}
	if len(i.bindingFiles) > 0 {
		chosen, err := biztalk.Load(ctx, i.bindingFiles...)
		if err != nil {
			return nil, nil, err
		}
		app.Bindings, app.Problems = chosen.Bindings, append(app.Problems, chosen.Problems...)
	}
	environment := i.environment
	hasSettings, err := app.ApplySettings(environment, credential.IsName)
	if err != nil {
		return nil, nil, err
	}
	isTarget := func(b *biztalk.BindingFile) bool { return strings.EqualFold(b.Environment, environment) }
	if hasSettings && !slices.ContainsFunc(app.Bindings, isTarget) {
		environment = ""
	}
	export, err := bindings.ReadApplication(app.Bindings, environment)
	if err != nil && len(app.Bindings) > 1 {
		err = fmt.Errorf("%w. To choose among the binding files, use --bindings FILE", err)
	}
	return app, export, err
}

// chooseNames applies the defaults of --application and --dir.
func (i *biztalkImport) chooseNames(app *biztalk.Application, paths []string) error {
	source, err := filepath.Abs(cmp.Or(i.dir, app.Name, strings.TrimSuffix(paths[0], filepath.Ext(paths[0]))))
	if err != nil {
		return err
	}
	if i.name = cmp.Or(i.name, scaffold.NameOf(source)); !appname.Valid(i.name) {
		return fmt.Errorf("invalid --application %q: use lowercase letters, digits and hyphens", i.name)
	}
	i.dir = cmp.Or(i.dir, i.name)
	for _, path := range paths {
		if isSameFile(path, i.dir) {
			return fmt.Errorf("directory %s is the input; choose another with --dir", i.dir)
		}
	}
	return nil
}

func (i *biztalkImport) problems(app *biztalk.Application) []string {
	all := []string{}
	for _, p := range app.Problems {
		all = append(all, p.String())
	}
	for _, b := range app.Bindings {
		// Each MSI names its own environments, so the chosen one may exist in only some of them.
		msi, _, _ := strings.Cut(b.Origin, "!")
		chosen := i.environment != "" && slices.ContainsFunc(app.Bindings, func(other *biztalk.BindingFile) bool {
			return strings.HasPrefix(other.Origin, msi+"!") && strings.EqualFold(other.Environment, i.environment)
		})
		if b.Environment != "" && !chosen {
			all = append(all, fmt.Sprintf("%s: not applied; to use it, add --environment %s", b.Origin, humanize.ShellWord(b.Environment)))
		}
	}
	return all
}

func (i *biztalkImport) write(c *cli, report *migration.Report) error {
	kept, err := report.Write(i.dir)
	if errors.Is(err, gendir.ErrEdited) {
		return &usageError{fmt.Errorf("the import %w; nothing was written. Import with --application %s into another --dir, and merge the two", err, i.name)}
	} else if err != nil {
		return fmt.Errorf("write the application: %w", err)
	}
	c.warnAboutEdits(i.dir, kept)
	if err := c.print(report, func(p *page) { renderMigration(p, i.dir, report) }); err != nil {
		return err
	}
	if len(report.Errors) > 0 {
		return &statusError{exitFailed}
	}
	return i.checkRunnable(c, report.Result)
}
