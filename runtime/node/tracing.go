package node

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
)

// openTracing starts the export of spans if the node file configures it.
func (n *Node) openTracing(ctx context.Context) (err error) {
	section := n.cfg.File.Tracing
	if section.URL == "" {
		return nil
	}
	cfg := tracing.Config{
		URL: section.URL, Headers: map[string]string{}, CAFile: section.CAFile, SampleRatio: 1,
		Cluster: n.cfg.File.Cluster.Name, Node: n.name, Version: n.cfg.Version, Log: n.log,
	}
	if section.SampleRatio != nil {
		cfg.SampleRatio = *section.SampleRatio
	}
	for name, value := range section.Headers {
		cfg.Headers[name] = value.Reveal()
	}
	if n.tracer, err = tracing.New(ctx, cfg); err != nil {
		return err
	}
	n.onStop(func(ctx context.Context) error { n.tracer.Close(ctx); return nil })
	return nil
}
