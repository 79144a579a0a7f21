package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// profileNames are the valid values of the profile setting.
var profileNames = []string{"local", "lan", "wan", "fast"}

func newClusterSettingsCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "settings",
		Short: "Show the cluster-wide settings and where each value comes from",
		Long: `Show the profile, the settings stored in the cluster, and the node files' values for the same keys.
Passwords and webhook URLs are hidden. Change settings with 'fairlead cluster set'.`,
		Example: "  fairlead cluster settings -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*api.ClusterSettings, error) { return n.ClusterSettings(ctx) }, showSettings)
		},
	}
}

func newClusterSetCommand(c *cli) *cobra.Command {
	var file string
	var change settingsChange
	cmd := &cobra.Command{
		Use:   "set [KEY=VALUE]...",
		Short: "Change settings on every node, without a restart",
		Long: `Store settings in the cluster. They take effect on every node without a restart, including nodes
that join later. The keys are those of the node file: notify.*, sign_in.*, history.*, journal.*, console.*,
masking.*, listen.http_access and queue_server.* except its addresses.
Write lists as a,b and maps as a=b,c=d.

A cluster setting overrides the node files; notify and sign_in override their whole section. The
HTTP API requires authentication if either the cluster or the node file requires it.

The key profile selects the timeouts of leases, ledger and gossip: local for nodes on one machine,
lan for one site, wan for several, fast for quicker failover on dedicated machines. Leases change
immediately; ledger and gossip change when a node restarts.`,
		Example: `  fairlead cluster set queue_server.enabled=true
  fairlead cluster set 'notify.url=${secret:webhook}'
  fairlead cluster set --file settings.yaml
  fairlead cluster set profile=wan`,
		ValidArgsFunction: completeSettings,
		RunE: func(cmd *cobra.Command, args []string) error {
			edit, profile, err := parseAssignments(args)
			if err != nil {
				return &usageError{err}
			}
			if file != "" {
				name, data, err := c.readInput(file, api.MaxSettingsFile)
				if err != nil {
					return err
				}
				edit.FileName, edit.File = name, string(data)
			} else if len(args) == 0 {
				return &usageError{errors.New("nothing to set: specify KEY=VALUE or --file")}
			}
			if profile == "" {
				return change.run(c, cmd, edit)
			}
			if change.dry {
				return &usageError{errors.New("--dry-run cannot preview a change of the profile")}
			}
			return callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (*api.ClusterSettings, error) {
				return n.SetCluster(ctx, api.ClusterChange{Profile: profile})
			}, showSettings)
		},
		PreRunE: func(_ *cobra.Command, args []string) error {
			if slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "profile=") }) && (len(args) > 1 || file != "") {
				return &usageError{errors.New("profile cannot be combined with other settings: set it in a separate command")}
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "YAML file with node file sections that replace the cluster's; - for standard input")
	change.flags(cmd)
	must(cmd.MarkFlagFilename("file", "yaml", "yml"))
	return cmd
}

// parseAssignments never quotes a malformed argument, which may be part of a password.
func parseAssignments(args []string) (edit api.SettingsEdit, profile string, err error) {
	edit.Set = map[string]string{}
	for i, arg := range args {
		key, value, ok := strings.Cut(arg, "=")
		_, repeated := edit.Set[key]
		switch {
		case key == "profile" && value != "":
			profile = value
		case !ok || !settingKey.MatchString(key):
			return edit, "", fmt.Errorf("argument %d: expected profile=%s, or a node file key and its value, such as queue_server.enabled=true",
				i+1, strings.Join(profileNames, ", profile="))
		case repeated:
			return edit, "", fmt.Errorf("%s is specified twice", key)
		default:
			edit.Set[key] = value
		}
	}
	return edit, profile, nil
}

var settingKey = regexp.MustCompile(`^[a-z_]+\.[a-z_-]+(\..+)?$`)

func completeSettings(*cobra.Command, []string, string) (words []string, _ cobra.ShellCompDirective) {
	for _, name := range profileNames {
		words = append(words, "profile="+name)
	}
	for _, key := range config.ClusterKeys() {
		words = append(words, key+"=")
	}
	return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

func newClusterUnsetCommand(c *cli) *cobra.Command {
	var change settingsChange
	cmd := &cobra.Command{
		Use:   "unset KEY...",
		Short: "Remove cluster-wide settings, so that the node files apply again",
		Long: `Remove settings that 'fairlead cluster set' stored. KEY may be a whole section, such as notify.
Each node then uses the value in its node file, or the default.`,
		Example: "  fairlead cluster unset notify.template\n  fairlead cluster unset sign_in",
		Args:    cobra.MinimumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return config.ClusterKeys(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if slices.ContainsFunc(args, func(a string) bool { return strings.Contains(a, "=") }) {
				return &usageError{errors.New("specify only the keys to unset, without values")}
			}
			return change.run(c, cmd, api.SettingsEdit{Unset: args})
		},
	}
	change.flags(cmd)
	return cmd
}

func settingRows(values []api.Setting) (rows [][]cell) {
	for _, v := range values {
		source := v.Source
		if v.Source == api.SourceNodeFile {
			source = "node file of " + strings.Join(v.Nodes, ", ")
		}
		if v.Overridden {
			source += " (overridden)"
		}
		rows = append(rows, []cell{{text: v.Key}, {text: v.Value}, {text: source}})
	}
	return rows
}

func showSettings(p *page, s *api.ClusterSettings) {
	lease, later := time.Duration(s.LeaseMS)*time.Millisecond, time.Duration(s.ProfileLeaseMS)*time.Millisecond
	p.facts([]fact{{"profile", s.Profile}, {"lease", lease.String()}})
	if len(s.Values) > 0 {
		p.section("SETTINGS", []string{"KEY", "VALUE", "SOURCE"}, settingRows(s.Values))
	}
	for _, warning := range s.Warnings {
		p.linef(warn, "%s", warning)
	}
	var restart, others []string
	for _, n := range s.Nodes {
		if n.Restart {
			restart = append(restart, n.Node)
		}
		if n.FileProfile != "" && n.FileProfile != s.Profile {
			others = append(others, n.Node+" ("+n.FileProfile+")")
		}
	}
	if len(restart) > 0 {
		p.linef(warn, "Restart these nodes, one at a time, to apply the new timeouts: %s", strings.Join(restart, ", "))
	}
	if lease != later {
		p.linef(warn, "The lease duration will then be %s", later)
	}
	if len(others) > 0 {
		p.linef(plain, "cluster.profile is ignored in the node files of %s", strings.Join(others, ", "))
	}
}
