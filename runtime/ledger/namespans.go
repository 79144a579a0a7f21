package ledger

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The message history stores a location's name at the time of each step, and is never rewritten.
// Names get reused, so the ledger remembers which record had which name when.

const (
	versionOfNameSpans = 7
	// maxPastSpans limits the spans beyond one per record. Without its span, a message keeps the
	// location name under which it was recorded.
	maxPastSpans = 2000
	// clockSkewMs is how far a node's clock is assumed to be behind another's at most.
	clockSkewMs = 2000
)

// openSpan notes that a record's location name refers to that record from now on.
func (m *Machine) openSpan(key string) {
	if m.s.Version < versionOfNameSpans {
		return
	}
	name := m.s.Records[key].Location
	// An unused name can start early, which allows for slow clocks.
	span := &pb.NameSpan{Name: name, Record: key, Location: name, SinceMs: m.at - handoverMs}
	for _, previous := range m.s.NameSpans {
		if previous.Name != name || previous.UntilMs != 0 {
			continue
		}
		if previous.Record == key {
			return
		}
		previous.UntilMs = m.at
		span.SinceMs = m.at
		span.Reused = true
	}
	m.s.NameSpans = append(m.s.NameSpans, span)
}

// renameSpans makes the history of a record follow it to a new location name.
func (m *Machine) renameSpans(key, location string) {
	for _, span := range m.s.NameSpans {
		if span.Record == key {
			span.Location = location
		}
	}
}

// reassignSpans gives the spans of a deleted record to its successor, which may be "". Another
// record may get the same key later.
func (m *Machine) reassignSpans(key, successor string) {
	for _, span := range m.s.NameSpans {
		if span.Record == key {
			span.Record = successor
		}
	}
}

// trimSpans drops the oldest past spans that exceed the limit.
func (m *Machine) trimSpans() {
	extra := len(m.s.NameSpans) - len(m.s.Records) - maxPastSpans
	m.s.NameSpans = slices.DeleteFunc(m.s.NameSpans, func(span *pb.NameSpan) bool {
		current := span.UntilMs == 0 && m.s.Records[span.Record].GetLocation() == span.Name
		if current || extra <= 0 {
			return false
		}
		extra--
		return true
	})
}

// migrateToSpans creates the spans of existing records. Earlier versions stored no times, so a span
// reaches back only as far as no other record can have had the name.
func (m *Machine) migrateToSpans() {
	users := map[string][]string{}
	for key, r := range m.s.Records {
		for _, name := range append([]string{r.Location}, r.Names...) {
			users[name] = append(users[name], key)
		}
	}
	for _, name := range sortedKeys(users) {
		span := &pb.NameSpan{Name: name, Record: users[name][0]}
		retained := History(m.s, appname.Of(name))
		switch {
		case len(users[name]) > 1:
			span.Record = RecordOf(m.s, name)
			if m.s.Records[span.Record].GetLocation() != name {
				continue
			}
			span.SinceMs = m.at
			span.Reused = true
		case len(retained) >= retainedDeployments: // older records have been pruned
			span.SinceMs = retained[0].GetAtMs()
			span.Reused = true
		}
		span.Location = m.locationOf(span.Record)
		m.s.NameSpans = append(m.s.NameSpans, span)
	}
}

// Renames maps the location names in the message history to current ones.
type Renames struct {
	byName map[string][]*pb.NameSpan // oldest first
}

// RenamesOf returns a copy of the state's renames, which may be used without the ledger's lock.
func RenamesOf(s *pb.State) Renames {
	r := Renames{byName: map[string][]*pb.NameSpan{}}
	for _, span := range s.GetNameSpans() {
		if span.Name != span.Location {
			r.byName[span.Name] = append(r.byName[span.Name], proto.CloneOf(span))
		}
	}
	return r
}

// Follow returns the current name of the location that had the given name at the given time.
func (r Renames) Follow(name string, at time.Time) string {
	for _, span := range r.byName[name] {
		if spanCovers(span, at.UnixMilli()) {
			return span.Location
		}
	}
	return name
}

// spanCovers reports whether a step at the given time belongs to the span. While a name passes from
// one record to another, a step may belong to either, so it must not change applications.
func spanCovers(span *pb.NameSpan, ms int64) bool {
	since := span.SinceMs
	until := span.UntilMs
	if appname.Of(span.Name) != appname.Of(span.Location) {
		until -= clockSkewMs
		if span.Reused {
			since += handoverMs
		}
	}
	ended := span.UntilMs != 0 && ms >= until
	return ms >= since && !ended
}

// FormerNames returns the other names under which a location may have history.
func (r Renames) FormerNames(location string) (names []string) {
	for name, spans := range r.byName {
		if slices.ContainsFunc(spans, func(span *pb.NameSpan) bool { return span.Location == location }) {
			names = append(names, name)
		}
	}
	return names
}
