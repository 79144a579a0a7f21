package ledger

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// One entry advances a counter and stores the number in the message's fate. A failover therefore
// neither loses nor repeats a number, and any group or node can use the same counter.

// ErrExhausted means that a counter has no number for one key. Other keys may still get numbers.
var ErrExhausted = errors.New("exhausted")

// CheckDraw returns the reason why one of the numbers cannot be drawn now, or nil.
func CheckDraw(s *pb.State, wanted []*pb.Number) error {
	for _, n := range wanted {
		c := s.GetCounters()[n.Counter]
		switch {
		case c == nil:
			return fmt.Errorf("counter %s is not deployed", n.Counter)
		case c.Hold != "":
			return fmt.Errorf("counter %s is on hold because %s", n.Counter, c.Hold)
		case NextNumber(c, n.Key) > c.Settings.GetLast():
			return fmt.Errorf("counter %s is %w: its largest number is %d", n.Counter, ErrExhausted, c.Settings.GetLast())
		}
		if err := checkRoomForKey(c, n.Counter, n.Key); err != nil {
			return err
		}
	}
	return nil
}

// applyDraws applies the draws of an accepted batch. Adjacent draws for one item are applied together,
// because storing a number re-encodes all of the item's open parts.
func (m *Machine) applyDraws(changes []*pb.FateChange) {
	var draws []*pb.Draw
	for i, c := range changes {
		if d := c.GetDraw(); d != nil {
			draws = append(draws, d)
		}
		if len(draws) == 0 {
			continue
		}
		if i+1 < len(changes) && isSameItem(c, changes[i+1]) {
			continue
		}
		if fate := m.s.Locations[c.GetLocation()].GetFates()[c.GetKey()]; fate != nil {
			m.setFate(c.GetLocation(), c.GetKey(), WithDrawn(fate, numbersOf(fate, draws, m.draw)))
		}
		draws = nil
	}
}

func isSameItem(a, b *pb.FateChange) bool {
	return a.GetKey() == b.GetKey() && a.GetLocation() == b.GetLocation()
}

// draw advances the counters, and returns the numbers that a message lacks: all of them, or none.
func (m *Machine) draw(fate *pb.Fate, d *pb.Draw) (drawn []*pb.Number) {
	if fate.GetState() != pb.Fate_INTENDED || fate.MessageId != d.MessageId {
		return nil // a delayed duplicate
	}
	missing := slices.DeleteFunc(MissingNumbers(fate, d.Numbers), func(n *pb.Number) bool { return !slices.Contains(fate.Pending, n.Port) })
	if CheckDraw(m.s, missing) != nil {
		return nil
	}
	for _, n := range missing {
		c := m.s.Counters[n.Counter]
		value := NextNumber(c, n.Key)
		c.Next = withEntry(c.Next, n.Key, value+1)
		drawn = append(drawn, &pb.Number{Port: n.Port, Counter: n.Counter, Key: n.Key, Value: value})
	}
	return drawn
}

// Drawn returns the numbers that draws have stored in an item's fate, by message ID.
func Drawn(item *pb.Fate, draws []*pb.Draw) map[string][]*pb.Number {
	return numbersOf(item, draws, func(f *pb.Fate, d *pb.Draw) (found []*pb.Number) {
		for _, wanted := range d.Numbers {
			if n := FindNumber(f, wanted); n != nil {
				found = append(found, n)
			}
		}
		return found
	})
}

// numbersOf calls numbers, in order, for each draw whose message is the item or one of its parts or
// results. It returns the results by message ID.
func numbersOf(item *pb.Fate, draws []*pb.Draw, numbers func(*pb.Fate, *pb.Draw) []*pb.Number) map[string][]*pb.Number {
	fates := map[string]*pb.Fate{}
	for f := range item.Tree() {
		fates[f.MessageId] = f
	}
	all := map[string][]*pb.Number{}
	for _, d := range draws {
		if f := fates[d.MessageId]; f != nil {
			more := numbers(f, d)
			all[d.MessageId] = append(all[d.MessageId], more...)
			fates[d.MessageId] = WithNumbers(f, more) // a repeated draw must find them
		}
	}
	return all
}

// WithDrawn returns a copy of a fate in which the message, its parts and its results have the further
// numbers that drawn has for their IDs. f may be nil.
func WithDrawn(f *pb.Fate, drawn map[string][]*pb.Number) *pb.Fate {
	if f == nil {
		return nil
	}
	next := clone(f)
	changeDetails(next, func(d *pb.FateDetails) {
		d.Numbers = append(d.Numbers, drawn[f.MessageId]...)
		for _, p := range d.GetParts().GetOpen() {
			p.Fate = WithDrawn(p.Fate, drawn)
		}
		for _, p := range d.Progress {
			if p.Result != nil {
				p.Result.Fate = WithDrawn(p.Result.Fate, drawn)
			}
		}
	})
	return next
}

// FindNumber returns a message's number with the wanted port, counter and key, or nil. A message that
// has moved to another application keeps its numbers; see formerCounters.
func FindNumber(f *pb.Fate, wanted *pb.Number) *pb.Number {
	for _, n := range f.GetNumbers() {
		sameSequence := appname.Local(n.Counter) == appname.Local(wanted.Counter) && n.Key == wanted.Key
		if sameSequence && n.Port == wanted.Port {
			return n
		}
	}
	return nil
}

// MissingNumbers returns the wanted numbers that a message does not have.
func MissingNumbers(f *pb.Fate, wanted []*pb.Number) []*pb.Number {
	return slices.DeleteFunc(slices.Clone(wanted), func(n *pb.Number) bool { return FindNumber(f, n) != nil })
}

// WithNumbers returns a copy of a message's fate with further numbers.
func WithNumbers(f *pb.Fate, drawn []*pb.Number) *pb.Fate {
	next := clone(f)
	addNumbers(next, drawn)
	return next
}

func addNumbers(f *pb.Fate, drawn []*pb.Number) {
	changeDetails(f, func(d *pb.FateDetails) { d.Numbers = append(d.Numbers, drawn...) })
}

// changeNumbers re-encodes the details only if the message has numbers.
func changeNumbers(f *pb.Fate, change func([]*pb.Number) []*pb.Number) {
	if len(f.GetNumbers()) > 0 {
		changeDetails(f, func(d *pb.FateDetails) { d.Numbers = change(d.Numbers) })
	}
}

// inheritNumbers gives a port the numbers of the port that it replaces, so that the partner sees no
// gap, and can detect a message that has arrived through both.
func inheritNumbers(f *pb.Fate, from, to string) {
	changeNumbers(f, func(all []*pb.Number) []*pb.Number {
		for _, n := range all {
			inherited := proto.CloneOf(n)
			inherited.Port = to
			if n.Port == from && FindNumber(f, inherited) == nil {
				all = append(all, inherited)
			}
		}
		return all
	})
}

// moveNumbers follows a rename. A later port with the old name gets its own numbers.
func moveNumbers(f *pb.Fate, from, to string) {
	inheritNumbers(f, from, to)
	changeNumbers(f, func(all []*pb.Number) []*pb.Number {
		return slices.DeleteFunc(all, func(n *pb.Number) bool { return n.Port == from })
	})
}
