package planning

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Record identifies the ledger record that holds the fates of a location's items.
type Record struct {
	Key string
	// Since is when the location started listing items with its current settings. See
	// exchange.Location.LookingSince.
	Since time.Time
	// waiting holds the waiting items that previous owners reported.
	waiting    []exchange.Waiting
	succession exchange.Succession
}

// RecordOf returns the record of a location.
func RecordOf(s *pb.State, location string) Record {
	r := Record{Key: ledger.RecordOf(s, location)}
	if ms := ledger.LookingSince(s, r.Key); ms != 0 {
		r.Since = time.UnixMilli(ms)
	}
	if from, until := ledger.PredecessorsOf(s, r.Key); len(from) > 0 {
		r.succession = exchange.Succession{From: from, Until: time.UnixMilli(until)}
	}
	for _, w := range s.GetRecords()[r.Key].GetWaiting() {
		r.waiting = append(r.waiting, exchange.Waiting{Key: w.GetKey(), Since: time.UnixMilli(w.GetSinceMs())})
	}
	return r
}

// FormerNames returns the names of the removed locations that a location has replaced, and then its
// own earlier names, the newest last.
func FormerNames(s *pb.State, location string) (names []string) {
	own := ledger.RecordOf(s, location)
	predecessors, _ := ledger.PredecessorsOf(s, own)
	for _, p := range predecessors {
		if name, removed := ledger.LocationOf(s, p.Record); removed && name != location {
			names = append(append(names, s.GetRecords()[p.Record].GetNames()...), name)
		}
	}
	return append(names, s.GetRecords()[own].GetNames()...)
}

// FormerPortNames returns the removed send ports whose messages a port has taken over.
func FormerPortNames(s *pb.State, port string) []string {
	return ledger.FormerPortNames(s, port)
}
