package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// newClusterTokenCommand also creates a token without its subcommand.
const joinAddressAdvice = "use the address that `fairlead cluster token create` prints"

func newClusterTokenCommand(c *cli) *cobra.Command {
	cmd := renamed(newClusterTokenCreateCommand(c), "token")
	cmd.Short = "Create join tokens for new nodes"
	cmd.Long = ""
	cmd.AddCommand(newClusterTokenCreateCommand(c))
	return cmd
}

func newClusterTokenCreateCommand(c *cli) *cobra.Command {
	var validFor time.Duration
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create a single-use join token for a new node",
		Long: `Create a token that lets one node join, and print the command to run on the new machine. The token
identifies the cluster's certificate authority, so the new node sends it only to this cluster.`,
		Example: "  fairlead cluster token create --valid-for 10m",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if validFor < time.Second || validFor > api.MaxJoinToken {
				return &usageError{fmt.Errorf("invalid --valid-for %s: must be between 1s and %s", validFor, api.MaxJoinToken)}
			}
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.JoinToken, error) {
					return n.MakeJoinToken(ctx, validFor)
				},
				func(p *page, t *api.JoinToken) { p.linef(plain, "fairlead cluster join %s %s", t.Address, t.Token) })
		},
	}
	cmd.Flags().DurationVar(&validFor, "valid-for", time.Hour, "time until the token expires")
	return cmd
}

func newClusterJoinCommand(c *cli) *cobra.Command {
	p := newNodeSetup()
	var witness bool
	cmd := &cobra.Command{
		Use:   "join ADDRESS TOKEN",
		Short: "Set up this machine as a node of an existing cluster",
		Long: `Set up this machine as a node, using a token from 'fairlead cluster token create'. The command writes a
node file, and stores a node certificate and the gossip encryption key in the data directory.
Then start the node. It replicates the ledger, receives the key for the cluster's secrets, and
becomes a voter after it has been stable for a few seconds.

ADDRESS is the listen.cluster address of any running node. To keep the token out of the process
list, use "-" as TOKEN and pass it on standard input.

If the node already belongs to this cluster, the command succeeds without using the token, and
reports that nothing changed. If its certificate has expired, stop the node first. The command then
renews the certificate, and keeps the node file and all data.`,
		Example: "  fairlead cluster join 10.0.0.11:7947 fairlead_join_...",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.Contains(args[0], "://") {
				return &usageError{errors.New("ADDRESS must be HOST:PORT, not a URL; " + joinAddressAdvice)}
			}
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
			ctx, cancel := c.withTimeout(cmd, changeTimeout)
			defer cancel()
			if file := p.existingNode(); file != nil {
				if nodecerts.HasExpired(file.TLS, time.Now()) {
					if err := checkFlags(cmd.Flags(), p, file); err != nil {
						return err
					}
					return c.renewCertificate(ctx, p, file, args[0], token)
				}
				if err := checkSameCluster(ctx, file, args[0], token); err != nil {
					return err
				}
				return c.reportUnchanged(cmd.Flags(), p, file)
			}
			if err := p.complete(); err != nil {
				return &usageError{err}
			}
			made, err := p.join(ctx, args[0], token, witness)
			if err != nil {
				return err
			}
			return c.print(made, made.table)
		},
	}
	p.flags(cmd)
	cmd.Flags().BoolVar(&witness, "witness", false, "join as a witness, which votes but runs no hosts")
	return cmd
}

func (p *nodeSetup) join(ctx context.Context, address string, token authority.Token, witness bool) (*setupResult, error) {
	admitted, key, err := p.requestAdmission(ctx, address, token)
	if err != nil {
		return nil, err
	}
	values := nodeFileValues{Cluster: admitted.Cluster, Profile: admitted.Profile, Join: admitted.Join, Witness: witness}
	values.Unconfined = !admitted.ConfineCommands
	return p.writeOnce(ctx, values, admitted.Credentials(key))
}

// requestAdmission uses the token, and sets the host if it was left open. It also returns the certificate's key.
func (p *nodeSetup) requestAdmission(ctx context.Context, address string, token authority.Token) (*authority.Admission, []byte, error) {
	applicant := authority.Applicant{Node: p.node, Host: p.host, Protocol: transport.JoinProtocol}
	admitted, host, key, err := applicant.Join(ctx, address, token)
	switch {
	case errors.Is(err, authority.ErrForeign):
		return nil, nil, fmt.Errorf("%w: check the address against the output of `fairlead cluster token create`", err)
	case errors.As(err, new(tls.RecordHeaderError)):
		return nil, nil, fmt.Errorf("%s is not a node's cluster port; %s", address, joinAddressAdvice)
	case errors.Is(err, io.EOF): // as at the gossip port
		return nil, nil, fmt.Errorf("%s closed the connection; %s", address, joinAddressAdvice)
	case err != nil && strings.Contains(err.Error(), "no application protocol"):
		return nil, nil, fmt.Errorf("the node at %s does not accept join tokens: its cluster was not created with `fairlead cluster init`", address)
	case err != nil:
		return nil, nil, fmt.Errorf("cannot join the cluster: %w", err)
	}
	p.host = host
	return admitted, key, nil
}
