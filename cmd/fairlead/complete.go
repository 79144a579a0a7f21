package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// completeTimeout limits how long tab completion waits for the node.
const completeTimeout = time.Second

// nameLister fetches completion candidates from a node.
type nameLister func(context.Context, *api.Client) ([]string, error)

// complete returns a completion function with one list of names per argument. If the node is
// unreachable, it offers nothing and reports no error, which would appear in the middle of the
// command line.
func (c *cli) complete(arguments ...nameLister) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) >= len(arguments) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return c.completeWith(cmd, arguments[len(args)])
	}
}

// completeFlag returns a completion function for a flag's value.
func (c *cli) completeFlag(n nameLister) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return c.completeWith(cmd, n)
	}
}

func (c *cli) completeWith(cmd *cobra.Command, n nameLister) ([]cobra.Completion, cobra.ShellCompDirective) {
	client, err := c.dial()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer client.Close()
	ctx := cmd.Context()
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, cancel := context.WithTimeout(ctx, completeTimeout)
	defer cancel()
	list, err := n(ctx, client)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}

func nodeNames(ctx context.Context, client *api.Client) ([]string, error) {
	nodes, err := client.Nodes(ctx)
	list := make([]string, 0, len(nodes))
	for _, n := range nodes {
		list = append(list, n.Name)
	}
	return list, err
}

func hostNames(ctx context.Context, client *api.Client) ([]string, error) {
	hosts, err := client.Hosts(ctx)
	list := make([]string, 0, len(hosts))
	for _, h := range hosts {
		list = append(list, h.Name)
	}
	return list, err
}

func groupNames(ctx context.Context, client *api.Client) ([]string, error) {
	hosts, err := client.Hosts(ctx)
	var list []string
	seen := map[string]bool{}
	for _, h := range hosts {
		if h.Clustered && !seen[h.Group] {
			seen[h.Group] = true
			list = append(list, h.Group)
		}
	}
	return list, err
}

func locationNames(ctx context.Context, client *api.Client) ([]string, error) {
	locations, err := client.Locations(ctx)
	list := make([]string, 0, len(locations))
	for _, l := range locations {
		list = append(list, l.Name)
	}
	return list, err
}

func portNames(ctx context.Context, client *api.Client) ([]string, error) {
	ports, err := client.Ports(ctx)
	list := make([]string, 0, len(ports))
	for _, p := range ports {
		list = append(list, p.Name)
	}
	return list, err
}
