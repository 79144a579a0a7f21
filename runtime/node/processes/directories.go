package processes

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
)

// Directories returns the local directories of the deployed endpoints that this node may run. A template
// ends before its first placeholder.
func (l *Launcher) Directories(ctx context.Context) map[reach.Endpoint]string {
	v := l.cfg.Deployed.Newest()
	if v == nil {
		return nil
	}
	resolver := config.Resolver{Secret: l.cfg.Resolver.Secret} // runs no ${command:}
	directories := map[reach.Endpoint]string{}
	add := func(e reach.Endpoint, host, adapter string, properties map[string]any) {
		owners := v.Deployment.Hosts[host].PossibleOwners
		binary, err := l.binary(e.Name, adapter, "")
		if err != nil || len(owners) > 0 && !slices.Contains(owners, l.cfg.Node) {
			return
		}
		dir, err := resolver.Text(ctx, binary.Directory(e.Receive, properties))
		if fixed, _, varies := strings.Cut(dir, "{{"); varies {
			dir = path.Dir(fixed)
		}
		if err == nil && path.IsAbs(dir) {
			directories[e] = dir
		}
	}
	for name, location := range v.Deployment.ReceiveLocations {
		add(reach.Endpoint{Name: name, Receive: true}, location.Host, location.Adapter, location.Endpoint)
	}
	for name, port := range v.Deployment.SendPorts {
		add(reach.Endpoint{Name: name}, port.Host, port.Adapter, port.Endpoint)
	}
	return directories
}
