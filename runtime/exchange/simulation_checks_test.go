package exchange

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The simulation's invariants. They judge by what the source and the destinations have seen, and ask the
// ledger only for an item's state, unconfirmed sends and overtaken mark. The caller holds the world's lock.

// checkRemoval: nothing leaves its source until its destinations have it, unless an operator says so.
func (s *simulation) checkRemoval(v *simVersion) {
	if !v.discarded && !s.isComplete(v) {
		s.t.Errorf("loss: %s is removed from its source, but has only reached %v", v.key, v.arrived)
	}
}

// checkArrival: the versions of a record reach each port once and in order. So do each port's responses to them.
func (s *simulation) checkArrival(v *simVersion, at hop) {
	responds := len(s.policies[at.port].ResponseTo) > 0 // a call is repeated if its response is lost
	if v.arrived[at] && !s.flow.AtLeastOnce && !responds {
		s.t.Errorf("duplicate: %s arrives at %v again", v.key, at)
	}
	for _, newer := range s.versions[v.serial+1:] {
		if newer.record == v.record && newer.arrived[at] {
			s.t.Errorf("order: %s arrives at %v after %s", v.key, at, newer.key)
		}
	}
}

// overdueSend: a failure delays only what must stay behind it in order.
func (s *simulation) overdueSend() string {
	for _, v := range s.versions {
		if !v.atSource || !s.isOpen(v) {
			continue
		}
		ahead := s.before(v)
		if s.flow.Ordered {
			ahead = slices.Clone(s.versions[:v.serial])
		}
		ahead = slices.DeleteFunc(ahead, func(earlier *simVersion) bool { return !s.isOpen(earlier) })
		for _, port := range v.route {
			if slices.ContainsFunc(ahead, func(earlier *simVersion) bool { return s.holdsBack(earlier, port) }) {
				continue
			}
			if at, due := s.dueHop(v, hop{port: port}, ahead); due {
				return fmt.Sprintf("stall: %s is not sent to %v, although nothing is in its way", v.key, at)
			}
		}
	}
	return ""
}

// unfinishedItem: once everything works, every item is delivered and removed, or suspended for a reason.
func (s *simulation) unfinishedItem() string {
	for _, v := range s.versions {
		if s.isOpen(v) {
			return fmt.Sprintf("stall: %s is unfinished, although everything works", v.key)
		}
		suspended := s.fateOf(v).GetState() == pb.Fate_SUSPENDED
		mayLackContent := !v.atSource || s.epoch > 1
		stillRefused := len(v.refused) > 0 && len(v.refusedBy) > 0
		if suspended && !stillRefused && !mayLackContent {
			return fmt.Sprintf("suspension: no port refuses %s", v.key)
		}
	}
	return ""
}

// unmarkedItem: an operator is warned before resuming a version that would overwrite a newer one.
func (s *simulation) unmarkedItem() string {
	for _, newer := range s.versions {
		for _, v := range s.before(newer) {
			fate := s.fateOf(v)
			if fate.GetState() != pb.Fate_SUSPENDED || items.IsOvertaken(fate) {
				continue
			}
			for _, port := range v.route {
				if at := (hop{port: port}); newer.arrived[at] && !s.isServed(v, at) {
					return fmt.Sprintf("order: %s has passed %s at %v, which is not marked as overtaken", newer.key, v.key, at)
				}
			}
		}
	}
	return ""
}

// isOpen reports whether the exchange still has to deliver or remove an item.
func (s *simulation) isOpen(v *simVersion) bool {
	state := s.fateOf(v).GetState()
	return state == pb.Fate_INTENDED || v.atSource && state != pb.Fate_SUSPENDED
}

func (s *simulation) isComplete(v *simVersion) bool {
	return !slices.ContainsFunc(v.route, func(port string) bool { return !s.isServed(v, hop{port: port}) })
}

// isServed reports whether a message has reached a port or its replacement, and so have the responses.
func (s *simulation) isServed(v *simVersion, at hop) bool {
	if v.arrived[at] {
		next, responds := s.responseHop(at)
		if !responds || s.isServed(v, next) {
			return true
		}
	}
	return s.mayHaveLeft(v, at) && s.isServed(v, s.fallbackHop(at))
}

// mayHaveLeft reports whether a port may have passed a message to its backup or failed_to port.
func (s *simulation) mayHaveLeft(v *simVersion, at hop) bool {
	p := s.policies[at.port]
	return p.BackupAfter > 0 || p.HasFallback() && v.refused[at]
}

func (s *simulation) fallbackHop(at hop) hop {
	p := s.policies[at.port]
	return hop{cmp.Or(p.Backup, p.FailedTo), at.via}
}

func (s *simulation) responseHop(at hop) (next hop, responds bool) {
	to := s.policies[at.port].ResponseTo
	if len(to) == 0 {
		return hop{}, false
	}
	return hop{to[0], at.via + at.port}, true
}

// holdsBack reports whether an open version may keep newer ones from one of their own ports.
func (s *simulation) holdsBack(v *simVersion, port string) bool {
	oneAtATime := s.flow.Ordered || s.flow.AtLeastOnce
	awaitsRemoval := s.isComplete(v)
	if oneAtATime || awaitsRemoval {
		return true
	}
	return !slices.Contains(v.route, port) || !s.hasPassed(v, hop{port: port})
}

// hasPassed is isServed without the cases in which the message may still be at the port: a crash may have lost the
// confirmation, backup_after may not have applied, and a failed_to port takes no message that it gets anyway.
func (s *simulation) hasPassed(v *simVersion, at hop) bool {
	if slices.Contains(s.fateOf(v).UnconfirmedPorts(), at.port) {
		return false
	}
	if v.arrived[at] {
		next, responds := s.responseHop(at)
		return !responds || s.hasPassed(v, next)
	}
	return v.refused[at] && s.policies[at.port].Backup != "" && s.hasPassed(v, s.fallbackHop(at))
}

// mayReach reports whether a version may yet be sent to a port.
func (s *simulation) mayReach(v *simVersion, port string) bool {
	for _, first := range v.route {
		if s.hasPassed(v, hop{port: first}) {
			continue
		}
		for at := (hop{port: first}); at.port != ""; at = s.fallbackHop(at) {
			if v.arrived[at] && s.hasPassed(v, at) {
				break
			}
			if at.port == port {
				return true
			}
		}
	}
	return false
}

// mayNeed is mayReach for a port and its replacements, from which a resumed message returns.
func (s *simulation) mayNeed(v *simVersion, port string) bool {
	for at := (hop{port: port}); at.port != ""; at = s.fallbackHop(at) {
		if v.arrived[at] && s.hasPassed(v, at) {
			break
		}
		if s.mayReach(v, at.port) {
			return true
		}
	}
	return false
}

// dueHop follows a message from a port, and returns the send that should happen now, if any.
func (s *simulation) dueHop(v *simVersion, at hop, ahead []*simVersion) (_ hop, due bool) {
	p := s.policies[at.port]
	switch {
	case s.down[at.port], slices.ContainsFunc(ahead, func(earlier *simVersion) bool { return s.mayNeed(earlier, at.port) }):
		return at, false
	case v.refused[at] && p.HasFallback():
		return s.dueHop(v, s.fallbackHop(at), ahead)
	case v.refused[at]:
		return at, false
	case p.BackupAfter > 0: // it may be at either port
		if _, due := s.dueHop(v, s.fallbackHop(at), ahead); !due {
			return at, false
		}
	}
	mayLackResponse := s.epoch > 1
	if next, responds := s.responseHop(at); responds && v.arrived[at] && !mayLackResponse {
		return s.dueHop(v, next, nil)
	}
	return at, !v.arrived[at]
}
