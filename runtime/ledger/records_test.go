package ledger

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// reading deploys the locations of group edi. The values describe what a location reads, as
// "source settings" or "source settings folder".
func reading(version uint64, atMs int64, locations map[string]string, renamed map[string]string) *pb.Command {
	d := &pb.Deploy{Version: version, Groups: []string{"edi"}, Locations: map[string]string{}, Sources: map[string]*pb.Source{}, Renamed: renamed}
	for name, reads := range locations {
		s := &pb.Source{}
		_, _ = fmt.Sscan(reads, &s.Identity, &s.Settings, &s.Folder)
		d.Locations[name], d.Sources[name] = "edi", s
	}
	return &pb.Command{AtMs: atMs, Kind: &pb.Command_Deploy{Deploy: d}}
}

func upgrade(version uint32, deployments ...*pb.DeploymentSources) *pb.Command {
	return &pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: version, Deployments: deployments}}}
}

// owned returns a machine in which a node owns group edi, with locations as in reading.
func owned(t *testing.T, version uint32, locations map[string]string) *Machine {
	t.Helper()
	m := NewMachine()
	do(t, m, upgrade(version), reading(1, 1000, locations, nil))
	r := register("a", "a.1")
	r.GetRegister().Session.Machine = MachineVersion
	do(t, m, r, assign(place("edi", "a", "a.1"), 0))
	return m
}

func ofRecord(record string, c *pb.FateChange) *pb.FateChange {
	c = proto.CloneOf(c)
	c.Location = record
	return c
}

// taken delivers an item of a record to its port.
func taken(record, item string) *pb.Command {
	return fates("edi", "a.1", 1, ofRecord(record, intended(item, "m-"+item, "out")), ofRecord(record, deliveredTo(item, "out")))
}

func (m *Machine) itemsOf(location string) []string {
	return sortedKeys(m.s.Locations[RecordOf(m.s, location)].GetFates())
}

func wantItems(t *testing.T, m *Machine, location string, want ...string) {
	t.Helper()
	if got := m.itemsOf(location); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("location %s knows %v, want %v", location, got, want)
	}
}

func TestNewSourceStartsEmptyAndRollbackRestoresOld(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://trial 1"})
	do(t, m, taken("in", "one"))
	do(t, m, reading(2, 2000, map[string]string{"in": "ftp://real 1"}, nil))
	wantItems(t, m, "in")
	former := "in"
	if is := RecordOf(m.s, "in"); is == former {
		t.Fatalf("both sources have the record %s", is)
	}
	// The owner has not applied the deployment yet: its commits belong to the former source.
	do(t, m, taken(former, "late"))
	wantItems(t, m, "in")
	do(t, m, taken(RecordOf(m.s, "in"), "two"))
	do(t, m, reading(3, 3000, map[string]string{"in": "ftp://trial 1"}, nil))
	wantItems(t, m, "in", "late", "one")
}

func TestRenamedLocationKeepsItsRecord(t *testing.T) {
	m := owned(t, 3, map[string]string{"old": "ftp://bank 1", "other": "ftp://bank 2"})
	do(t, m, taken("old", "one"), taken("other", "two"))
	do(t, m, reading(2, 2000, map[string]string{"new": "ftp://bank 1", "other": "ftp://bank 2"}, map[string]string{"new": "old"}))
	wantItems(t, m, "new", "one")
	wantItems(t, m, "other", "two")
	// The group that acts for the old name also acts for the new one until it yields.
	if got := m.s.Holders["new"]; got != "edi" {
		t.Errorf("new belongs to %q, want edi", got)
	}
	do(t, m, taken("old", "late")) // one of the owner's last items under the old name
	wantItems(t, m, "new", "late", "one")
}

// Each owner continues with its source under the other location's name, until it has
// stopped.
func TestSwapLocationNamesAcrossGroups(t *testing.T) {
	m := NewMachine()
	deployed := func(version uint64, a, b string, renamed map[string]string) *pb.Command {
		c := reading(version, int64(version)*1000, map[string]string{"a": a, "b": b}, renamed)
		c.GetDeploy().Groups, c.GetDeploy().Locations = []string{"g", "h"}, map[string]string{"a": "g", "b": "h"}
		return c
	}
	r := register("n", "n.1")
	r.GetRegister().Session.Machine = MachineVersion
	do(t, m, upgrade(3), deployed(1, "ftp://one 1", "ftp://two 1", nil), r, assign(place("g", "n", "n.1"), 0), assign(place("h", "n", "n.1"), 0))
	do(t, m, deployed(2, "ftp://two 1", "ftp://one 1", map[string]string{"a": "b", "b": "a"}))
	if m.s.Holders["a"] != "h" || m.s.Holders["b"] != "g" {
		t.Errorf("holders %v, want each other's", m.s.Holders)
	}
	do(t, m, fates("g", "n.1", 1, ofRecord("a", intended("late", "m-late", "out"))))
	wantItems(t, m, "b", "late")
}

// Each case changes names and sources. The last deployment reads the same sources as the
// first, so all items must be known again.
func TestDeliveredItemsSurviveRenames(t *testing.T) {
	type deployment struct {
		reads map[string]string
		was   map[string]string
	}
	two := map[string]string{"a": "ftp://bank 1", "b": "ftp://bank 2"}
	for name, test := range map[string]struct {
		on   []deployment
		want map[string]string // the item that each location knows at the end
	}{
		"renamed while it reads another server": {[]deployment{
			{reads: map[string]string{"a": "ftp://trial 1", "b": "ftp://bank 2"}},
			{reads: map[string]string{"new": "ftp://trial 1", "b": "ftp://bank 2"}},
			{reads: map[string]string{"new": "ftp://bank 3", "b": "ftp://bank 2"}},
		}, map[string]string{"new": "a", "b": "b"}},
		"renamed while it was out": {[]deployment{
			{reads: map[string]string{"b": "ftp://bank 2"}},
			{reads: map[string]string{"new": "ftp://bank 3", "b": "ftp://bank 2"}},
		}, map[string]string{"new": "a", "b": "b"}},
		"two renamed and taken back": {[]deployment{
			{reads: map[string]string{"c": "ftp://bank 3", "d": "ftp://bank 4"}, was: map[string]string{"c": "a", "d": "b"}},
			{reads: two},
		}, map[string]string{"a": "a", "b": "b"}},
		"two renamed on the way to another server": {[]deployment{
			{reads: map[string]string{"c": "ftp://trial 3", "d": "ftp://trial 4"}, was: map[string]string{"c": "a", "d": "b"}},
			{reads: map[string]string{"c": "ftp://bank 3", "d": "ftp://bank 4"}},
		}, map[string]string{"c": "a", "d": "b"}},
		"two renamed with their endpoints as they are": {[]deployment{
			{reads: map[string]string{"c": "ftp://bank 2", "d": "ftp://bank 1"}},
		}, map[string]string{"c": "b", "d": "a"}},
		"a new location gets the settings that another had": {[]deployment{
			{reads: map[string]string{"a": "ftp://bank 3", "b": "ftp://bank 2", "c": "ftp://bank 1"}},
		}, map[string]string{"a": "a", "b": "b"}},
		"two locations swap names and settings, with declared renames": {[]deployment{
			{reads: map[string]string{"a": "ftp://bank 4", "b": "ftp://bank 3"}, was: map[string]string{"a": "b", "b": "a"}},
		}, map[string]string{"a": "b", "b": "a"}},
		"a new location while another temporarily reads elsewhere": {[]deployment{
			{reads: map[string]string{"a": "ftp://trial 1", "b": "ftp://bank 2", "c": "ftp://bank 3"}},
			{reads: map[string]string{"a": "ftp://bank 1", "b": "ftp://bank 2", "c": "ftp://bank 3"}},
		}, map[string]string{"a": "a", "b": "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := owned(t, 3, two)
			do(t, m, taken("a", "a"), taken("b", "b"))
			for i, d := range test.on {
				do(t, m, reading(uint64(i+2), int64(i+2)*1000, d.reads, d.was))
			}
			for location, item := range test.want {
				wantItems(t, m, location, item)
			}
		})
	}
}

func TestSwapLocationNames(t *testing.T) {
	for name, test := range map[string]struct {
		a, b       string
		nowA, nowB string
		oneFirst   bool // b is missing in one deployment
	}{
		"of two servers":                     {a: "ftp://one 1 /in", b: "ftp://two 1 /in", nowA: "ftp://two 1 /in", nowB: "ftp://one 1 /in"},
		"of two servers, with new passwords": {a: "ftp://one 1 /in", b: "ftp://two 2 /in", nowA: "ftp://two 3 /in", nowB: "ftp://one 4 /in"},
		"of one server":                      {a: "ftp://one 1 /a", b: "ftp://one 1 /b", nowA: "ftp://one 1 /b", nowB: "ftp://one 1 /a"},
		"of one server, with new patterns":   {a: "ftp://one 1 /a", b: "ftp://one 2 /b", nowA: "ftp://one 3 /b", nowB: "ftp://one 4 /a"},
		"one is out for a time":              {a: "ftp://one 1 /a", b: "ftp://one 2 /b", nowA: "ftp://one 3 /b", nowB: "ftp://one 4 /a", oneFirst: true},
		"of one folder, with their patterns": {a: "ftp://one 1 /in", b: "ftp://one 2 /in", nowA: "ftp://one 2 /in", nowB: "ftp://one 1 /in"},
		"without folders":                    {a: "pop3://one 1", b: "pop3://two 2", nowA: "pop3://two 2", nowB: "pop3://one 1"},
	} {
		t.Run(name, func(t *testing.T) {
			m := owned(t, 3, map[string]string{"a": test.a, "b": test.b})
			do(t, m, taken("a", "of a"), taken("b", "of b"))
			first := map[string]string{"a": test.nowA, "b": test.nowB}
			if test.oneFirst {
				delete(first, "b")
			}
			do(t, m, reading(2, 2000, first, nil))
			do(t, m, reading(3, 3000, map[string]string{"a": test.nowA, "b": test.nowB}, nil))
			wantItems(t, m, "a", "of b")
			wantItems(t, m, "b", "of a")
			do(t, m, reading(4, 4000, map[string]string{"a": test.a, "b": test.b}, nil))
			wantItems(t, m, "a", "of a")
			wantItems(t, m, "b", "of b")
		})
	}
}

func TestFolderChangeKeepsRecord(t *testing.T) {
	m := owned(t, 3, map[string]string{"a": "ftp://bank 1 /a", "b": "ftp://bank 2 /b"})
	do(t, m, taken("a", "of a"), taken("b", "of b"))
	do(t, m, reading(2, 2000, map[string]string{"a": "ftp://bank 3 /new", "c": "ftp://bank 4 /other"}, map[string]string{"c": "b"}))
	wantItems(t, m, "a", "of a")
	wantItems(t, m, "c", "of b")
}

// Locations get random names, including each other's, appear and disappear, and read different
// servers with different settings. No deployment declares the renames, but a location that reads
// a folder must know its items.
func TestRecordFollowsFolder(t *testing.T) {
	servers, folders := []string{"bank", "trial"}, []string{"/0", "/1", "/2"}
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 1))
		names := []string{"a", "b", "c", "d"}
		version := uint64(0)
		deploy := func(server func() string) map[string]string {
			version++
			rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			reads := map[string]string{}
			for i, folder := range folders {
				if on := server(); on != "" {
					reads[names[i]] = fmt.Sprintf("ftp://%s %d %s", on, rng.IntN(3), folder)
				}
			}
			return reads
		}
		var m *Machine
		item := func(reads string) string {
			var server, settings, folder string
			_, _ = fmt.Sscan(reads, &server, &settings, &folder)
			return server + folder
		}
		for _, server := range servers { // read every folder once
			reads := deploy(func() string { return server })
			if m == nil {
				m = owned(t, 3, reads)
			} else {
				do(t, m, reading(version, int64(version)*1000, reads, nil))
			}
			for location, endpoint := range reads {
				do(t, m, taken(RecordOf(m.s, location), item(endpoint)))
			}
		}
		for range 12 {
			reads := deploy(func() string { return append(servers, "")[rng.IntN(3)] })
			do(t, m, reading(version, int64(version)*1000, reads, nil))
			for location, endpoint := range reads {
				wantItems(t, m, location, item(endpoint))
			}
			if t.Failed() {
				t.Fatalf("seed %d, deployment %d: %v", seed, version, reads)
			}
		}
	}
}

func TestRecordIsPrunedWhenRollbackIsImpossible(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://old 1"})
	do(t, m, taken("in", "delivered"), fates("edi", "a.1", 1, ofRecord("in", intended("open", "m-open", "out"))))
	version := uint64(1)
	for range retainedDeployments {
		version++
		if _, known := m.s.Locations["in"].GetFates()["delivered"]; !known {
			t.Fatalf("forgotten at deployment %d: a rollback to 1 would send it again", version)
		}
		do(t, m, reading(version, int64(version)*1000, map[string]string{"in": "ftp://new 1"}, nil))
	}
	if got := sortedKeys(m.s.Locations["in"].GetFates()); len(got) != 1 || got[0] != "open" {
		t.Fatalf("known of the former source: %v, want the item that is not delivered", got)
	}
	order := orderOf(pb.OrderItems_DISCARD, "open", "m-open", "")
	do(t, m, order)
	do(t, m, reading(version+1, 99_000, map[string]string{"in": "ftp://new 1"}, nil))
	if len(m.s.Locations) != 0 || len(m.s.Records) != 1 {
		t.Errorf("left behind: %v, %v", m.s.Locations, m.s.Records)
	}
}

// A discarded message must not be sent when its source is deployed again.
func TestDiscardSurvivesRedeployOfSource(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://bank 1"})
	do(t, m, fates("edi", "a.1", 1, ofRecord("in", intended("open", "m-open", "out"))),
		reading(2, 2000, map[string]string{"in": "ftp://trial 1"}, nil),
		orderOf(pb.OrderItems_RESUME, "open", "m-open", ""),
		orderOf(pb.OrderItems_DISCARD, "open", "m-open", ""),
		reading(3, 3000, map[string]string{"in": "ftp://bank 1"}, nil))
	if got := m.s.Locations[RecordOf(m.s, "in")].GetFates()["open"].GetState(); got != pb.Fate_DISCARDED {
		t.Errorf("the item is %v, want DISCARDED", got)
	}
}

func TestLookingSinceTracksSettingsChanges(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://bank 1"})
	if got := LookingSince(m.s, "in"); got != 0 {
		t.Errorf("since %d with the first settings, want 0: always", got)
	}
	do(t, m, reading(2, 5000, map[string]string{"in": "ftp://bank 2"}, nil))
	for version := uint64(3); version <= retainedDeployments+1; version++ {
		if got := LookingSince(m.s, "in"); got != 5000+handoverMs {
			t.Fatalf("since %d at deployment %d", got, version-1)
		}
		do(t, m, reading(version, int64(version)*10_000, map[string]string{"in": "ftp://bank 2"}, nil))
	}
	if got := LookingSince(m.s, "in"); got != 0 {
		t.Errorf("since %d although no kept deployment has other settings", got)
	}
}

// A ledger of the released version stores no sources. Its fates get the source that their
// location had when the item was intended.
func TestUpgradeAssignsFatesToHistoricalSource(t *testing.T) {
	const hour = 3_600_000
	m := owned(t, 2, map[string]string{"in": "-"})
	at := func(ms int64, c *pb.Command) *pb.Command { c.AtMs = ms; return c }
	do(t, m,
		at(2000, taken("in", "trial")),
		reading(2, 1*hour, map[string]string{"in": "-"}, nil),
		at(1*hour+10_000, taken("in", "unclear")), // the owner may still have read the former source
		at(2*hour, taken("in", "real")),
		reading(3, 3*hour, map[string]string{"other": "-"}, nil),
	)
	source := func(name, identity string) map[string]*pb.Source {
		return map[string]*pb.Source{name: {Identity: identity}}
	}
	first, second, third := &pb.DeploymentSources{Version: 1, Sources: source("in", "ftp://trial")},
		&pb.DeploymentSources{Version: 2, Sources: source("in", "ftp://real")}, &pb.DeploymentSources{Version: 3, Sources: source("other", "ftp://real")}
	if err := m.Apply(m.s.Index+1, upgrade(3, first, second)); !errors.Is(err, ErrStale) {
		t.Fatalf("an upgrade that lacks a deployment's sources: %v, want ErrStale", err)
	}
	do(t, m, upgrade(3, first, second, third))
	do(t, m, reading(4, 4*hour, map[string]string{"in": "ftp://trial 0"}, nil))
	wantItems(t, m, "in", "trial")
	do(t, m, reading(5, 5*hour, map[string]string{"in": "ftp://real 0"}, nil))
	wantItems(t, m, "in", "real", "unclear")
	known := m.s.Locations[RecordOf(m.s, "in")].GetFates()
	if known["real"].GetUnclear() || !known["unclear"].GetUnclear() {
		t.Errorf("unclear: real %v, unclear %v", known["real"].GetUnclear(), known["unclear"].GetUnclear())
	}
}

// A deployment that was proposed during the upgrade would otherwise make every location
// forget its items.
func TestPreUpgradeDeployIsStale(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://bank 1"})
	do(t, m, taken("in", "one"))
	late := reading(2, 2000, map[string]string{"in": "ftp://bank 1"}, nil)
	late.GetDeploy().Sources = nil
	if err := m.Apply(m.s.Index+1, late); !errors.Is(err, ErrStale) {
		t.Errorf("got %v, want ErrStale", err)
	}
	wantItems(t, m, "in", "one")
}

// No replica may store records until every node supports them.
func TestNoNewFieldsBeforeUpgrade(t *testing.T) {
	m := owned(t, 2, map[string]string{"in": "ftp://bank 1"})
	i := intended("one", "m-one", "out")
	i.GetIntend().Likeness, i.GetIntend().Content, i.GetIntend().KeptOn = 7, 8, "node-a"
	do(t, m, fates("edi", "a.1", 1, i, suspended("one", "why")), orderOf(pb.OrderItems_RESUME, "one", "m-one", "elsewhere"))
	f := m.s.Locations["in"].GetFates()["one"]
	if f.GetLikeness() != 0 || f.GetContent() != 0 || f.GetKeptOn() != "" || len(f.GetWaived()) != 0 || len(m.s.Records) != 0 || m.s.Deployments[0].Sources != nil {
		t.Errorf("fate %v, records %v, sources %v", f, m.s.Records, m.s.Deployments[0].Sources)
	}
	missing := suspended("one", "why")
	missing.GetSuspend().Missing = []string{"real"}
	do(t, m, fates("edi", "a.1", 1, deliveredTo("one", "elsewhere")))
	if err := m.Apply(m.s.Index+1, fates("edi", "a.1", 1, missing)); !errors.Is(err, ErrIllegal) {
		t.Errorf("a delivered item is suspended: %v, want ErrIllegal as on older nodes", err)
	}
}

func TestSourceMustResolveIdenticallyForEveryOwner(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://${env:BANK} 1"})
	confirm := func(epoch uint64, resolved string) error {
		return m.Apply(m.s.Index+1, &pb.Command{Kind: &pb.Command_ConfirmSource{ConfirmSource: &pb.ConfirmSource{
			Group: "edi", Incarnation: "a.1", Epoch: epoch, Record: "in", Resolved: []byte(resolved),
		}}})
	}
	if err := errors.Join(confirm(1, "real"), confirm(1, "real")); err != nil {
		t.Fatal(err)
	}
	if err := confirm(1, "trial"); !errors.Is(err, ErrIllegal) {
		t.Errorf("another source: %v, want ErrIllegal", err)
	}
	if err := confirm(0, "real"); !errors.Is(err, ErrFenced) {
		t.Errorf("an earlier epoch: %v, want ErrFenced", err)
	}
}

// An address is replaced by a variable, and back.
func TestLiteralAndReferencedSourceShareRecord(t *testing.T) {
	m := owned(t, 3, map[string]string{"in": "ftp://bank 1"})
	do(t, m, taken("in", "one"))
	do(t, m, reading(2, 2000, map[string]string{"in": "ftp://${env:BANK} 2"}, nil))
	do(t, m, &pb.Command{Kind: &pb.Command_ConfirmSource{ConfirmSource: &pb.ConfirmSource{
		Group: "edi", Incarnation: "a.1", Epoch: 1, Record: RecordOf(m.s, "in"), Resolved: Resolved("ftp://bank"),
	}}})
	wantItems(t, m, "in", "one")
	do(t, m, reading(3, 3000, map[string]string{"in": "ftp://bank 1"}, nil))
	wantItems(t, m, "in", "one")
	// With another location name at the same time.
	do(t, m, reading(4, 4000, map[string]string{"new": "ftp://${file:bank} 2"}, nil))
	do(t, m, &pb.Command{Kind: &pb.Command_ConfirmSource{ConfirmSource: &pb.ConfirmSource{
		Group: "edi", Incarnation: "a.1", Epoch: 1, Record: RecordOf(m.s, "new"), Resolved: Resolved("ftp://bank"),
	}}})
	wantItems(t, m, "new", "one")
	do(t, m, reading(5, 5000, map[string]string{"third": "ftp://bank 1"}, nil))
	wantItems(t, m, "third", "one")
	if len(m.s.Records) != 1 {
		t.Errorf("records %v, want one", m.s.Records)
	}
}
