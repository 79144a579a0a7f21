package ports

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// inFlightFor is how long after its intent a message counts as in flight rather than as waiting.
const inFlightFor = time.Minute

// HasMessage reports whether a port no longer needs the message: see [ledger.Satisfied].
func (s *Set) HasMessage(f *pb.Fate, port string) bool {
	return ledger.Satisfied(f, port, func(port string) (ledger.Destination, string) {
		policy := s.Policy(port)
		return policy.Destination, policy.Backup
	})
}

// DestinationChanged reports whether a port that already delivered the message got a new
// destination while the message waited for other ports. A message that was merely in flight
// during a deployment counts as delivered before it.
func (s *Set) DestinationChanged(f *pb.Fate) bool {
	if len(f.GetDelivered()) < 2 || time.Since(time.UnixMilli(f.GetIntendedAtMs())) < inFlightFor {
		return false
	}
	return slices.ContainsFunc(f.GetDelivered(), func(port string) bool {
		return s.Get(port) != nil && !s.HasMessage(f, port)
	})
}

// DeliveredTo returns the change that records a message's arrival at a port's destination.
func (s *Set) DeliveredTo(port string) *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Delivered{Delivered: s.Policy(port).Destination.Delivered(port)}}
}

// RenamedTo returns the name under which a removed port's destination is deployed now, or "" if
// there is none or the message already goes there. Only the ports of the location's application count.
func (s *Set) RenamedTo(f *pb.Fate, location, port string) string {
	if s.Get(port) != nil {
		return ""
	}
	for name := range s.All() {
		if appname.Of(name) != appname.Of(location) {
			continue
		}
		alreadyRouted := slices.Contains(f.GetPending(), name) || slices.Contains(f.GetDelivered(), name)
		if !alreadyRouted && s.Policy(name).Destination.IsPort(port, name) {
			return name
		}
	}
	return ""
}

// Reachable returns the ports together with their backup, failed_to and claim check ports.
func (s *Set) Reachable(ports []string) []string {
	all := slices.Clip(ports)
	add := func(port string) {
		if port != "" && !slices.Contains(all, port) {
			all = append(all, port)
		}
	}
	for i := 0; i < len(all); i++ {
		policy := s.Policy(all[i])
		add(policy.Backup)
		add(policy.FailedTo)
		if policy.ClaimCheck != nil {
			add(policy.ClaimCheck.Port)
		}
	}
	return all
}

// ResponsesReach reports whether a port's responses, or the responses to those, can get to another port.
func (s *Set) ResponsesReach(from, to string) bool {
	all := slices.Clone(s.Policy(from).ResponseTo)
	for i := 0; i < len(all); i++ {
		policy := s.Policy(all[i])
		for _, next := range append([]string{policy.Backup, policy.FailedTo}, policy.ResponseTo...) {
			if next != "" && !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return slices.Contains(all, to)
}
