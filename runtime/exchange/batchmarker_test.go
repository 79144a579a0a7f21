package exchange

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// batchFolder is a dropFolder that shares markers and stages ahead.
type batchFolder struct {
	*world
	shared        map[string]bool
	created, most int // markers created, and the most messages staged at a time
	delay         func(Request) time.Duration
}

func newBatchWorld(t *testing.T, n int) (f *batchFolder, keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("f%02d", i))
	}
	f = &batchFolder{world: newStagingWorld(t, keys...), shared: map[string]bool{}, delay: func(Request) time.Duration { return 10 * time.Millisecond }}
	f.named, f.configure, f.folder.around = true, func(c *Config) { c.BatchCaller = singleCaller{f} }, f.withMarkers
	return f, keys
}

func (f *batchFolder) Capabilities(context.Context, string) Capabilities {
	return Capabilities{Running: true, Stages: true, SharesMarkers: true, StagesAhead: true}
}

func (f *batchFolder) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	time.Sleep(f.delay(r))
	return f.world.Call(ctx, t, r)
}

func (f *batchFolder) withMarkers(r Request, content string) (Reply, error) {
	marker := r.Message.GetStaging().GetMarker()
	_, staged := f.folder.staged[r.Receipt]
	switch {
	case r.Op == OpMark:
		f.created++
		f.shared[marker] = true
		return Reply{}, nil
	case r.Op == OpUnmark:
		delete(f.shared, marker)
		return Reply{}, nil
	case (r.Op == OpCheck || r.Repeated) && !staged && f.shared[marker]:
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_ARRIVED, Inferred: true}, nil
	case r.Op == OpCheck:
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}, nil
	case r.Op == OpStage && r.Message.GetAttempted():
		maps.DeleteFunc(f.folder.staged, func(receipt, _ string) bool { return strings.HasPrefix(receipt, r.Port+"/"+r.Message.GetId()) })
	}
	reply, err := f.folder.apply(r, content)
	if f.most = max(f.most, len(f.folder.staged)); marker != "" {
		delete(f.folder.markers, reply.Receipt)
	}
	return reply, err
}

func (f *batchFolder) leftovers() int { return f.folder.leftovers() + len(f.shared) }

// refusePublishing makes a port fail to publish one item.
func (f *batchFolder) refusePublishing(port, key string) {
	f.folder.fail = func(r Request) error {
		if r.Op == OpPublish && r.Port == port && r.Message.GetContext()["file.name"] == key {
			return errBusy
		}
		return nil
	}
}

func TestBacklogSharesMarkers(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 40)
		f.term(0, map[string]PortPolicy{"out": {}})
		if len(f.arrivals("out")) != len(keys) || f.created == 0 || f.created > len(keys)/3 || f.leftovers() > 0 {
			t.Errorf("%d arrivals with %d markers, %d temporary files left", len(f.arrivals("out")), f.created, f.leftovers())
		}
	})
}

func TestBatchesArriveOnceAcrossTwoFailovers(t *testing.T) {
	ports := map[string]PortPolicy{"a": {SuspendInDoubt: true}, "b": {}}
	for _, ordered := range []bool{false, true} {
		for first, cut := 1, true; cut; first++ {
			race.Synctest(t, func(t *testing.T) {
				f, keys := newBatchWorld(t, 5)
				if ordered {
					f.location = oneLane
				}
				cut = f.term(first, ports)
				f.term(first*7%23, ports)
				f.term(0, ports)
				for port := range ports {
					got := f.contents(port)
					if !ordered {
						slices.Sort(got)
					}
					if !slices.Equal(got, keys) || f.left() > 0 || f.leftovers() > 0 || f.events("possible-duplicate") > 0 {
						t.Errorf("ordered %v, cut at %d: %s has %v; %d items and %d temporary files left", ordered, first, port, got, f.left(), f.leftovers())
					}
				}
			})
		}
	}
}

// The other message keeps the marker alive while the first is aborted.
func TestAbortedMessageIsNotInferredFromItsBatch(t *testing.T) {
	ports := map[string]PortPolicy{"main": {Backup: "spare"}, "spare": {}}
	for at, cut := 1, true; cut; at++ {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 2)
			f.location = func(l *Location) { l.Ports = []string{"main"} }
			f.delay = func(r Request) time.Duration {
				if r.Op == OpPublish && r.Message.GetContext()["file.name"] == keys[1] {
					return time.Second
				}
				return time.Millisecond
			}
			f.refusePublishing("main", keys[0])
			cut = f.term(at, ports)
			f.folder.fail = nil
			f.term(0, ports)
			if got := slices.Sorted(slices.Values(append(f.contents("main"), f.contents("spare")...))); !slices.Equal(got, keys) || f.leftovers() > 0 {
				t.Errorf("cut at %d: arrived %v, %d temporary files left", at, got, f.leftovers())
			}
		})
	}
}

func TestMarkersAreNotSharedWhileAMemberHasAnOldAdapter(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 10)
		f.configure = func(c *Config) {
			c.BatchCaller = singleCaller{f}
			c.IgnoresDeliveryID = func(string) bool { return true }
		}
		f.term(0, map[string]PortPolicy{"out": {}})
		if len(f.arrivals("out")) != len(keys) || f.created > 0 {
			t.Errorf("%d arrivals with %d shared markers, want %d with none", len(f.arrivals("out")), f.created, len(keys))
		}
	})
}
