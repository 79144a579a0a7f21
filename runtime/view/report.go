package view

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Report is a node's report on itself, which the other nodes request.
type Report struct {
	LeaseMS int64
	// Unfit is why the node may own nothing although it is well connected.
	Unfit string
	// Burden is why the node is overloaded; empty if it is not.
	Burden    string `json:",omitempty"`
	Hosts     map[string]HostReport
	Locations map[string]api.LocationStatus
	Ports     map[string]api.PortStatus
	// Mute is why the node could not tell people what needs attention.
	Mute string `json:",omitempty"`
	// Expires is when the node's certificate ends; Late: the certificate was not renewed in
	// time.
	Expires *time.Time `json:",omitempty"`
	Late    bool       `json:",omitempty"`
	// Credentials are compared while they are rotated.
	Credentials Credentials
	// Kept counts, by record, the kept items that the ledger does not know.
	Kept map[string]int `json:",omitempty"`
	// Stuck are the adapter processes that exist although they were killed.
	Stuck []api.StuckProcess `json:",omitempty"`
	// Queues is how the node's queue server fares; nil without one.
	Queues *api.QueueServer `json:",omitempty"`
	// DataDir describes the node's data directory.
	DataDir *api.DataDir `json:",omitempty"`
	// Obstacles are the reasons why the node could not run a group that it took over.
	Obstacles []readiness.Obstacle `json:",omitempty"`
	// Clones are the duplicate node names that the node has seen.
	Clones []api.Clone `json:",omitempty"`
	// DeployFileError is why the node's deploy file is not applied.
	DeployFileError string `json:",omitempty"`
}

// Credentials are hashes of a node's credentials.
type Credentials struct{ Trusted, Gossip, Issuer string }

// HostReport is how a host fares on the node.
type HostReport struct {
	Epoch    uint64
	Draining bool
	Handlers []api.HandlerStatus
}

// askTimeout bounds a request for another node's report.
const askTimeout = time.Second

// Reports asks all live nodes for their reports, at the same time. Those that
// do not answer are missing from the result.
func (v *View) Reports(ctx context.Context) map[string]Report {
	all := map[string]Report{v.cfg.Node: v.cfg.Report()}
	var mu sync.Mutex
	v.askOthers(func(node string) {
		if r, ok := v.ask(ctx, node); ok {
			mu.Lock()
			defer mu.Unlock()
			all[node] = r
		}
	})
	return all
}

// askOthers calls ask for all other live nodes at the same time, and returns when all calls have.
func (v *View) askOthers(ask func(node string)) {
	var asked sync.WaitGroup
	for _, m := range v.cfg.Members() {
		if m.Name != v.cfg.Node && m.State == membership.Alive {
			asked.Go(func() { ask(m.Name) })
		}
	}
	asked.Wait()
}

func (v *View) ask(ctx context.Context, name string) (r Report, ok bool) {
	client, err := v.cfg.Peer(name)
	if err != nil {
		return r, false
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, err := client.Status(ctx, &peerpb.StatusRequest{})
	if err != nil {
		return r, false
	}
	err = json.Unmarshal(reply.GetJson(), &r)
	return r, err == nil
}

// AddExchange adds how the locations and ports of one exchange fare on the node. listing is
// since when locations wait for an answer of their source.
func (r *Report) AddExchange(node string, locations []api.LocationStatus, ports []exchange.PortState, listing map[string]time.Time) {
	for _, l := range locations {
		l.Node, l.ListingSince = node, api.Time(listing[l.Name])
		r.Locations[l.Name] = l
	}
	for _, p := range ports {
		r.Ports[p.Name] = addPort(r.Ports[p.Name], api.PortStatus{
			Sent: p.Sent, Resent: p.PossibleDuplicates, Retrying: p.Retrying, LastError: p.LastError,
			Down: p.Down, DownSince: api.Time(p.DownSince), RetryAt: api.Time(p.RetryAt),
		})
	}
}
