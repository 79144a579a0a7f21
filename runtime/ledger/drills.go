package ledger

import (
	"cmp"
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfDrills is the first version in which the ledger records failover drills.
const VersionOfDrills = 5

const (
	// MaxDrillSummary is the maximum size of a drill's summary, in bytes.
	MaxDrillSummary = 1024
	// maxDrills is the maximum number of hosts whose latest drill is retained.
	maxDrills = 10000
)

// recordDrill stores the result of a host's drill in place of the previous one.
func (m *Machine) recordDrill(r *pb.RecordDrill) error {
	valid := r.GetHost() != "" && len(r.GetSummary()) <= MaxDrillSummary
	if !valid || m.s.Version < VersionOfDrills {
		return fmt.Errorf("%w: drill of host %q with a summary of %d bytes at version %d", ErrIllegal, r.GetHost(), len(r.GetSummary()), m.s.Version)
	}
	if m.s.Drills == nil {
		m.s.Drills = map[string]*pb.Drill{}
	}
	if m.s.Drills[r.GetHost()] == nil && len(m.s.Drills) >= maxDrills {
		delete(m.s.Drills, slices.MinFunc(sortedKeys(m.s.Drills), func(a, b string) int {
			return cmp.Compare(m.s.Drills[a].AtMs, m.s.Drills[b].AtMs)
		}))
	}
	m.s.Drills[r.GetHost()] = &pb.Drill{AtMs: m.at, Passed: r.GetPassed(), Summary: r.GetSummary()}
	kind := "drill-failed"
	if r.GetPassed() {
		kind = "drill-passed"
	}
	m.event(&pb.Event{Kind: kind, Host: r.GetHost(), Group: r.GetGroup(), GapMs: -1, Text: r.GetSummary()})
	return nil
}
