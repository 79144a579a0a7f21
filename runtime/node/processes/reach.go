package processes

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// reachTimeout is the timeout for one attempt to connect to a source.
const reachTimeout = 3 * time.Second

// Reach tries to connect to the source of a receive location. On failure it also returns the
// reason.
func (l *Launcher) Reach(ctx context.Context, location string) (bool, string) {
	addresses, queueServer, err := l.addressesOf(ctx, location)
	if err != nil {
		return false, err.Error()
	}
	if queueServer {
		return l.cfg.QueueServer()
	}
	if len(addresses) == 0 {
		return false, "its adapter does not declare an address to connect to"
	}
	var failed []string
	for _, address := range addresses {
		ctx, cancel := context.WithTimeout(ctx, reachTimeout)
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		cancel()
		if err == nil {
			conn.Close()
			return true, ""
		}
		failed = append(failed, mask.Text(err.Error()))
	}
	return false, strings.Join(failed, "; ")
}

// addressesOf returns the network addresses that a receive location connects to. queueServer is
// true if it reads from the node's own queue server instead.
func (l *Launcher) addressesOf(ctx context.Context, name string) (addresses []string, queueServer bool, err error) {
	var location config.ReceiveLocation
	var known bool
	l.cfg.Deployed.View(func(s *pb.State) {
		if d := l.cfg.Deployed.Of(s); d != nil {
			location, known = d.ReceiveLocations[name]
		}
	})
	if !known {
		return nil, false, fmt.Errorf("no receive location %q is deployed", name)
	}
	binary, err := l.binary(name, location.Adapter, "")
	if err != nil {
		return nil, false, err
	}
	if binary.UsesQueueServer(true, location.Endpoint) {
		return nil, true, nil
	}
	resolved, err := l.cfg.Resolver.Resolve(ctx, location.Endpoint)
	if err != nil {
		return nil, false, err
	}
	var properties map[string]any
	if err := json.Unmarshal(resolved, &properties); err != nil {
		return nil, false, fmt.Errorf("endpoint of %s: %w", name, err)
	}
	return binary.Addresses(true, properties), false, nil
}
