package processes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

// reachTimeout is the timeout for one attempt to connect to a server.
const reachTimeout = 3 * time.Second

// ErrNoAddress is the result of a probe for an endpoint without a server.
var ErrNoAddress = errors.New("its adapter does not declare an address to connect to")

// Probe opens and closes a TCP connection to an endpoint's server. It never logs in, and sends the server
// nothing. A location with keep: cluster also needs this node's queue server.
func (l *Launcher) Probe(ctx context.Context, name string, receive bool) error {
	adapter, written, replicated := l.deployedEndpoint(name, receive)
	if adapter == "" {
		return fmt.Errorf("endpoint %q is not deployed", name)
	}
	binary, err := l.binary(name, adapter, "")
	if err != nil {
		return err
	}
	embedded := binary.UsesQueueServer(receive, written)
	if runs, state := l.cfg.QueueServer(); !runs && (embedded || replicated) {
		return errors.New(state)
	}
	if embedded {
		return nil
	}
	resolved, err := l.cfg.Resolver.Resolve(ctx, written)
	if err != nil {
		return err
	}
	var properties map[string]any
	if err := json.Unmarshal(resolved, &properties); err != nil {
		return fmt.Errorf("endpoint of %s: %w", name, err)
	}
	route := routeOf(binary, receive, properties)
	if replicated && len(route.addresses) == 0 { // a listener or a folder has no other server
		return nil
	}
	return route.connect(ctx)
}

// deployedEndpoint returns zero values if there is no such endpoint.
func (l *Launcher) deployedEndpoint(name string, receive bool) (adapter string, properties map[string]any, replicated bool) {
	v := l.cfg.Deployed.Newest()
	if v == nil {
		return "", nil, false
	}
	if receive {
		location := v.Deployment.ReceiveLocations[name]
		return location.Adapter, location.Endpoint, location.Keep == config.KeepCluster
	}
	port := v.Deployment.SendPorts[name]
	return port.Adapter, port.Endpoint, false
}

// probeRoute has the addresses of which a probe must reach one.
type probeRoute struct {
	addresses []string
	via       proxy.Proxy
}

// routeOf returns the route to an endpoint's servers. It ends at the proxy if that needs a login, because
// the account might lock.
func routeOf(b handler.Binary, receive bool, properties map[string]any) probeRoute {
	firstHop := b.Addresses(receive, properties)
	direct := maps.Clone(properties)
	delete(direct, "proxy")
	servers := b.Addresses(receive, direct)

	var via proxy.Proxy
	via.Proxy, _ = properties["proxy"].(string)
	user, _ := properties["proxy_user"].(string)
	proxied := len(servers) > 0 && !slices.Equal(firstHop, servers)
	canTunnel := user == "" && len(via.Problems()) == 0
	if proxied && canTunnel {
		return probeRoute{addresses: servers, via: via}
	}
	return probeRoute{addresses: firstHop}
}

func (r probeRoute) connect(ctx context.Context) error {
	if len(r.addresses) == 0 {
		return ErrNoAddress
	}
	dialer, err := r.via.Dialer(reachTimeout)
	if err != nil {
		return err
	}
	var failed []string
	for _, address := range r.addresses {
		conn, err := dialer.DialUnfenced(ctx, nil, "tcp", address)
		if err == nil {
			conn.Close()
			return nil
		}
		failed = append(failed, mask.Text(err.Error()))
	}
	return errors.New(strings.Join(failed, "; "))
}
