package ledger

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// frozen preserves the state at one moment while the machine goes on. Collecting a million
// fates at once would delay the next command, which may renew a lease. So the fates are
// collected in small parts, and the machine notes the old value of each fate that it changes
// meanwhile.
type frozen struct {
	// rest is a copy of everything but the fates.
	rest *pb.State
	// locations share the current fates; before has the old values of the changed ones, nil
	// for an item that was unknown. Fates are never modified in place, so sharing them is
	// safe.
	locations map[string]*pb.Location
	before    map[item]*pb.Fate
}

// item identifies a fate by its record's key and its own key.
type item struct{ record, key string }

// stateCopy is an immutable copy of the state. The fates are in lists, because maps take more
// memory.
type stateCopy struct {
	rest  *pb.State // without locations
	fates []recordFates
}

// recordFates has the fates of one record.
type recordFates struct {
	record string
	fates  []keyedFate
}

type keyedFate struct {
	key  string
	fate *pb.Fate
}

// withoutFates returns the state without its locations. The parts are shared.
func withoutFates(s *pb.State) *pb.State {
	rest := &pb.State{}
	s.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if field.Name() != "locations" {
			rest.ProtoReflect().Set(field, v)
		}
		return true
	})
	return rest
}

// freeze starts to preserve the current state. Only one frozen state exists at a time.
func (m *Machine) freeze() *frozen {
	rest := withoutFates(m.s)
	deployments := slices.Clone(rest.Deployments) // never modified in place either
	rest.Deployments = nil
	rest = proto.CloneOf(rest)
	rest.Deployments = deployments
	m.frozen = &frozen{rest: rest, locations: maps.Clone(m.s.Locations), before: map[item]*pb.Fate{}}
	return m.frozen
}

// saveOld preserves a fate's old value. It is called before the fate changes.
func (f *frozen) saveOld(record, key string, was *pb.Fate) {
	if f == nil {
		return
	}
	if _, known := f.before[item{record, key}]; !known {
		f.before[item{record, key}] = was
	}
}

// fatesPerBatch is how many fates are collected without a pause, which takes a fraction of a
// millisecond.
const fatesPerBatch = 1000

// copyState returns the frozen state. It calls pause between parts, in which the machine may
// apply commands; the machine must not change in between. The result needs finish.
func (f *frozen) copyState(pause func()) (c *stateCopy, finish func()) {
	c = &stateCopy{rest: f.rest}
	collected := 0
	for record, l := range f.locations {
		fates := make([]keyedFate, 0, len(l.Fates))
		for key, fate := range l.Fates {
			if _, changed := f.before[item{record, key}]; !changed {
				fates = append(fates, keyedFate{key, fate})
			}
			if collected++; collected%fatesPerBatch == 0 {
				pause()
			}
		}
		c.fates = append(c.fates, recordFates{record, fates})
	}
	before := maps.Clone(f.before)
	return c, func() { c.finish(before) }
}

// finish gives the fates that have changed since the freezing their old values, and sorts all,
// so that equal states are equally encoded. The machine may apply commands meanwhile.
func (c *stateCopy) finish(before map[item]*pb.Fate) {
	changed := map[string][]keyedFate{}
	for at, was := range before {
		if was != nil {
			changed[at.record] = append(changed[at.record], keyedFate{at.key, was})
		}
	}
	for i, r := range c.fates {
		fates := r.fates
		if len(before) > 0 {
			fates = slices.DeleteFunc(fates, func(f keyedFate) bool { // collected before it changed
				_, changed := before[item{r.record, f.key}]
				return changed
			})
		}
		fates = append(fates, changed[r.record]...)
		slices.SortFunc(fates, func(a, b keyedFate) int { return strings.Compare(a.key, b.key) })
		c.fates[i].fates = fates
	}
	slices.SortFunc(c.fates, func(a, b recordFates) int { return strings.Compare(a.record, b.record) })
}

// copyOf returns a copy of a state that does not change during the call.
func copyOf(s *pb.State) *stateCopy {
	f := &frozen{rest: withoutFates(s), locations: s.GetLocations()}
	c, finish := f.copyState(func() {})
	finish()
	return c
}
