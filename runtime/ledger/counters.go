package ledger

import (
	"cmp"
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/counter"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A counter is put on hold whenever numbers may have been used that its sequences do not show. Only an
// operator can find out which, so the ledger never guesses.

// VersionOfCounters is the first version with counters.
const VersionOfCounters = 7

// CounterHolds returns the counters that a deployment puts on hold, with the reasons. inherited is the
// result of [RecordsFor].
func CounterHolds(s *pb.State, d *pb.Deploy, inherited map[string]string) map[string]string {
	replaced := ""
	for _, name := range removedCounters(s, d) {
		if mayBeUsed(s.Counters[name]) {
			replaced = name
		}
	}
	removed := map[string]bool{} // by local name
	removedEarlier := ""
	for _, name := range sortedKeys(s.GetCounters()) {
		switch {
		case !s.Counters[name].Removed:
		case appname.Of(name) != ApplicationOf(d):
			removed[appname.Local(name)] = true
		case d.GetCounters()[name] == nil:
			removedEarlier = name
		}
	}
	former := formerCounters(s, d, inherited)
	holds := map[string]string{}
	for name, settings := range d.GetCounters() {
		c := s.GetCounters()[name]
		added := c == nil || c.Removed
		switch {
		case len(former[name]) > 0:
			holds[name] = "it copied the numbers of counter " + former[name][0] + " when a location moved"
		case added && removed[appname.Local(name)]:
			holds[name] = "another application has removed a counter with the same name"
		case added && replaced != "":
			holds[name] = "it was added while counter " + replaced + " was removed"
		case !mayBeUsed(c) && replaced != "":
			holds[name] = "it may replace the removed counter " + replaced
		case c == nil && removedEarlier != "":
			holds[name] = "it may replace the removed counter " + removedEarlier
		case c == nil && WasRecovered(s.GetClusterId()):
			holds[name] = "it may have existed before the cluster was restored or recovered"
		case mayBeUsed(c) && c.Settings.GetPer() != settings.GetPer():
			holds[name] = "its per setting has changed"
		}
	}
	return holds
}

// formerCounters pairs a deployment's counters with those of the same name in the applications from which
// it takes over a location.
func formerCounters(s *pb.State, d *pb.Deploy, inherited map[string]string) formerNames {
	applications := map[string]bool{}
	for _, record := range inherited {
		if r := s.GetRecords()[record]; r != nil {
			applications[appname.Of(r.Location)] = true
		}
	}
	delete(applications, ApplicationOf(d))
	names := formerNames{}
	for _, application := range sortedKeys(applications) {
		for name := range d.GetCounters() {
			if old := appname.Qualify(application, appname.Local(name)); mayBeUsed(s.GetCounters()[old]) {
				names[name] = append(names[name], old)
			}
		}
	}
	return names
}

func mayBeUsed(c *pb.Counter) bool { return len(c.GetNext()) > 0 || c.GetHold() != "" }

// removedCounters returns the sorted names of the counters that a deployment removes.
func removedCounters(s *pb.State, d *pb.Deploy) (names []string) {
	for _, name := range sortedKeys(s.GetCounters()) {
		deployed := appname.Of(name) == ApplicationOf(d) && !s.Counters[name].Removed
		if deployed && d.GetCounters()[name] == nil {
			names = append(names, name)
		}
	}
	return names
}

// deployCounters needs the records of the previous deployment.
func (m *Machine) deployCounters(d *pb.Deploy, inherited map[string]string) {
	if m.s.Version < VersionOfCounters {
		return
	}
	holds := CounterHolds(m.s, d, inherited)
	former := formerCounters(m.s, d, inherited)
	for _, name := range removedCounters(m.s, d) {
		m.s.Counters[name].Removed = true
		if !mayBeUsed(m.s.Counters[name]) {
			delete(m.s.Counters, name)
		}
	}
	for name, settings := range d.GetCounters() {
		c := cmp.Or(m.s.Counters[name], &pb.Counter{})
		c.Settings = settings
		c.Removed = false
		c.Hold = cmp.Or(holds[name], c.Hold)
		for _, old := range former[name] {
			for key, next := range m.s.Counters[old].Next {
				c.Next = withEntry(c.Next, key, max(next, c.Next[key]))
			}
		}
		m.s.Counters = withEntry(m.s.Counters, name, c)
	}
}

// holdCounters includes the removed counters, which a lost deployment may have used.
func (m *Machine) holdCounters(why string) {
	for _, c := range m.s.Counters {
		c.Hold = why
	}
}

// NextNumber returns the next number of a sequence. It is above the last one if none is left.
func NextNumber(c *pb.Counter, key string) int64 {
	settings := c.GetSettings()
	next := cmp.Or(c.GetNext()[key], settings.GetFirst())
	if next > settings.GetLast() && settings.GetWrap() {
		return 1
	}
	return next
}

func checkRoomForKey(c *pb.Counter, name, key string) error {
	if c.Next[key] == 0 && len(c.Next) >= counter.MaxKeys {
		return fmt.Errorf("counter %s is %w: its limit is %d keys", name, ErrExhausted, counter.MaxKeys)
	}
	return nil
}

// CheckCounterEdit returns the reason why the ledger would reject a command, or nil.
func CheckCounterEdit(s *pb.State, e *pb.EditCounter) error {
	c := s.GetCounters()[e.GetName()]
	switch {
	case c == nil:
		return fmt.Errorf("counter %s does not exist", e.GetName())
	case e.GetAction() == pb.EditCounter_SET:
		return checkCounterSet(c, e)
	case e.GetAction() != pb.EditCounter_FORGET:
	case e.Key == "" && !c.Removed:
		return fmt.Errorf("counter %s is deployed; name one of its keys, or remove it from the deployment first", e.Name)
	case e.Key != "" && c.Next[e.Key] == 0:
		return fmt.Errorf("counter %s has no key %q", e.Name, e.Key)
	}
	return nil
}

func checkCounterSet(c *pb.Counter, e *pb.EditCounter) error {
	per := c.Settings.GetPer()
	next := NextNumber(c, e.Key)
	lowers := c.Next[e.Key] != 0 && e.Next < next
	switch {
	case per == "" && e.Key != "":
		return fmt.Errorf("counter %s has only one sequence; omit the key", e.Name)
	case per != "" && e.Key == "":
		return fmt.Errorf("counter %s has a sequence per %s; name one with --key", e.Name, per)
	case e.Next < 1 || e.Next > c.Settings.GetLast():
		return fmt.Errorf("the next number of counter %s must be from 1 to %d", e.Name, c.Settings.GetLast())
	case lowers && e.LowerFrom != next:
		return fmt.Errorf("the next number of counter %s is %d, so %d may repeat numbers; use --force to set it anyway", e.Name, next, e.Next)
	}
	return checkRoomForKey(c, e.Name, e.Key)
}

func (m *Machine) editCounter(e *pb.EditCounter) error {
	if err := CheckCounterEdit(m.s, e); err != nil {
		return fmt.Errorf("%w: %v", ErrIllegal, err)
	}
	c := m.s.Counters[e.Name]
	event := &pb.Event{GapMs: -1, Subject: &pb.Subject{Kind: "counter", Name: e.Name}, Text: e.Name}
	if e.Key != "" {
		event.Text += fmt.Sprintf(", key %q", e.Key)
	}
	switch e.Action {
	case pb.EditCounter_SET:
		event.Kind = "counter-set"
		event.Text += fmt.Sprintf(", from %d to %d", NextNumber(c, e.Key), e.Next)
		c.Next = withEntry(c.Next, e.Key, e.Next)
		if e.Key == "" {
			c.Hold = "" // there is no other sequence to check
		}
	case pb.EditCounter_RELEASE:
		event.Kind = "counter-released"
		c.Hold = ""
	case pb.EditCounter_FORGET:
		event.Kind = "counter-forgotten"
		if next := c.Next[e.Key]; next != 0 {
			event.Text += fmt.Sprintf(", whose next number was %d", next)
		}
		delete(c.Next, e.Key)
		if e.Key == "" {
			delete(m.s.Counters, e.Name)
		}
	default:
		return fmt.Errorf("%w: counter command %v", ErrUnknown, e.Action)
	}
	m.event(event)
	return nil
}

// withEntry stores a value in a map that protobuf may have decoded as nil.
func withEntry[V any](entries map[string]V, key string, value V) map[string]V {
	if entries == nil {
		entries = map[string]V{}
	}
	entries[key] = value
	return entries
}

func digestCounters(s *pb.State) (sum uint64) {
	var b []byte // reused
	for name, c := range s.GetCounters() {
		sum ^= hash("counter", []string{name}, boolToUint(c.Hold != ""), boolToUint(c.Removed))
		for key, next := range c.Next {
			b = appendHashed(b[:0], "sequence", []string{name, key}, uint64(next))
			sum ^= xxhash.Sum64(b)
		}
	}
	return sum
}
