// Package client lends the http adapter's client to bundled adapters whose protocols run over HTTP.
package client

import (
	"context"

	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

type (
	// Client sends requests to one URL.
	Client = send.Client
	// Config configures a Client.
	Config = send.ClientConfig
	// Connection holds the authentication, TLS and proxy properties.
	Connection = send.Connection
	// Reply is a server's response.
	Reply = send.Reply
)

// New returns a client for a valid configuration.
func New(ctx context.Context, c Config, env sdk.Env) (*Client, error) {
	return send.NewClient(ctx, c, env)
}
