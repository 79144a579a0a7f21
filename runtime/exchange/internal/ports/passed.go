package ports

import (
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Passed returns, sorted, the ports at which a newer version cannot overtake a message. Such a port has the
// message, or is linked by backup or failed_to to one that has it and can no longer get it.
func (s *Set) Passed(f *pb.Fate) []string {
	hasMessage := func(port string) bool { return slices.Contains(f.GetDelivered(), port) }
	passed := slices.Clone(f.GetDelivered())
	for name, port := range s.All() {
		if !port.Policy().HasFallback() {
			continue
		}
		if linked := s.withFallbacks([]string{name}, nil); slices.ContainsFunc(linked, hasMessage) {
			passed = append(passed, linked...)
		}
	}
	possible := s.withFallbacks(f.GetPending(), f.GetDelivered())
	isPending := func(port string) bool { return slices.Contains(f.GetPending(), port) }
	passed = slices.DeleteFunc(passed, func(port string) bool {
		// If a port's replacement gives up too, resuming the message starts at that port again.
		mayReturn := !hasMessage(port) && slices.ContainsFunc(s.withFallbacks([]string{port}, f.GetDelivered()), isPending)
		return mayReturn || slices.Contains(possible, port)
	})
	slices.Sort(passed)
	return slices.Compact(passed)
}

// Unrelated returns the ports at which a message cannot meet the one with this fate, or its results.
func (s *Set) Unrelated(f *pb.Fate) (unrelated []string) {
	if len(f.GetPending()) == 0 || f.GetParts().IsSplit() { // its ports are not known yet
		return nil
	}
	own := s.Reachable(slices.Concat(f.GetPending(), f.GetDelivered()))
	if slices.ContainsFunc(own, func(name string) bool { return s.Get(name) == nil }) { // it may have a new name
		return nil
	}
	for name, port := range s.All() {
		leadsHere := func(from string) bool { return from == name || s.ResponsesReach(from, name) }
		if len(port.Policy().ResponseTo) == 0 && !slices.ContainsFunc(own, leadsHere) {
			unrelated = append(unrelated, name)
		}
	}
	slices.Sort(unrelated)
	return unrelated
}

// withFallbacks returns the ports and those that can replace them, without going through the excluded ones.
func (s *Set) withFallbacks(ports, excluded []string) []string {
	all := slices.Clone(ports)
	for i := 0; i < len(all); i++ {
		policy := s.Policy(all[i])
		for _, next := range []string{policy.Backup, policy.FailedTo} {
			if next != "" && !slices.Contains(all, next) && !slices.Contains(excluded, next) {
				all = append(all, next)
			}
		}
	}
	return all
}
