package ledger

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// machineForRuns returns a machine in which a1 owns group g. Location "foreign" is in another group.
func machineForRuns(t *testing.T, version uint32) *Machine {
	d := deploy(1, "g", "h")
	d.GetDeploy().Locations = map[string]string{"in": "g", "other": "g", "foreign": "h", "shared": Shared}
	d.GetDeploy().Sources = map[string]*pb.Source{}
	for name := range d.GetDeploy().Locations {
		d.GetDeploy().Sources[name] = &pb.Source{Identity: name}
	}
	m := NewMachine()
	play(t, m, upgrade(version), d, registerNewest("a", "a1"), assign(place("g", "a", "a1"), 0))
	return m
}

// randomChange returns a change that is usually the next step of its item, and otherwise any.
func randomChange(r *rand.Rand, s *pb.State, location string) *pb.FateChange {
	key := string(rune('a' + r.IntN(8)))
	now := s.Locations[location].GetFates()[key]
	detailed := intended(key, key, "p", "q")
	detailed.GetIntend().Content = r.Uint64N(3)
	detailed.GetIntend().Unsent = []string{"p"}
	packed := suspended(key, "refused")
	packed.GetSuspend().Name = "a name that is long enough for the ledger to pack the details of " + location
	moved := &pb.TakeOver{From: "other", Fate: clone(s.Locations["other"].GetFates()[key])}
	choices := []*pb.FateChange{
		pb.Fate_UNKNOWN:   intended(key, key, "p", "q"),
		pb.Fate_INTENDED:  deliveredTo(key, "p", "q"),
		pb.Fate_DELIVERED: settledAt(key),
		pb.Fate_SUSPENDED: deliveredTo(key, "q"),
		pb.Fate_SETTLED:   forgotten(key),
		intended(key, "another", "p", "q"),
		intended(key, "", "p", "q"),
		detailed,
		packed,
		{Key: key, Change: &pb.FateChange_TakeOver{TakeOver: moved}},
	}
	c := choices[now.GetState()]
	if r.IntN(4) == 0 {
		c = choices[r.IntN(len(choices))]
	}
	c.Location = location
	return c
}

func randomBatch(r *rand.Rand, s *pb.State) *pb.Command {
	command := fates("g", "a1", 1)
	command.AtMs = r.Int64N(2)
	b := command.GetFates()
	locations := []string{"in", "in", "other"}
	switch r.IntN(12) {
	case 0:
		b.Epoch++
	case 1:
		locations = []string{"foreign"}
	case 2, 3, 4:
		locations = []string{"shared"}
		b.Group = ""
	}
	for range r.IntN(12) {
		c := randomChange(r, s, locations[r.IntN(len(locations))])
		if b.Group == "" {
			c.Token = 1
			lock := &pb.FateChange{Location: c.Location, Key: c.Key, Token: 1, Change: &pb.FateChange_Locking{Locking: pb.Locking_LOCK}}
			b.Changes = slices.Insert(b.Changes, r.IntN(len(b.Changes)+1), lock)
		}
		b.Changes = append(b.Changes, c)
	}
	return command
}

func TestMergedChangesHaveTheSameEffect(t *testing.T) {
	const batches = 80
	seen := map[string]bool{} // the group and result of each batch that had a run
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 0))
		single := machineForRuns(t, VersionOfRuns-1)
		merged := machineForRuns(t, VersionOfRuns-1)
		for i := range batches {
			if i == batches/10 {
				play(t, single, upgrade(VersionOfRuns))
				play(t, merged, upgrade(VersionOfRuns))
			}
			original := randomBatch(r, single.s)
			command := proto.CloneOf(original)
			b := command.GetFates()
			runs := b.Changes
			if merged.s.Version >= VersionOfRuns {
				runs = MergeChanges(b.Changes)
			}
			if !proto.Equal(command, original) {
				t.Fatalf("seed %d: merging modified %v", seed, original)
			}
			hasRun := len(runs) < len(b.Changes)
			b.Changes = runs
			want := Refusal(0, single.Apply(single.s.Index+1, original))
			got := Refusal(0, merged.Apply(merged.s.Index+1, command))
			if got.Refusal != want.Refusal {
				t.Fatalf("seed %d: got %v, want %v for %v", seed, got, want, command)
			}
			if !proto.Equal(merged.s, single.s) || merged.computeDigest() != single.computeDigest() {
				t.Fatalf("seed %d: the states or digests differ after %v", seed, command)
			}
			sameUndecided(t, merged.undecided, UndecidedOf(merged.s))
			if hasRun {
				seen[b.Group+"/"+got.Refusal.String()] = true
			}
			if r.IntN(10) == 0 {
				merged = throughSnapshot(t, merged)
			}
		}
	}
	for _, result := range []string{"g/NONE", "g/ILLEGAL", "g/FENCED", "/NONE", "/ILLEGAL"} {
		if !seen[result] {
			t.Errorf("no run had the result %s", result)
		}
	}
}

func throughSnapshot(t *testing.T, m *Machine) *Machine {
	t.Helper()
	data, err := encodeSnapshot(m.s)
	if err == nil {
		m, err = decodeSnapshot(data)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestInterleavedChangesMerge(t *testing.T) {
	var changes []*pb.FateChange
	for _, key := range []string{"a", "b", "c"} {
		changes = append(changes, intended(key, key, "p", "q"), deliveredTo(key, "p"), deliveredTo(key, "q"), settledAt(key), forgotten(key))
	}
	if got := MergeChanges(changes); len(got) != 5 {
		t.Errorf("got %v, want 5 runs", got)
	}
}

func TestInvalidRunsAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		version uint32
		change  *pb.FateChange
		ids     []string
		want    error
	}{
		"before the upgrade": {VersionOfRuns - 1, forgotten("a"), nil, ErrUnknown},
		"another kind":       {VersionOfRuns, suspended("a", "refused"), nil, ErrUnknown},
		"too few IDs":        {VersionOfRuns, intended("a", "a"), nil, ErrIllegal},
		"IDs without intent": {VersionOfRuns, forgotten("a"), []string{"b"}, ErrIllegal},
	} {
		for group, location := range map[string]string{"g": "in", "": "shared"} {
			m := machineForRuns(t, tt.version)
			tt.change.Location = location
			tt.change.More = &pb.MoreItems{Keys: []string{"b"}, MessageIds: tt.ids}
			if err := m.Apply(m.s.Index+1, fates(group, "a1", 1, tt.change)); !errors.Is(err, tt.want) {
				t.Errorf("%s at location %s: got %v, want %v", name, location, err, tt.want)
			}
		}
	}
}

// A field that a comparison ignored would be copied from one item of a run to the others.
func TestRunsCompareEveryField(t *testing.T) {
	seeded := intended("", "")
	seeded.GetIntend().Seeds = &pb.DeliverySeeds{Overrides: []*pb.DeliverySeeds_Override{{}}}
	for _, run := range []*pb.FateChange{intended("", ""), seeded, deliveredTo(""), settledAt(""), forgotten("")} {
		for path, c := range fieldVariants(run.ProtoReflect()) {
			want := path == "key" || path == "intend.message_id"
			if got := canJoin(run, c.Interface().(*pb.FateChange)); got != want {
				t.Errorf("canJoin(%v) with another %s = %t, want %t", run, path, got, want)
			}
		}
	}
	empty := &pb.Fate{}
	for path, f := range fieldVariants(empty.ProtoReflect()) {
		if got, want := sameExceptID(empty, f.Interface().(*pb.Fate)), path == "message_id"; got != want {
			t.Errorf("sameExceptID with another %s = %t, want %t", path, got, want)
		}
	}
}

// fieldVariants returns copies of m that differ from it in one field, by that field's path. It
// descends into the messages that are set.
func fieldVariants(m protoreflect.Message) map[string]protoreflect.Message {
	scalars := map[protoreflect.Kind]any{
		protoreflect.BoolKind: true, protoreflect.StringKind: "x", protoreflect.EnumKind: protoreflect.EnumNumber(1),
		protoreflect.Int64Kind: int64(1), protoreflect.Uint32Kind: uint32(1), protoreflect.Uint64Kind: uint64(1), protoreflect.Fixed64Kind: uint64(1),
	}
	variants := map[string]protoreflect.Message{}
	for i := range m.Descriptor().Fields().Len() {
		f := m.Descriptor().Fields().Get(i)
		variant := func(suffix string) protoreflect.Message {
			v := proto.Clone(m.Interface()).ProtoReflect()
			variants[string(f.Name())+suffix] = v
			return v
		}
		nested := f.Message() != nil && m.Has(f)
		switch {
		case nested && f.IsList():
			for path, v := range fieldVariants(m.Get(f).List().Get(0).Message()) {
				variant("."+path).Mutable(f).List().Set(0, protoreflect.ValueOf(v))
			}
		case nested:
			for path, v := range fieldVariants(m.Get(f).Message()) {
				variant("."+path).Set(f, protoreflect.ValueOf(v))
			}
		case f.IsList():
			list := variant("").Mutable(f).List()
			list.Append(list.NewElement())
		case f.Message() != nil:
			variant("").Mutable(f)
		default:
			variant("").Set(f, protoreflect.ValueOf(scalars[f.Kind()]))
		}
	}
	return variants
}
