package ledger

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// frozen is a point-in-time view of the state that stays valid while the machine applies further
// commands. Collecting a million fates in one pass would delay the next command, which may be a
// lease renewal. The fates are therefore collected in small batches, and the machine saves the
// old value of each fate that it changes in the meantime.
type frozen struct {
	// rest is a copy of everything but the fates.
	rest *pb.State
	// locations shares the live fates. before holds the old values of the fates that have
	// changed, with nil for an item that was unknown. Sharing is safe because fates are never
	// modified in place.
	locations map[string]*pb.Location
	before    map[item]*pb.Fate
}

// item identifies a fate by its record's key and its own key.
type item struct{ record, key string }

// stateCopy is an immutable copy of the state. It stores fates in slices, which use less memory
// than maps.
type stateCopy struct {
	rest  *pb.State // without locations
	fates []recordFates
}

// recordFates holds the fates of one record.
type recordFates struct {
	record string
	fates  []keyedFate
}

type keyedFate struct {
	key  string
	fate *pb.Fate
}

// withoutFates returns a shallow copy of the state without its locations.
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

// freeze returns a point-in-time view of the current state. Only one can exist at a time.
func (m *Machine) freeze() *frozen {
	rest := withoutFates(m.s)
	deployments := slices.Clone(rest.Deployments) // like fates, deployments are never modified in place
	rest.Deployments = nil
	rest = proto.CloneOf(rest)
	rest.Deployments = deployments
	m.frozen = &frozen{rest: rest, locations: maps.Clone(m.s.Locations), before: map[item]*pb.Fate{}}
	return m.frozen
}

// saveOld saves a fate's old value. It must be called before the fate changes.
func (f *frozen) saveOld(record, key string, was *pb.Fate) {
	if f == nil {
		return
	}
	if _, known := f.before[item{record, key}]; !known {
		f.before[item{record, key}] = was
	}
}

// fatesPerBatch is the number of fates collected between pauses. A batch takes a fraction of a
// millisecond.
const fatesPerBatch = 1000

// copyState returns the frozen state. It calls pause between batches, and the machine may change
// only during those calls. The caller must call finish before using the result.
func (f *frozen) copyState(pause func()) (c *stateCopy, finish func()) {
	c = &stateCopy{rest: f.rest}
	collected := 0
	for record, l := range f.locations {
		fates := make([]keyedFate, 0, len(l.Fates))
		for key, fate := range l.Fates {
			if _, changed := f.before[item{record, key}]; !changed {
				fates = append(fates, keyedFate{key, fate})
			}
			collected++
			if collected%fatesPerBatch == 0 {
				pause()
			}
		}
		c.fates = append(c.fates, recordFates{record, fates})
	}
	before := maps.Clone(f.before)
	return c, func() { c.finish(before) }
}

// finish restores the old values of the fates that changed after the freeze, and sorts all fates
// so that equal states have the same encoding. The machine may apply commands concurrently.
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

// copyOf returns a copy of a state. The state must not change during the call.
func copyOf(s *pb.State) *stateCopy {
	f := &frozen{rest: withoutFates(s), locations: s.GetLocations()}
	c, finish := f.copyState(func() {})
	finish()
	return c
}
