package redeploy

import (
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// This test applies thousands of generated deployments to the ledger's state machine alone. A
// location that returns to a place must know which items were delivered from it.
func TestFeedsKeepDeliveryStateAcrossDeployments(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 2))
		l := newLedger(t)
		var h past
		known := map[string]bool{}
		p, what := firstPlan(), "the first"
		for range 100 {
			h.add(p)
			l.deploy(uint64(len(h.history)), &p)
			l.yield(uint64(len(h.history)))
			for f, read := range p.Feeds {
				if read.Out {
					continue
				}
				item := fmt.Sprintf("%s of place %d", folders[f], read.Place)
				record := ledger.RecordOf(l.m.State(), read.Name)
				if !known[item] {
					l.take(groups[read.Host], record, item)
					known[item] = true
				}
				if l.m.State().GetLocations()[record].GetFates()[item] == nil {
					t.Fatalf("seed %d, deployment %d (%s): location %s does not know %s", seed, len(h.history), what, read.Name, item)
				}
			}
			p, what = h.next(rng)
		}
	}
}

var groups = []string{"intake", "office"}

// ledgerAlone is the state machine, with one node that owns both groups.
type ledgerAlone struct {
	t *testing.T
	m *ledger.Machine
}

func newLedger(t *testing.T) *ledgerAlone {
	t.Helper()
	l := &ledgerAlone{t, ledger.NewMachine()}
	l.apply(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: ledger.MachineVersion}}})
	return l
}

func (l *ledgerAlone) apply(c *pb.Command) {
	l.t.Helper()
	if err := l.m.Apply(l.m.State().GetIndex()+1, c); err != nil {
		l.t.Fatal(err)
	}
}

func (l *ledgerAlone) deploy(version uint64, p *plan) {
	l.t.Helper()
	d := &pb.Deploy{
		Version: version, Groups: groups, Locations: map[string]string{}, Sources: map[string]*pb.Source{}, Renamed: map[string]string{},
	}
	for f, read := range p.Feeds {
		if read.Out {
			continue
		}
		settings := fnv.New64a()
		fmt.Fprint(settings, f, read.Place, read.Moved, read.Keep, read.Pattern)
		d.Locations[read.Name] = groups[read.Host]
		d.Sources[read.Name] = &pb.Source{Identity: fmt.Sprint("place ", read.Place, f == drop), Folder: folders[f], Settings: settings.Sum64()}
		if read.Was != "" {
			d.Renamed[read.Name] = read.Was
		}
	}
	l.apply(&pb.Command{AtMs: int64(version) * 1000, Kind: &pb.Command_Deploy{Deploy: d}})
	if version == 1 {
		l.apply(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{
			Session: &pb.Session{Node: "n", Incarnation: "n.1", Machine: ledger.MachineVersion}, Seen: math.MaxUint64,
		}}})
		for _, group := range groups {
			l.apply(&pb.Command{Kind: &pb.Command_Assign{Assign: &pb.Assign{Placements: []*pb.Placement{{Group: group, Node: "n", Incarnation: "n.1"}}}}})
		}
	}
}

// yield records that both groups have applied a deployment.
func (l *ledgerAlone) yield(version uint64) {
	l.t.Helper()
	for _, group := range groups {
		l.apply(&pb.Command{Kind: &pb.Command_Yield{Yield: &pb.Yield{Group: group, Incarnation: "n.1", Epoch: l.m.State().GetGroups()[group].GetEpoch(), Version: version}}})
	}
}

// take records an item as delivered.
func (l *ledgerAlone) take(group, record, item string) {
	l.t.Helper()
	if err := l.tryTake(group, record, item); err != nil {
		l.t.Fatal(err)
	}
}

func (l *ledgerAlone) tryTake(group, record, item string) error {
	s := l.m.State()
	return l.m.Apply(s.GetIndex()+1, &pb.Command{Kind: &pb.Command_Fates{Fates: &pb.FateBatch{Group: group, Incarnation: "n.1", Epoch: s.GetGroups()[group].GetEpoch(), Changes: []*pb.FateChange{
		{Location: record, Key: item, Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: item, Ports: []string{"out"}}}},
		{Location: record, Key: item, Change: &pb.FateChange_Delivered{Delivered: &pb.Delivered{Ports: []string{"out"}}}},
	}}}})
}
