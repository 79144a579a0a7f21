package groups

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// announceTimeout limits resolving and queuing one list of listeners.
const announceTimeout = 5 * time.Second

// listenPathsOf returns the deployment's listeners by handler, whether or not they are enabled.
func listenPathsOf(d *config.Deployment, binaries *adapters.Binaries) (paths map[handlerID][]processes.ListenPath, usesTLS map[string]bool) {
	usesTLS = map[string]bool{}
	paths = map[handlerID][]processes.ListenPath{}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		binary, _ := binaries.Lookup(l.Adapter) // a missing adapter declares no roles
		roles := binary.Receive.Roles()
		if listen, ok := l.Endpoint[roles.ListenAddress()].(string); ok && mayListen(binaries, l.Adapter) {
			id := handlerID{l.Host, l.Adapter}
			path, _ := l.Endpoint[roles.ListenPath()].(string)
			usesTLS[name] = l.Endpoint[roles.ListenTLS()] != nil
			paths[id] = append(paths[id], processes.ListenPath{Location: name, Listen: listen, Path: path})
		}
	}
	return paths, usesTLS
}

// announceListeners must precede the opening of locations, or a new wildcard location could get the
// requests of a more specific one that opens after it.
func (g *group) announceListeners(next *plan) {
	for id, h := range g.handlers {
		h.listeners.update(g.ctx, next.listenPaths[id])
	}
}

// listenerFeed sends the list of deployed listeners to each process of one handler.
type listenerFeed struct {
	resolve func(context.Context, []processes.ListenPath) *adapterpb.Listeners

	// mu is held while a list is queued, which keeps the lists in order.
	mu           sync.Mutex
	wanted, sent []processes.ListenPath
	process      host.Process // the latest one, or nil
}

// launch starts a process with the current list.
func (f *listenerFeed) launch(ctx context.Context, start func(*adapterpb.Listeners) (host.Process, error)) (host.Process, error) {
	f.mu.Lock()
	initial := f.wanted
	f.mu.Unlock()
	var listeners *adapterpb.Listeners
	if len(initial) > 0 {
		listeners = f.resolve(ctx, initial)
	}
	p, err := start(listeners)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.process, f.sent = p, initial
	f.sendLocked(ctx) // the deployment may have changed during the start
	return p, nil
}

func (f *listenerFeed) update(ctx context.Context, paths []processes.ListenPath) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.wanted = paths
	f.sendLocked(ctx)
}

func (f *listenerFeed) sendLocked(ctx context.Context) {
	if f.process == nil || slices.Equal(f.wanted, f.sent) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	m := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Listeners{Listeners: f.resolve(ctx, f.wanted)}}
	if f.process.Send(ctx, m) == nil { // otherwise the next plan or the next process retries
		f.sent = f.wanted
	}
}
