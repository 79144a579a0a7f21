package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func newApplicationCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "application",
		Short: "List, compare, draw, roll back and remove applications",
		Long: `List, compare, draw, roll back and remove applications. You can omit NAME if there is only one
application, except before a version number and in 'application remove'.`,
		Example: "  fairlead application rollback billing",
	}
	groupOnly(cmd)
	scope := &applicationScope{}
	cmd.AddCommand(applicationList(c), scope.wrap(deploymentShow(c, scope)), scope.wrap(applicationHistory(c, scope)), scope.wrap(deploymentGraph(c, scope)),
		scope.wrap(deploymentDiff(c, scope)), scope.wrap(deploymentRollback(c, scope)), applicationRemove(c))
	return cmd
}

// applicationScope limits a deployment command to the application that the user has named, if any.
type applicationScope struct{ name string }

// wrap gives a command an optional first argument, the application's name.
func (s *applicationScope) wrap(cmd *cobra.Command) *cobra.Command {
	verb, check, run := cmd.Name(), cmd.Args, cmd.RunE
	cmd.Use = strings.Replace(cmd.Use, verb, verb+" [NAME]", 1)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		// Only diff takes files, which name their own application.
		omitted := len(args) == 0 || verb == "diff" && strings.ContainsAny(args[0], `./\`)
		if omitted {
			return check(cmd, args)
		}
		if s.name = args[0]; !config.ValidName(s.name) {
			return fmt.Errorf("invalid application name %q; see `fairlead application list`", s.name)
		}
		if verb == "diff" && len(args) == 1 {
			return fmt.Errorf("specify versions or files after the application's name; for a directory, write ./%s", s.name)
		}
		return check(cmd, args[1:])
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if s.name != "" {
			args = args[1:]
		}
		return run(cmd, args)
	}
	return cmd
}

// deployedApplications returns the names of the applications that the user can see.
func deployedApplications(ctx context.Context, n *api.Client) (names []string, err error) {
	all, err := n.Applications(ctx)
	for _, a := range all {
		names = append(names, a.Name)
	}
	return names, err
}

// impliedApplication returns the application that a command without a name reads: the only one, or
// else default. It returns "" for default. ok is false if there are several, and default is not among them.
func (c *cli) impliedApplication(names []string) (name string, ok bool) {
	switch hasDefault := slices.Contains(names, appname.Default); {
	case len(names) == 1 && !hasDefault:
		return names[0], true
	case len(names) > 1 && hasDefault:
		c.warnf("note: showing application default; for the others, see `fairlead application list`")
	case len(names) > 1:
		return "", false
	}
	return "", true
}

func severalApplications(names []string, command string) error {
	return api.NotFound("there are several applications (%s); name one: `fairlead application %s`", strings.Join(names, ", "), command)
}

// rollbackVersion returns the version to restore. Without a name that is 0, for which the node selects
// default, or else the only application.
func (s *applicationScope) rollbackVersion(ctx context.Context, n *api.Client, version uint64) (uint64, error) {
	if s.name != "" {
		return s.version(ctx, n, version, 1)
	}
	names, err := deployedApplications(ctx, n)
	if len(names) > 1 && !slices.Contains(names, appname.Default) {
		return 0, severalApplications(names, "rollback NAME [VERSION]")
	}
	return 0, err
}

// version checks that a version belongs to the application. For version 0, it counts back from the
// newest by back.
func (s *applicationScope) version(ctx context.Context, n *api.Client, version uint64, back int) (uint64, error) {
	if s.name == "" {
		return version, nil
	}
	history, err := n.ApplicationHistory(ctx, s.name)
	switch {
	case err != nil:
		return 0, err
	case version == 0 && back < len(history):
		return history[back].Version, nil
	case version == 0:
		return 0, api.NotFound("application %s has no earlier deployment", s.name)
	case !slices.ContainsFunc(history, func(d api.Deployment) bool { return d.Version == version }):
		return 0, api.NotFound("application %s has no deployment %d; see `fairlead application history %[1]s`", s.name, version)
	}
	return version, nil
}

// imply selects the implied application if the user has named none. usage is the advice if that fails.
func (s *applicationScope) imply(ctx context.Context, c *cli, n *api.Client, usage string) error {
	if s.name != "" {
		return nil
	}
	names, err := deployedApplications(ctx, n)
	if err != nil {
		return err
	}
	name, ok := c.impliedApplication(names)
	if !ok {
		return severalApplications(names, usage)
	}
	s.name = name
	return nil
}

func (s *applicationScope) file(ctx context.Context, c *cli, n *api.Client, version uint64) (*api.DeploymentFile, error) {
	if err := s.imply(ctx, c, n, "show NAME"); err != nil {
		return nil, err
	}
	version, err := s.version(ctx, n, version, 0)
	if err != nil {
		return nil, err
	}
	return n.DeploymentFile(ctx, version)
}

func applicationList(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the deployed applications",
		Example: "  fairlead application list -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) ([]api.Application, error) { return n.Applications(ctx) },
				func(p *page, all []api.Application) {
					var rows [][]cell
					for _, a := range all {
						rows = append(rows, []cell{{text: a.Name}, {text: strconv.FormatUint(a.Version, 10)}, {text: strconv.Itoa(a.Locations)},
							{text: strconv.Itoa(a.Ports)}, {text: a.At.Local().Format(time.DateTime)}, {text: a.By}, {text: a.Commit}})
					}
					p.section("APPLICATIONS", []string{"NAME", "VERSION", "LOCATIONS", "PORTS", "DEPLOYED", "BY", "COMMIT"}, rows)
				})
		},
	}
}

func applicationHistory(c *cli, scope *applicationScope) *cobra.Command {
	return &cobra.Command{
		Use:     "history",
		Short:   "List an application's deployments, newest first",
		Example: "  fairlead application history billing",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) ([]api.Deployment, error) {
				if err := scope.imply(ctx, c, n, "history NAME"); err != nil {
					return nil, err
				}
				if scope.name == "" {
					return n.Deployments(ctx)
				}
				return n.ApplicationHistory(ctx, scope.name)
			}, renderHistory)
		},
	}
}

func applicationRemove(c *cli) *cobra.Command {
	var change deployChange
	var note string
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove an application's hosts, endpoints and routes",
		Long: `Stop and remove an application. On a terminal the command asks first. The history and the delivery
records are kept, so 'application rollback' restores it without sending anything again.`,
		Example: "  fairlead application remove billing --dry-run",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return change.run(c, cmd, func(ctx context.Context, n *api.Client, dry bool, reviewed *uint64) (*api.DeployReply, error) {
				return n.RemoveApplication(ctx, args[0], api.RemoveApplicationRequest{DryRun: dry, Base: reviewed, Note: note})
			})
		},
	}
	change.flags(cmd)
	cmd.Flags().StringVar(&note, "note", "", "record this `text` in the history")
	return cmd
}
