package access

import (
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// configurations saves decoding all applications for every request.
type configurations struct {
	mu      sync.Mutex
	from    *api.Configuration
	decoded *config.Deployment
}

func (c *configurations) decode(from *api.Configuration) (*config.Deployment, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.from != from {
		d, err := config.DecodeDeployment(from.Deployment)
		if err != nil {
			return nil, err
		}
		c.from, c.decoded = from, d
	}
	return c.decoded, nil
}

// Configuration implements api.ConfigurationReader.
func (f *Filter) Configuration(ctx context.Context) (*api.Configuration, error) {
	all, err := f.source.Configuration(ctx)
	own := visible(ctx)
	if err != nil || own.All {
		return all, err
	}
	d, err := f.configurations.decode(all)
	if err != nil {
		return nil, err
	}
	out := &api.Configuration{Version: all.Version, Queues: []api.QueueUse{}}
	for _, q := range all.Queues {
		if q.Ports, q.Locations = only(q.Ports, own.Owns), only(q.Locations, own.Owns); len(q.Ports)+len(q.Locations) > 0 {
			out.Queues = append(out.Queues, q)
		}
	}
	shown := config.Deployment{
		Hosts: owned(d.Hosts, own), ReceiveLocations: owned(d.ReceiveLocations, own), SendPorts: owned(d.SendPorts, own),
		Tables: owned(d.Tables, own),
		Routes: only(d.Routes, func(r config.Route) bool { return own.Has(r.Application()) }),
	}
	out.Deployment, err = shown.Encode()
	return out, err
}
