package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/contract/profiling"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
)

var _ api.Profiler = (*backend)(nil)

// Pprof implements api.Profiler.
func (b *backend) Pprof(ctx context.Context, r api.PprofRequest) ([]byte, error) {
	collect, process := profiling.Collect, "node "+b.node.cfg.File.Node.Name
	if r.Adapter != "" {
		p, err := b.findProfiler(r.Adapter, r.Host)
		if err != nil {
			return nil, err
		}
		collect, process = p.Pprof, "adapter "+r.Adapter
	}
	b.node.log.Info("collecting a profile", "kind", r.Kind, "process", process)
	data, err := collect(ctx, r.Kind, r.Duration())
	switch {
	case errors.Is(err, profiling.ErrBusy), errors.Is(err, profiling.ErrUnsupported):
		return nil, api.Conflict("cannot profile %s: %v", process, err)
	case err != nil:
		return nil, api.Unavailable("cannot profile %s: %s", process, mask.Text(err.Error()))
	}
	return data, nil
}

func (b *backend) findProfiler(adapter, host string) (groups.Profiler, error) {
	node, byHost := b.node.cfg.File.Node.Name, b.node.groups.Profilers(adapter)
	hosts := slices.Sorted(maps.Keys(byHost))
	switch {
	case len(hosts) == 0:
		return nil, api.NotFound("adapter %s is not running on node %s; connect to the node that owns its host", adapter, node)
	case host == "" && len(hosts) == 1:
		host = hosts[0]
	case byHost[host] == nil:
		return nil, api.BadRequest("specify one of the hosts that run adapter %s on node %s: %s", adapter, node, strings.Join(hosts, ", "))
	}
	return byHost[host], nil
}
