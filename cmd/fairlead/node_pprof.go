package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/profiling"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
)

type pprofResult struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
}

func newNodePprofCommand(c *cli) *cobra.Command {
	var request api.PprofRequest
	cmd := &cobra.Command{
		Use:   "pprof KIND FILE",
		Short: "Save a CPU or memory profile of a node or an adapter",
		Long: `Save a profile for 'go tool pprof'. KIND is cpu, heap, allocs or goroutine. The profile comes from
the node that you connect to, or from an adapter on that node. It contains stack traces, but no
message content or secrets. The command requires the admin role.`,
		Example: "  fairlead node pprof cpu node.pprof --seconds 10\n  fairlead node pprof heap ftp.pprof --adapter ftp --host intake",
		Args:    cobra.ExactArgs(2),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return profiling.Kinds, cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveDefault
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			request.Kind = args[0]
			if err := profiling.Validate(request.Kind, request.Duration()); err != nil {
				return &usageError{err}
			}
			if err := checkProfilePath(args[1]); err != nil {
				return err
			}
			return callNode(c, cmd, request.Duration()+changeTimeout,
				func(ctx context.Context, n *api.Client) (*pprofResult, error) {
					data, err := n.Pprof(ctx, request)
					if err != nil {
						return nil, err
					}
					if err := durable.Replace(args[1], data); err != nil {
						return nil, fmt.Errorf("write the profile: %w", err)
					}
					return &pprofResult{args[1], len(data)}, nil
				},
				func(p *page, r *pprofResult) { p.linef(good, "Profile written to %s (%d bytes)", r.File, r.Bytes) })
		},
	}
	cmd.Flags().IntVar(&request.Seconds, "seconds", 0, "length of a CPU profile, at most 120 (default 30)")
	cmd.Flags().StringVar(&request.Adapter, "adapter", "", "profile this adapter instead of the node; the built-in steps run in 'steps'")
	cmd.Flags().StringVar(&request.Host, "host", "", "host of the adapter, if several hosts on the node run it")
	return cmd
}

// checkProfilePath finds a mistyped path before the profile, which can take minutes, is collected.
func checkProfilePath(path string) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("write the profile: %s exists and is not a regular file", path)
	}
	if _, err := os.Stat(filepath.Dir(path)); err != nil {
		return fmt.Errorf("write the profile: %w", err)
	}
	return nil
}
