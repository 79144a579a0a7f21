package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptrace"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const (
	// readTimeout is longer than the 30 seconds that a node allows itself for a read.
	readTimeout   = 40 * time.Second
	changeTimeout = 2 * time.Minute
)

// environment is a command's view of the process. Tests supply their own.
type environment struct {
	in       io.Reader
	out, err io.Writer
	getenv   func(string) string
	// terminal is true if out is a terminal.
	terminal bool
	// columns returns the terminal width, or 0 if it is unknown. It may be nil.
	columns func() int
	// keyboard is true if in is a terminal.
	keyboard bool
	// progressAfter is how long an operation runs before progress is shown on err. Zero disables
	// progress.
	progressAfter time.Duration
	// executable is the path of this binary.
	executable string
	// configDir is the user's configuration directory, or "" if there is none.
	configDir string
	// nodePaths are the paths that exist if a node is installed on this machine.
	nodePaths []string
	// execProgram replaces this process with another program.
	execProgram func(program string, args []string) error
	// goInstall builds Go programs.
	goInstall installer
}

func osEnvironment() environment {
	exe, _ := os.Executable()
	settings, _ := os.UserConfigDir()
	dataDir, socket := config.DefaultPaths()
	var progressAfter time.Duration
	if isTerminal(os.Stderr) && os.Getenv("TERM") != "dumb" {
		progressAfter = 2 * time.Second
	}
	return environment{
		in: os.Stdin, out: os.Stdout, err: os.Stderr,
		getenv:      os.Getenv,
		terminal:    isTerminal(os.Stdout),
		columns:     terminalColumns,
		keyboard:    isTerminal(os.Stdin),
		executable:  exe,
		configDir:   settings,
		nodePaths:   []string{dataDir, socket, "/etc/fairlead/node.yaml"},
		execProgram: execProgram,
		goInstall:   goInstall,

		progressAfter: progressAfter,
	}
}

func terminalColumns() int {
	columns, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// isTerminal does not use the file mode, because /dev/null is a character device too.
func isTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// cli holds the global flags.
type cli struct {
	env   environment
	flags connectionFlags
	// output is table, json or yaml. "-o wide" selects table and sets wide.
	output  string
	wide    bool
	timeout time.Duration
	// started is set once the command line has been parsed and the command is running.
	started bool
	// endProgress removes the current progress line. It is nil if there is none.
	endProgress func()
	// implied caches impliedAddress, so that a command stays with one node.
	implied string
	// deploying keeps impliedAddress from choosing a `dev`.
	deploying bool
	// nextClient is the result of the next dial, or nil. Credentials in a pipe can be read only once.
	nextClient *api.Client
	// lastClient is the result of the latest dial, or nil.
	lastClient *api.Client
	// unrelated has the files that skipUnrelated has skipped.
	unrelated []fileVersion
	// alwaysEmpty has the results of skipEmpty, by path.
	alwaysEmpty map[string]bool
}

var outputs = []string{"table", "json", "yaml", "wide"}

func newRootCommand(c *cli) *cobra.Command {
	root := &cobra.Command{
		Use:   "fairlead",
		Short: "Run integration adapters with automatic failover",
		Long: `Fairlead runs integration adapters (SFTP, FTP, mail, queues, files) on a small cluster. Each
clustered host is active on exactly one node, and another node takes over when that one fails.

Exit status: ` + exitSummary() + ".",
		Example: `  fairlead init hello && fairlead dev hello
  fairlead cluster init edi && fairlead run -c node.yaml
  fairlead deploy -c node.yaml app.yaml
  fairlead status -c node.yaml`,
		Version:       buildVersion().Version,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	groupOnly(root)
	root.PersistentPreRunE = func(*cobra.Command, []string) error { return c.begin() }
	f := root.PersistentFlags()
	c.addConnectionFlags(root)
	f.StringVarP(&c.output, "output", "o", "table", "output format: table, wide (nothing truncated), json or yaml")
	f.DurationVar(&c.timeout, "timeout", 0, "maximum time to wait for the node (default 2m, with at most 40s for each answer to a read)")
	must(root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(outputs, cobra.ShellCompDirectiveNoFileComp)))
	addCommands(root, c)
	addToolsTopic(root)
	addAliases(root)
	c.acceptShortNames(root, nil)
	root.SetIn(c.env.in)
	root.SetOut(c.env.out)
	root.SetErr(c.env.err)
	// After SetOut: cobra's completion command keeps the output of this moment.
	root.InitDefaultCompletionCmd()
	if completion, _, err := root.Find([]string{"completion"}); err == nil {
		groupOnly(completion)
		completion.GroupID = otherGroup
	}
	c.setUpHelp(root)
	return root
}

const otherGroup = "other"

// addCommands adds the top-level commands, grouped for the help text.
func addCommands(root *cobra.Command, c *cli) {
	group := func(id, title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: id, Title: title})
		for _, cmd := range commands {
			cmd.GroupID = id
			root.AddCommand(cmd)
		}
	}
	group("develop", "Develop:", newInitCommand(c), newDevCommand(c), newTestCommand(c))
	group("setup", "Set up:", newDemoCommand(c), newClusterCommand(c), newRunCommand(c, newDaemon), newAdapterCommand(c))
	group("deploy", "Deploy:", newValidateCommand(c), newExpandCommand(c), newDeployCommand(c), newApplicationCommand(c), newStepCommand(c), newImportCommand(c))
	group("monitor", "Monitor:", newStatusCommand(c), newTrafficCommand(c), newTableCommand(c), newAlertCommand(c), newEventsCommand(c), newDoctorCommand(c), newNotifyCommand(c))
	group("operate", "Operate:", newNodeCommand(c), newHostCommand(c), newLocationCommand(c), newPortCommand(c), newMessageCommand(c), newCounterCommand(c), newQueueCommand(c))
	group("administer", "Administer:", newSecretCommand(c), newCertificateCommand(c), newTokenCommand(c), newGrantCommand(c), newBackupCommand(c), newRestoreCommand(c), newUpgradeCommand(c))
	group(otherGroup, "Other:", newContextCommand(c), newVersionCommand(c), newManCommand())
	root.SetHelpCommand(newHelpCommand(c))
	root.SetHelpCommandGroupID(otherGroup)
}

func (c *cli) begin() error {
	if !slices.Contains(outputs, c.output) {
		return fmt.Errorf("invalid --output %q: must be one of %s", c.output, strings.Join(outputs, ", "))
	}
	if c.timeout < 0 {
		return fmt.Errorf("invalid --timeout %s: must be positive", c.timeout)
	}
	if c.output == "wide" {
		c.output, c.wide = "table", true
	}
	c.started = true
	return nil
}

// groupOnly marks cmd as a container for subcommands. Running it alone or with an unknown
// subcommand is a usage error.
func groupOnly(cmd *cobra.Command) {
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			cmd.SetOut(cmd.ErrOrStderr())
			_ = cmd.Help()
			return &usageError{fmt.Errorf("%q needs a subcommand", cmd.CommandPath())}
		}
		return unknownCommand(cmd, args[0])
	}
	// In "fairlead logs -f", the mistake is the command rather than the flag.
	cmd.SetFlagErrorFunc(func(failed *cobra.Command, err error) error {
		if failed == cmd && cmd.Flags().NArg() > 0 {
			return unknownCommand(cmd, cmd.Flags().Arg(0))
		}
		return err
	})
	cmd.SuggestionsMinimumDistance = 2
}

// withTimeout returns the command's context with a timeout, and shows progress until it is canceled.
func (c *cli) withTimeout(cmd *cobra.Command, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := whileAnswering(cmd.Context(), cmp.Or(c.timeout, timeout), cmp.Or(c.timeout, max(timeout, changeTimeout)))
	c.startProgress(ctx, progressLabel(cmd), nil)
	return ctx, cancel
}

// whileAnswering returns a context that ends after limit, or when no answer has arrived for silence.
func whileAnswering(ctx context.Context, silence, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	if silence >= limit {
		return ctx, cancel
	}
	ctx, expire := context.WithCancelCause(ctx)
	timer := time.AfterFunc(silence, func() { expire(context.DeadlineExceeded) })
	trace := &httptrace.ClientTrace{GotFirstResponseByte: func() { timer.Reset(silence) }}
	return httptrace.WithClientTrace(ctx, trace), func() { timer.Stop(); cancel() }
}

// callNode calls the node and prints the result.
func callNode[T any](c *cli, cmd *cobra.Command, timeout time.Duration, call func(context.Context, *api.Client) (T, error), table func(*page, T)) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, timeout)
	defer cancel()
	v, err := call(ctx, client)
	if err != nil {
		return c.explainNoQuorum(cmd.Context(), client, err)
	}
	if err := c.print(v, func(p *page) { table(p, v) }); err != nil {
		return err
	}
	if client.NoQuorum() {
		c.warnf("fairlead: no quorum: this is the node's last known state")
		return &statusError{exitUnreachable}
	}
	return nil
}

// followUpTimeout is the timeout for a follow-up request that explains a failure.
const followUpTimeout = 3 * time.Second

// explainNoQuorum adds the missing nodes to a no-quorum error.
func (c *cli) explainNoQuorum(ctx context.Context, client *api.Client, err error) error {
	var p *api.Problem
	if !errors.As(err, &p) || p.Type != api.TypeNoQuorum {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	st, statusErr := client.Status(ctx)
	if statusErr != nil || st.Cluster.QuorumText == "" || strings.Contains(p.Detail, st.Cluster.QuorumText) {
		return err
	}
	return fmt.Errorf("%w: %s", err, st.Cluster.QuorumText)
}

// must panics on an error that can only be a bug in this package.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
