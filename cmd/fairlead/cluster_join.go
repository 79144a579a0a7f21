package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

func newClusterTokenCommand(c *cli) *cobra.Command {
	var validFor time.Duration
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Make a token that admits one node, and print the command for the node",
		Long: `Make a token that admits one node, once, and print the command to run on the new machine. The
token names the cluster's authority, so the new node tells nobody else the token.`,
		Example: "  fairlead cluster token --valid-for 10m",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if validFor < time.Second || validFor > api.MaxJoinToken {
				return &usageError{fmt.Errorf("valid-for %s: want from 1s to %s", validFor, api.MaxJoinToken)}
			}
			return ask(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.JoinToken, error) {
					return n.MakeJoinToken(ctx, validFor)
				},
				func(p *page, t *api.JoinToken) { p.say(plain, "fairlead cluster join %s %s", t.Address, t.Token) })
		},
	}
	cmd.Flags().DurationVar(&validFor, "valid-for", time.Hour, "time until the token expires")
	return cmd
}

func newClusterJoinCommand(c *cli) *cobra.Command {
	p := newNodePlace()
	var witness bool
	cmd := &cobra.Command{
		Use:   "join ADDRESS TOKEN",
		Short: "Make this machine a node of a cluster, with a token from 'fairlead cluster token'",
		Long: `Make this machine a node of a cluster: a node file, and in the data directory a certificate of
its own and the key that encrypts gossip. Then start the node: it becomes a full replica
at once, gets the key of the cluster's secrets, and votes when it has been steady for some seconds.

ADDRESS is the listen.cluster of any node that runs. TOKEN may be "-": it is read from
standard input then, and stands in no list of processes.`,
		Example: "  fairlead cluster join 10.0.0.11:7947 fairlead_join_...",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[1] == "-" {
				_, text, err := c.readInput("-", authority.MaxJoin)
				if err != nil {
					return err
				}
				args[1] = string(text)
			}
			token, err := authority.ParseToken(args[1])
			if err != nil {
				return &usageError{err}
			}
			if err := p.complete(); err != nil {
				return &usageError{err}
			}
			ctx, cancel := c.bounded(cmd, changeTimeout)
			defer cancel()
			made, err := p.join(ctx, args[0], token, witness)
			if err != nil {
				return err
			}
			return c.print(made, made.table)
		},
	}
	p.flags(cmd)
	cmd.Flags().BoolVar(&witness, "witness", false, "the node only votes, and owns no hosts")
	return cmd
}

func (p *nodePlace) join(ctx context.Context, address string, token authority.Token, witness bool) (*madeNode, error) {
	applicant := authority.Applicant{Node: p.node, Host: p.host, Protocol: transport.JoinProtocol}
	admitted, host, key, err := applicant.Join(ctx, address, token)
	switch {
	case errors.Is(err, authority.ErrForeign):
		return nil, fmt.Errorf("%w: compare the address with what `fairlead cluster token` has printed", err)
	case err != nil && strings.Contains(err.Error(), "no application protocol"):
		return nil, fmt.Errorf("the node at %s admits none: its cluster was not made by `fairlead cluster init`", address)
	case err != nil:
		return nil, fmt.Errorf("the node is not admitted: %w", err)
	}
	p.host = host
	values := nodeFileValues{Cluster: admitted.Cluster, Profile: admitted.Profile, Join: admitted.Join, Witness: witness}
	values.Unconfined = !admitted.ConfineCommands
	return p.write(values, authority.Credentials{
		CA: []byte(admitted.CA), Node: append([]byte(admitted.Certificate), key...), GossipKey: []byte(admitted.GossipKey + "\n"),
	})
}

func newClusterRotateCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate-keys",
		Short: "Give all nodes a new authority, new certificates and a new gossip key",
		Long: `Give all nodes a new authority, new certificates and a new key for their gossip, while everything
runs. Do so after a node was removed whose disk others may read. All nodes have to be
there. If it fails half-way nothing is lost: repeat it.`,
		Example: "  fairlead cluster rotate-keys",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.orderSecret(cmd, "", "all nodes have new certificates and a new gossip key", func(ctx context.Context, n *api.Client) error { return n.RotateCredentials(ctx) })
		},
	}
}
