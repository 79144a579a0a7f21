package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func newClusterRotateCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate-keys",
		Short: "Replace the cluster's CA, node certificates and gossip key",
		Long: `Replace the built-in certificate authority, the node certificates and the gossip key while the nodes
keep running. Do this after removing a node whose disk someone else could read, or before the CA
expires. All nodes must be running. If the rotation fails partway, it is safe to run it again.

Queue applications and HTTPS clients that verify the nodes cannot open new connections until you
give them the new CA from 'fairlead cluster ca'. It exists only after the rotation, so plan both
together, and run the command on a node's socket.`,
		Example: "  fairlead cluster rotate-keys",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, changeTimeout, rotateKeys, renderRotation)
		},
	}
}

// rotation is the output of `cluster rotate-keys`.
type rotation struct {
	secretDone

	// QueueClients and APIClients are the names of the valid tokens, whose users may need the new CA.
	QueueClients []string `json:"queue_clients,omitempty"`
	APIClients   []string `json:"api_clients,omitempty"`
}

func rotateKeys(ctx context.Context, n *api.Client) (rotation, error) {
	r := rotation{secretDone: secretDone{Done: "all nodes have new certificates and a new gossip key"}}
	tokens, err := n.Tokens(ctx) // first, because this client may be locked out afterward
	if err != nil {
		return r, err
	}
	r.QueueClients, r.APIClients = api.CAClients(tokens)
	return r, n.RotateCredentials(ctx)
}

func renderRotation(p *page, r rotation) {
	p.linef(good, "%s", r.Done)
	p.linef(warn, "Clients that verify the nodes cannot open new connections until they have the new CA.")
	if len(r.QueueClients) > 0 {
		p.linef(plain, "Queue applications:  %s", strings.Join(r.QueueClients, ", "))
	}
	if len(r.APIClients) > 0 {
		p.linef(plain, "API clients, if they use HTTPS without listen.http_cert:  %s", strings.Join(r.APIClients, ", "))
	}
	p.linef(plain, "Export it on a node:  fairlead cluster ca -c NODE_FILE > ca.pem")
}
