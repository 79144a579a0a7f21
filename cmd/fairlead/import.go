package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/authoring/migration"
	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

func newImportCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "import", Short: "Convert configuration from other products", Example: "  fairlead import biztalk Orders.msi --dir orders"}
	groupOnly(cmd)
	cmd.AddCommand(newImportBizTalkCommand(c), newImportBindingsCommand(c), newImportTestsCommand(c))
	return cmd
}

// bindingsOptions are the flags that import bindings and import biztalk share.
type bindingsOptions struct {
	timezone    string
	clustered   []string
	unenlisted  []string
	drives      map[string]string
	broker      string
	culture     string
	plainXML    bool
	requireFlow bool
}

func newImportBindingsCommand(c *cli) *cobra.Command {
	var flags bindingsOptions
	cmd := &cobra.Command{
		Use:   "bindings FILE...",
		Short: "Convert exported BizTalk bindings to a deployment file",
		Long: `Read bindings exported from BizTalk Server and print a commented deployment file. The command
converts FILE, FTP, SFTP, POP3, SMTP, MSMQ, SQL, HTTP, WCF-WebHttp and WCF-BasicHttp endpoints, with
schedules, service windows, retries, backup transports and ordered delivery. Filters become
routes; pipelines and maps become steps. Stylesheets are read from maps/NAME.xsl in the current
directory, so save the deployment file there. To convert schemas, pipelines and maps too, use
fairlead import biztalk.

A summary on standard error lists what each incomplete endpoint lacks. Incomplete locations are
disabled, and so are the locations whose messages an incomplete port would get. The command warns
if every flow is blocked or disabled. Flows with XML pipelines run, but are not ready until the
schemas confirm them.

Passwords are not imported; the output names the secrets that you need to set. If ports in one
file subscribe to locations in another, pass all files together. No running node is needed.`,
		Example: "  fairlead import bindings --timezone Europe/Paris Orders.xml Payments.xml >app.yaml\n  fairlead validate app.yaml",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.importBindings(cmd, &flags, args)
		},
	}
	flags.flags(cmd)
	return cmd
}

func (o *bindingsOptions) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.timezone, "timezone", "", "time zone of the service windows, such as Europe/Paris; the export stores them in UTC")
	f.StringSliceVar(&o.clustered, "clustered", nil, `hosts that were clustered, or "all"; hosts with receive locations are always clustered`)
	f.StringSliceVar(&o.unenlisted, "unenlisted", nil, `send ports, send port groups and orchestrations to omit because they are unenlisted in BizTalk, or "none"`)
	f.StringToStringVar(&o.drives, "drive", nil, "directory on the nodes that replaces a Windows drive, such as D=/srv/edi (default: keep Windows paths)")
	f.StringVar(&o.broker, "broker", "", "broker that replaces MSMQ, such as embedded: or nats://10.0.0.21:4222")
	f.StringVar(&o.culture, "culture", "", "culture of the BizTalk hosts' service account, such as en-GB, for maps that parse dates or numbers")
	f.BoolVar(&o.plainXML, "plain-xml", false, "confirm that missing schemas define no envelopes and fill no fields from properties, and that XML of any type may pass")
	f.BoolVar(&o.requireFlow, "require-flow", false, "exit with status 1 if every flow is blocked or disabled")
}

func (c *cli) importBindings(cmd *cobra.Command, flags *bindingsOptions, paths []string) error {
	ctx := cmd.Context()
	export, err := untilCanceled(ctx, func() (*bindings.Export, error) { return c.readBindings(paths) })
	if err != nil {
		return err
	}
	if err := flags.ask(ctx, c, export); err != nil {
		return err
	}
	options, err := flags.options(export)
	if err != nil {
		return &usageError{err}
	}
	var adapters migration.Adapters
	if dirs := c.adapterDirs(nil); hasAdapters(dirs) {
		installed := c.findAdapters(cmd, dirs)
		defer installed.close()
		adapters = installed
	} else {
		c.warnf("no adapters were found, so endpoints and maps were not checked; run fairlead validate on a node")
	}
	made, err := migration.Convert(ctx, export, options, adapters)
	if err != nil {
		return err
	}
	if err := c.printImport(made); err != nil {
		return err
	}
	return flags.checkRunnable(c, made)
}

// checkRunnable warns of a result that would move nothing, and fails with --require-flow.
func (o *bindingsOptions) checkRunnable(c *cli, r *bindings.Result) error {
	switch {
	case len(r.Flows) == 0:
		c.warnf("the bindings have no receive locations, so the result would move no messages; export the deployed bindings with BTSTask ExportBindings, and import those")
	case !r.CanRun():
		c.warnf("every flow is blocked, so the result would move no messages; resolve the blockers before you deploy it")
	case !slices.ContainsFunc(r.Flows, func(f bindings.Flow) bool { return (f.Ready || f.Unconfirmed) && !f.Disabled }):
		c.warnf("every flow that can run was disabled in BizTalk, so the result would move no messages; enable their locations in the result, or set Enable to true in the bindings and import again")
	default:
		return nil
	}
	if o.requireFlow {
		return &statusError{exitFailed}
	}
	return nil
}

func (c *cli) readBindings(paths []string) (*bindings.Export, error) {
	files := make([]bindings.File, 0, len(paths))
	for _, path := range paths {
		name, data, err := c.readInput(path, bindings.MaxFile)
		if err != nil {
			return nil, err
		}
		if bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) || bytes.HasPrefix(data, []byte("MZ")) {
			return nil, &usageError{fmt.Errorf("%s is an MSI or an assembly, not a binding file; use fairlead import biztalk", name)}
		}
		files = append(files, bindings.File{Name: filepath.Base(name), Data: data})
	}
	export, err := bindings.Read(files)
	if err != nil {
		return nil, &usageError{err}
	}
	return export, nil
}

// untilCanceled returns the result of work, or an error as soon as ctx is done. Reading standard
// input cannot be canceled, so work then continues in the background until the process exits.
func untilCanceled[T any](ctx context.Context, work func() (*T, error)) (*T, error) {
	var result *T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = work()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return nil, fmt.Errorf("import interrupted: %w", ctx.Err())
	}
}

// ask prompts for the settings that are neither in the files nor in the flags.
func (o *bindingsOptions) ask(ctx context.Context, c *cli, export *bindings.Export) error {
	question := func(format string, args ...any) (string, error) {
		fmt.Fprintf(c.env.err, format, args...)
		return c.readAnswer(ctx)
	}
	var err error
	if o.timezone == "" && export.HasWindows() && c.canPrompt() {
		if o.timezone, err = question("Service windows are exported in UTC. Which time zone were they set in (such as Europe/Paris; empty to keep UTC)? "); err != nil {
			return err
		}
	}
	if hosts := export.SendingHosts(); len(hosts) > 0 && o.clustered == nil && c.canPrompt() {
		answer, err := question("Bindings do not record which hosts were clustered. Which of %s were (names, all, or empty for none)? ", sanitize(strings.Join(hosts, ", ")))
		if err != nil {
			return err
		}
		o.clustered = strings.FieldsFunc(answer, func(r rune) bool { return r == ',' || r == ' ' })
	}
	return nil
}

func (o *bindingsOptions) options(export *bindings.Export) (bindings.Options, error) {
	made := bindings.Options{Clustered: o.clustered, Broker: o.broker, Culture: o.culture, PlainXML: o.plainXML, Drives: map[string]string{}, Files: os.DirFS(".")}
	if o.timezone != "" {
		zone, err := schedule.LoadZone(o.timezone)
		if err != nil {
			return made, fmt.Errorf("time zone %q: %w; use a name such as Europe/Paris", o.timezone, err)
		}
		made.Zone = zone
	}
	for drive, place := range o.drives {
		letter := strings.ToUpper(strings.TrimSuffix(drive, ":"))
		if len(letter) != 1 || localpath.SystemOf(place) == "" {
			return made, fmt.Errorf("invalid --drive %s=%s: use a letter and an absolute path, such as D=/srv/edi", drive, place)
		}
		made.Drives[letter] = place
	}
	for _, host := range o.clustered {
		if host != "all" && !slices.Contains(export.Hosts(), host) {
			return made, fmt.Errorf("no host %q in the bindings; the hosts are %s", host, sanitize(strings.Join(export.Hosts(), ", ")))
		}
	}
	if made.Unenlisted = o.unenlisted; slices.Equal(o.unenlisted, []string{"none"}) {
		made.Unenlisted = []string{}
	}
	for _, name := range made.Unenlisted {
		if !export.HasSubscriber(name) {
			return made, fmt.Errorf("invalid --unenlisted: no send port, send port group or orchestration %q in the bindings; use its name in BizTalk", name)
		}
	}
	return made, nil
}

// printImport writes only the deployment file to standard output, so that it can be redirected.
func (c *cli) printImport(made *bindings.Result) error {
	if c.output != "table" {
		return c.print(made, nil)
	}
	if _, err := fmt.Fprint(c.env.out, made.Deployment); err != nil {
		return fmt.Errorf("write the deployment: %w", err)
	}
	for _, n := range made.Notes {
		if !n.Incomplete {
			c.warnf("%s", n)
		}
	}
	for _, text := range made.Warnings {
		c.warnf("%s", text)
	}
	for _, s := range made.Secrets {
		c.warnf("set this secret: fairlead secret set %s (%s)", s.Name, s.For)
	}
	for _, line := range made.Summary() {
		fmt.Fprintln(c.stderr(), sanitize(line))
	}
	return nil
}
