// Package starts finds operators' start commands in the ledger's events. Starting an endpoint that is
// not stopped changes no state, but ends its retry waits.
package starts

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Ports returns the ports that were started after the event with this index.
func Ports(s *pb.State, index uint64) []string { return after(s, "port-started", index) }

// Locations is like Ports, for receive locations.
func Locations(s *pb.State, index uint64) []string { return after(s, "location-started", index) }

func after(s *pb.State, kind string, index uint64) (names []string) {
	for _, e := range slices.Backward(s.GetEvents()) {
		if e.GetIndex() <= index {
			break
		}
		if e.GetKind() == kind {
			names = append(names, eventtext.SubjectOf(e).GetName())
		}
	}
	return names
}
