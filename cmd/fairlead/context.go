package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// savedContexts is the content of the user's contexts file. It holds paths, never secrets.
type savedContexts struct {
	Current  string                `json:"current" yaml:"current,omitempty"`
	Contexts map[string]connection `json:"contexts" yaml:"contexts"`
}

func newContextCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "context",
		Short: "Save connection settings and switch between clusters",
		Long: `A context stores a node's address and the paths of the credentials for it, so that you do not
have to repeat them. Contexts are saved in fairlead/contexts.yaml in your configuration directory
(~/.config on Linux). --address, --config and $FAIRLEAD_ADDRESS override the current context.`,
		Example: `  fairlead context create prod --address https://edi1:7948 --ca ca.pem --token-file prod.token
  fairlead context use prod`,
	}
	groupOnly(cmd)
	cmd.AddCommand(
		&cobra.Command{
			Use:   "create NAME",
			Short: "Save the given connection flags as a context",
			Long: `Save --address (or the socket of --config), --ca, --token-file, --cert and --key under a name.
An existing context with that name is replaced. Only the paths of the files are saved.`,
			Example: "  fairlead context create prod --address https://edi1:7948 --ca ca.pem --token-file prod.token\n  fairlead context create local -c node.yaml",
			Args:    cobra.ExactArgs(1),
			RunE:    func(_ *cobra.Command, args []string) error { return c.createContext(args[0]) },
		},
		&cobra.Command{
			Use:     "list",
			Short:   "List the saved contexts",
			Example: "  fairlead context list",
			Args:    cobra.NoArgs,
			RunE: func(*cobra.Command, []string) error {
				saved, err := c.loadContexts()
				if err != nil {
					return err
				}
				return c.print(saved, saved.table)
			},
		},
		&cobra.Command{
			Use:               "use NAME",
			Short:             "Set the current context",
			Example:           "  fairlead context use prod",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.completeContexts,
			RunE: func(_ *cobra.Command, args []string) error {
				for _, name := range []string{addressEnv, contextEnv} {
					if c.env.getenv(name) != "" {
						c.warnf("warning: $%s is set and overrides the current context", name)
					}
				}
				return c.editContexts("Using context "+args[0], func(s *savedContexts) error {
					s.Current = args[0]
					return s.check(args[0])
				})
			},
		},
		&cobra.Command{
			Use:     "unset",
			Short:   "Clear the current context and connect to the local node again",
			Example: "  fairlead context unset",
			Args:    cobra.NoArgs,
			RunE: func(*cobra.Command, []string) error {
				return c.editContexts("Cleared the current context", func(s *savedContexts) error {
					s.Current = ""
					return nil
				})
			},
		},
		&cobra.Command{
			Use:               "delete NAME",
			Short:             "Delete a saved context",
			Example:           "  fairlead context delete prod",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.completeContexts,
			RunE: func(_ *cobra.Command, args []string) error {
				return c.editContexts("Deleted context "+args[0], func(s *savedContexts) error {
					if err := s.check(args[0]); err != nil {
						return err
					}
					delete(s.Contexts, args[0])
					if s.Current == args[0] {
						s.Current = ""
					}
					return nil
				})
			},
		},
	)
	return cmd
}

func (c *cli) createContext(name string) error {
	switch {
	case !config.ValidName(name):
		return &usageError{fmt.Errorf("invalid context name %q: use lowercase letters, digits and dashes", name)}
	case c.flags.token != "":
		return &usageError{errors.New("a context does not store tokens: save the token in a file and use --token-file")}
	case c.flags.Address == "" && c.flags.nodeFile == "":
		return &usageError{errors.New("a context needs --address or --config")}
	}
	to, err := c.selectConnection()
	if err != nil {
		return err
	}
	client, err := c.dial() // checks the address and the files
	if err != nil {
		return err
	}
	client.Close()
	if to, err = to.absolute(client.Address()); err != nil {
		return err
	}
	return c.editContexts(fmt.Sprintf("Saved context %s. To switch to it, run `fairlead context use %[1]s`.", name), func(s *savedContexts) error {
		s.Contexts[name] = to
		return nil
	})
}

// absolute returns the connection with absolute paths, so that it works from any directory.
// address is the canonical form of to.Address.
func (to connection) absolute(address string) (_ connection, err error) {
	socket, isSocket := strings.CutPrefix(address, "unix:")
	for _, path := range []*string{&socket, &to.CA, &to.TokenFile, &to.Cert, &to.Key} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return to, err
		}
	}
	if to.Address = address; isSocket {
		to.Address = "unix:" + socket
	}
	return to, nil
}

// activeContext returns the context selected by --context, the environment or `context use`. It
// returns the zero value if there is none.
func (c *cli) activeContext() (connection, error) {
	saved, err := c.loadContexts()
	if err != nil {
		return connection{}, err
	}
	name := cmp.Or(c.flags.contextName, c.env.getenv(contextEnv), saved.Current)
	if name == "" {
		return connection{}, nil
	}
	return saved.Contexts[name], saved.check(name)
}

func (c *cli) contextsFile() string {
	return filepath.Join(c.env.configDir, "fairlead", "contexts.yaml")
}

func (c *cli) loadContexts() (*savedContexts, error) {
	saved := &savedContexts{}
	if c.env.configDir != "" {
		data, err := os.ReadFile(c.contextsFile())
		// Under sudo, $HOME may belong to another user.
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.ENOTDIR) {
			return nil, err
		}
		if err := yaml.Unmarshal(data, saved); err != nil {
			return nil, fmt.Errorf("%s: %w", c.contextsFile(), err)
		}
	}
	if saved.Contexts == nil {
		saved.Contexts = map[string]connection{}
	}
	return saved, nil
}

// editContexts applies edit to the contexts file and prints result.
func (c *cli) editContexts(result string, edit func(*savedContexts) error) error {
	if c.env.configDir == "" {
		return errors.New("cannot find your configuration directory: set $HOME")
	}
	if _, err := os.ReadFile(c.contextsFile()); errors.Is(err, fs.ErrPermission) {
		return err // do not replace contexts that loadContexts cannot see
	}
	saved, err := c.loadContexts()
	if err != nil {
		return err
	}
	if err := edit(saved); err != nil {
		return err
	}
	data, err := yaml.Marshal(saved)
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(filepath.Dir(c.contextsFile()), 0o700); err != nil {
		return err
	}
	if err := durable.Replace(c.contextsFile(), data); err != nil {
		return fmt.Errorf("save the contexts: %w", err)
	}
	return c.print(saved, func(p *page) { p.linef(good, "%s", result) })
}

func (s *savedContexts) check(name string) error {
	if _, ok := s.Contexts[name]; !ok {
		return api.NotFound("no context %q; see `fairlead context list`", name)
	}
	return nil
}

func (s *savedContexts) table(p *page) {
	var rows [][]cell
	for _, name := range slices.Sorted(maps.Keys(s.Contexts)) {
		to := s.Contexts[name]
		rows = append(rows, []cell{{name, bold}, {yesNo(name == s.Current), bold}, {text: to.Address}, {text: cmp.Or(to.TokenFile, to.Cert)}})
	}
	p.table([]string{"NAME", "CURRENT", "ADDRESS", "CREDENTIALS"}, rows)
}

func (c *cli) completeContexts(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	saved, err := c.loadContexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return slices.Sorted(maps.Keys(saved.Contexts)), cobra.ShellCompDirectiveNoFileComp
}
