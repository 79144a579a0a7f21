package deployments

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// deploymentOf returns a deployment whose locations read the given sources. A source may be
// followed by "was NAME".
func deploymentOf(locations map[string]string) (*config.Deployment, map[string]*pb.Source) {
	d, sources := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{}}, map[string]*pb.Source{}
	for name, reads := range locations {
		source, was, _ := strings.Cut(reads, " was ")
		d.ReceiveLocations[name] = config.ReceiveLocation{To: []string{"erp"}, Was: was}
		sources[name] = &pb.Source{Identity: source}
	}
	return d, sources
}

func TestLocationInheritsKnownItems(t *testing.T) {
	for _, test := range []struct {
		name          string
		before, after map[string]string
		want          map[string]string
	}{
		{"nothing changes", map[string]string{"a": "bank"}, map[string]string{"a": "bank"}, nil},
		{"one is renamed", map[string]string{"a": "bank", "b": "shop"}, map[string]string{"c": "bank", "b": "shop"}, map[string]string{"c": "a"}},
		{"another source is no other name", map[string]string{"a": "bank"}, map[string]string{"c": "shop"}, nil},
		{"two of one source: nobody can tell", map[string]string{"a": "bank", "b": "bank"}, map[string]string{"c": "bank", "d": "bank"}, nil},
		{"two of one source that say it", map[string]string{"a": "bank", "b": "bank"}, map[string]string{"c": "bank was b", "d": "bank was a"},
			map[string]string{"c": "b", "d": "a"}},
		{"one comes beside the old one", map[string]string{"a": "bank"}, map[string]string{"a": "bank", "b": "bank"}, nil},
		{"two swap their sources", map[string]string{"a": "bank", "b": "shop"}, map[string]string{"a": "shop", "b": "bank"},
			map[string]string{"a": "b", "b": "a"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &pb.State{Records: map[string]*pb.Record{}}
			for name, source := range test.before {
				s.Records[name] = &pb.Record{Location: name, Source: source}
			}
			d, after := deploymentOf(test.after)
			got := ledger.RecordsFor(s, after, earlierNames(d, nil))
			maps.DeleteFunc(got, func(name, record string) bool { return name == record })
			if !maps.Equal(got, test.want) {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}

func TestDeploymentEffectsOnKnownItems(t *testing.T) {
	fates := map[string]*pb.Fate{}
	for i := range 3 {
		fates[fmt.Sprint("delivered ", i)] = &pb.Fate{State: pb.Fate_DELIVERED, Delivered: []string{"erp"}}
	}
	fates["open"] = &pb.Fate{State: pb.Fate_SUSPENDED, Pending: []string{"erp"}}
	s := &pb.State{
		Version: ledger.MachineVersion, Deployments: []*pb.Deployment{{Version: 1}},
		Records:   map[string]*pb.Record{"in": {Location: "in", Source: "bank", Deployment: 1}},
		Locations: map[string]*pb.Location{"in": {Fates: fates}},
	}
	_, s.Deployments[0].Sources = deploymentOf(map[string]string{"in": "bank"})
	for _, test := range []struct {
		name  string
		after map[string]string
		port  string
		want  string
	}{
		{"nothing", map[string]string{"in": "bank"}, "erp", ""},
		{"another port", map[string]string{"in": "bank"}, "archive", "3 items were delivered under an earlier deployment, but not to all current ports (archive)"},
		{"another source", map[string]string{"in": "shop"}, "erp", "now reads shop, from which nothing is known; 4 items stay known from bank"},
		{"another name", map[string]string{"out": "bank"}, "erp", "location in is renamed to out and keeps its 4 known items"},
		{"no location", nil, "erp", "location in is removed; 4 items are still known from bank; 1 of them is not delivered"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d, sources := deploymentOf(test.after)
			for name, l := range d.ReceiveLocations {
				l.To = []string{test.port}
				d.ReceiveLocations[name] = l
			}
			c := &pb.Deploy{Sources: sources, Renamed: earlierNames(d, nil)}
			e := redeployment{to: d, command: c, records: ledger.RecordsFor(s, c.Sources, c.Renamed), undecided: ledger.UndecidedOf(s)}
			e.count(func(record string) iter.Seq2[string, *pb.Fate] { return maps.All(s.Locations[record].GetFates()) })
			got := strings.Join(e.effects(s), "\n")
			if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestDeploymentReportsRenames(t *testing.T) {
	before := map[string]*pb.Source{"a": {Identity: "bank", Folder: "/a"}, "b": {Identity: "bank", Folder: "/b"}}
	s := &pb.State{
		Version: ledger.MachineVersion, Deployments: []*pb.Deployment{{Version: 1, Sources: before}},
		Records: map[string]*pb.Record{}, Locations: map[string]*pb.Location{},
	}
	for name, source := range before {
		s.Records[name] = &pb.Record{Location: name, Source: "bank", Folder: source.Folder, Deployment: 1}
		s.Locations[name] = &pb.Location{Fates: map[string]*pb.Fate{"one": {State: pb.Fate_DELIVERED}}}
	}
	for name, test := range map[string]struct {
		after map[string]*pb.Source
		want  []string
	}{
		"with each other": {map[string]*pb.Source{"a": before["b"], "b": before["a"]}, []string{
			"location a is renamed to b and keeps its 1 known item",
			"location b is renamed to a and keeps its 1 known item",
		}},
		"one takes the place of the other": {map[string]*pb.Source{"a": before["b"]}, []string{
			"location a now reads /b on bank, from which 1 item is known; 1 item stays known from /a on bank in case it is deployed again",
			"location b is renamed to a and keeps its 1 known item",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := redeployment{
				to: &config.Deployment{}, command: &pb.Deploy{Sources: test.after},
				records: ledger.RecordsFor(s, test.after, nil), undecided: ledger.UndecidedOf(s),
			}
			if got := e.effects(s); !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

// The same file is deployed again, with other settings.
func TestFormerNameAppliesOnce(t *testing.T) {
	d, _ := deploymentOf(map[string]string{"a": "bank was b", "b": "bank was a", "c": "bank was d"})
	before, _ := deploymentOf(map[string]string{"a": "bank was b", "b": "bank"})
	if got, want := earlierNames(d, before), map[string]string{"b": "a", "c": "d"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestResponsesAreNotOwedToTheLocationsPorts(t *testing.T) {
	delivered := &pb.Fate{State: pb.Fate_DELIVERED, MessageId: "m", Delivered: []string{"erp"}}
	fates := map[string]*pb.Fate{"order.json": delivered, "resend:m": delivered}
	e := &redeployment{to: &config.Deployment{}}
	if got := e.lacking(maps.All(fates), []string{"lookup"}); got != 1 {
		t.Errorf("got %d items, want 1", got)
	}
}

func TestEffectsNameALocalDirectoryByItsPath(t *testing.T) {
	for want, before := range map[string]map[string]*pb.Source{
		"location a reads /a again, from which 1 item is known":                                                        nil,
		"location a now reads /a, from which 1 item is known; 0 items stay known from /b in case it is deployed again": {"a": {Identity: "file://", Folder: "/b"}},
	} {
		s := &pb.State{
			Version: ledger.MachineVersion, Deployments: []*pb.Deployment{{Version: 2, Sources: before}},
			Records:   map[string]*pb.Record{"first": {Location: "a", Source: "file://", Folder: "/a", Deployment: 1}},
			Locations: map[string]*pb.Location{"first": {Fates: map[string]*pb.Fate{"one": {State: pb.Fate_DELIVERED}}}},
		}
		d, _ := deploymentOf(map[string]string{"a": "file://"})
		c := &pb.Deploy{Sources: map[string]*pb.Source{"a": {Identity: "file://", Folder: "/a"}}}
		e := redeployment{to: d, command: c, records: map[string]string{"a": "first"}}
		if got := strings.Join(e.effects(s), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
