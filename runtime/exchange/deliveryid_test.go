package exchange

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// idRecorder records the delivery IDs of all calls to a world's ports.
type idRecorder struct {
	*world
	// unseeded stores intents without seeds, as releases before delivery IDs did.
	unseeded bool
	oldPort  string // its adapter predates delivery IDs
	ids      map[string][]string
}

const sameAsMessage = "the message ID"

func recordIDs(w *world) *idRecorder {
	return &idRecorder{world: w, ids: map[string][]string{}}
}

func (r *idRecorder) Call(ctx context.Context, t ownership.Tenure, req Request) (Reply, error) {
	id := cmp.Or(ports.WithoutContent(req.Message).GetDeliveryId(), sameAsMessage) // as sent to another node
	r.mu.Lock()
	if !slices.Contains(r.ids[req.Port], id) {
		r.ids[req.Port] = append(r.ids[req.Port], id)
	}
	r.mu.Unlock()
	return r.world.Call(ctx, t, req)
}

func (r *idRecorder) propose(ctx context.Context, c *pb.Command) error {
	for _, change := range c.GetFates().GetChanges() {
		if intent := change.GetIntend(); intent != nil && r.unseeded {
			intent.Seeds = nil
		}
	}
	return r.world.propose(ctx, c)
}

// run is like world.term.
func (r *idRecorder) run(cutAt int, ports map[string]PortPolicy) (cut bool) {
	r.steps, r.cutAt = 0, cutAt
	r.configure = func(cfg *Config) {
		cfg.BatchCaller = singleCaller{r}
		cfg.Propose = r.propose
		cfg.IgnoresDeliveryID = func(port string) bool { return port == r.oldPort }
	}
	e, s := r.owner(ports)
	synctest.Wait()
	s.list()
	time.Sleep(4 * time.Second)
	synctest.Wait()
	s.end()
	e.Close()
	return r.steps >= cutAt
}

// wantIDs checks how many different IDs the ports saw in total, and that the item is finished.
func (r *idRecorder) wantIDs(n int, ports ...string) {
	r.t.Helper()
	var all []string
	for _, port := range ports {
		all = append(all, r.ids[port]...)
	}
	if slices.Sort(all); len(slices.Compact(all)) != n || r.left() != 0 {
		r.t.Errorf("got IDs %v and %d items left (%s), want %d IDs at %v", r.ids, r.left(), r.reason("one"), n, ports)
	}
}

func (r *idRecorder) wantMessageID(port string) {
	r.t.Helper()
	if !slices.Equal(r.ids[port], []string{sameAsMessage}) {
		r.t.Errorf("port %s got %v, want only the message ID", port, r.ids[port])
	}
}

func TestDeliveryIDsSurviveFailover(t *testing.T) {
	ports := map[string]PortPolicy{"a": {}, "b": {}}
	for _, create := range []func(*testing.T, ...string) *world{newWorld, newStagingWorld} {
		for _, parts := range []int{1, 3} {
			for at, cut := 1, true; cut; at++ {
				synctest.Test(t, func(t *testing.T) {
					r := recordIDs(create(t, "one"))
					if parts > 1 {
						r.useSteps(nil, splitting(" "))
					}
					cut = r.run(at, ports)
					r.run(0, ports)
					r.wantIDs(parts, "a")
					r.wantIDs(2*parts, "a", "b")
				})
			}
		}
	}
}

func TestDeliveryIDsAcrossChanges(t *testing.T) {
	type ports = map[string]PortPolicy
	suspendAtB := func(r *idRecorder, p ports) {
		r.fail = func(port string, _ *Message) error {
			if port == "b" {
				return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"}
			}
			return nil
		}
		r.run(0, p)
		r.fail = nil
	}
	resume := func(r *idRecorder, to string, p ports) {
		r.resume(to)
		r.run(0, p)
	}
	catchUp := func(r *idRecorder, p ports) {
		r.kept = true
		r.run(0, ports{"out": {Destination: firstDestination}})
		r.kept = false
		r.run(0, p)
		resume(r, "", p)
	}
	both := ports{"a": {}, "b": {}}
	renamed := PortPolicy{Destination: ledger.Destination{Renamed: []string{"b"}}}
	added := ports{"out": {Destination: firstDestination}, "new": {Destination: ledger.Destination{ID: 3, FirstOf: []string{"new"}}}}
	for name, test := range map[string]func(*idRecorder){
		"backup": func(r *idRecorder) {
			r.location = func(l *Location) { l.Ports = []string{"b"} }
			suspendAtB(r, ports{"a": {}, "b": {Backup: "a"}})
			r.wantMessageID("b")
			r.wantIDs(2, "a", "b")
		},
		"backup with an old adapter": func(r *idRecorder) {
			r.location, r.oldPort = func(l *Location) { l.Ports = []string{"b"} }, "a"
			suspendAtB(r, ports{"a": {}, "b": {Backup: "a"}})
			r.wantMessageID("a")
		},
		"redirect": func(r *idRecorder) {
			suspendAtB(r, ports{"b": {}})
			resume(r, "a", both)
			r.wantIDs(2, "a", "b")
		},
		"redirect without a route": func(r *idRecorder) {
			r.run(0, ports{})
			resume(r, "a", ports{"a": {}})
			r.wantMessageID("a")
		},
		"rename": func(r *idRecorder) {
			suspendAtB(r, both)
			resume(r, "", ports{"a": {}, "c": renamed})
			r.wantIDs(1, "b", "c")
			r.wantIDs(2, "a", "c")
		},
		"rename of the only port": func(r *idRecorder) {
			suspendAtB(r, ports{"b": {}})
			resume(r, "", ports{"c": renamed})
			r.wantMessageID("c")
		},
		"other port removed, at least once": func(r *idRecorder) {
			r.location = func(l *Location) { l.AtLeastOnce = true }
			suspendAtB(r, both)
			resume(r, "", ports{"b": {}})
			r.wantIDs(1, "b")
			r.wantIDs(2, "a", "b")
		},
		"port added": func(r *idRecorder) {
			catchUp(r, added)
			r.wantIDs(2, "out", "new")
		},
		"port added after a split": func(r *idRecorder) {
			r.useSteps(nil, splitting(" "))
			catchUp(r, added)
			r.wantMessageID("out")
			r.wantIDs(3, "new")
		},
		"new destination": func(r *idRecorder) {
			catchUp(r, ports{"out": {Destination: laterDestination}})
			if len(r.ids["out"]) != 2 {
				r.t.Errorf("got %v, want an ID per destination", r.ids)
			}
		},
		"stored without seeds": func(r *idRecorder) {
			r.unseeded = true
			suspendAtB(r, both)
			r.unseeded = false
			resume(r, "", both)
			r.wantMessageID("b")
			r.wantIDs(1, "a", "b")
		},
		"adapter upgrade": func(r *idRecorder) {
			r.oldPort = "b"
			suspendAtB(r, both)
			r.oldPort = ""
			resume(r, "", both)
			r.wantMessageID("b")
			r.wantIDs(2, "a", "b")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(recordIDs(newWorld(t, "one"))) })
		})
	}
}
