package main

import (
	"context"
	"sync/atomic"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/fairlead-io/fairlead/internal/queuegateway"
	"github.com/fairlead-io/fairlead/internal/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// applications is the port for applications. Its methods are called by one goroutine.
type applications struct {
	gateway  *queuegateway.Gateway
	settings queuegateway.Settings
	replicas atomic.Int64 // of new queues; read by the gateway's connections
}

func newApplications(q *queues) *applications {
	a, js := &applications{}, q.keeper.js
	a.gateway = queuegateway.New(queuegateway.Config{
		Server: q.ns.Addr().String(), User: q.settings.User, Password: q.settings.Password,
		Version: server.VERSION, MaxPayload: maxPayload, Log: q.log,
		Prepare: func(ctx context.Context, queue string, reader bool) error {
			stream, err := queuestore.Ensure(ctx, js, queue, int(a.replicas.Load()))
			if err != nil || !reader {
				return err
			}
			return queuestore.EnsureAppReader(ctx, stream)
		},
	})
	a.set(q.settings)
	return a
}

// set stores the settings for the next apply.
func (a *applications) set(s queueserver.Settings) {
	a.replicas.Store(int64(s.Replicas))
	a.settings = queuegateway.Settings{Listen: s.ClientListen, Cert: s.Cert, Key: s.Key}
	for _, t := range s.Tokens {
		if rights, err := queuestore.ParseRights(t.Queues); err == nil {
			a.settings.Tokens = append(a.settings.Tokens, queuegateway.Token{Name: t.Name, SHA256: t.SHA256, Rights: rights})
		}
	}
}

// apply brings the port up to date, and returns its address or why it is closed. A port that is in
// use does not stop the server, and is tried again at the next call.
func (a *applications) apply() (address, problem string) {
	address, err := a.gateway.Apply(a.settings)
	if err != nil {
		return "", err.Error()
	}
	return address, ""
}
