package planning

import (
	"log/slog"
	"maps"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

const source = `
hosts: {h: {clustered: true, group: edi}, k: {clustered: true, group: edi}, everywhere: {}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: /in}, to: [out], attention_after: 1h}
send_ports:
  out: {host: k, adapter: file, endpoint: {directory: /out}}
  relay: {host: everywhere, adapter: ftp, endpoint: {host: ftp.example}}
`

// place holds the inputs of a plan.
type place struct {
	source  string
	state   *pb.State
	witness bool
	file    string // the checksum of adapter file
	ftp     bool   // the node has adapter ftp
	schemas map[string]config.AdapterFacts
	later   []*pb.Deployment // of other applications
}

func (p place) View(look func(*pb.State)) { look(p.state) }

func (p place) plan(t *testing.T, group string) *Group {
	t.Helper()
	d, err := config.ParseDeployment("a.yaml", []byte(p.source), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := d.EncodeForLedger()
	if err != nil {
		t.Fatal(err)
	}
	p.state.Deployments = append([]*pb.Deployment{{Version: 7, AtMs: 7000, Parsed: parsed}}, p.later...)
	var g *Group
	c := deployed.New(p, slog.New(slog.DiscardHandler))
	c.View(func(s *pb.State) {
		g, err = Of(group, FactsOf(s, group), c.Now(s), Node{
			Witness: p.witness,
			Schemas: p.schemas,
			Adapter: func(name string) (string, bool) { return p.file, name == "file" || p.ftp },
			Stopped: func(string, bool) bool { return false },
		})
	})
	if err != nil || g.Version != 7+uint64(len(p.later)) {
		t.Fatalf("version %d, %v", g.Version, err)
	}
	return g
}

func (g *Group) text() string {
	var words []string
	for _, h := range g.Hosts {
		words = append(words, h.Name)
	}
	for _, l := range g.Locations {
		words = append(words, "reads "+l.Name)
	}
	for _, l := range g.Foreign {
		words = append(words, "yields "+l)
	}
	return strings.Join(words, ", ")
}

func TestPlanFollowsLedgerState(t *testing.T) {
	held := map[string]string{"in": "edi"}
	for name, test := range map[string]struct {
		place place
		group string
		want  string
	}{
		"a group": {place{state: &pb.State{Holders: held}}, "edi", "h, k, reads in"},
		"a location that another group still holds": {place{state: &pb.State{Holders: map[string]string{"in": "old"}}}, "edi", "h, k"},
		"the group that holds it":                   {place{state: &pb.State{Holders: map[string]string{"in": "old"}}}, "old", "yields in"},
		"a stopped host":                            {place{state: &pb.State{Holders: held, Hosts: map[string]*pb.Host{"h": {Stopped: true}}}}, "edi", "k"},
		"hosts that are not clustered":              {place{state: &pb.State{}, ftp: true}, ownership.Local, "everywhere"},
		"the same without their adapter":            {place{state: &pb.State{}}, ownership.Local, ""},
		"the same on a witness":                     {place{state: &pb.State{}, ftp: true, witness: true}, ownership.Local, ""},
	} {
		t.Run(name, func(t *testing.T) {
			test.place.source = source
			if got := test.place.plan(t, test.group).text(); got != test.want {
				t.Errorf("runs %q, want %q", got, test.want)
			}
		})
	}
}

func TestFingerprintChangesOnlyWhenRestartIsNeeded(t *testing.T) {
	print := func(change func(*place)) string {
		p := place{source: source, state: &pb.State{Holders: map[string]string{"in": "edi"}}, file: "1"}
		change(&p)
		return p.plan(t, "edi").Fingerprint
	}
	edit := func(from, to string) func(*place) {
		return func(p *place) { p.source = strings.Replace(p.source, from, to, 1) }
	}
	before := print(func(*place) {})
	for name, test := range map[string]struct {
		change func(*place)
		anew   bool
	}{
		"another folder":                  {edit("/in", "/there"), true},
		"a rebuilt adapter":               {func(p *place) { p.file = "2" }, true},
		"a port's retries":                {edit("directory: /out}", "directory: /out}, retry: {attempts: 9}"), false},
		"a port's rate":                   {edit("directory: /out}", "directory: /out}, rate: 9/s"), true},
		"when items need attention":       {edit("1h", "2h"), false},
		"an endpoint that others use":     {edit("ftp.example", "sftp.example"), false},
		"the same deployment another day": {func(p *place) { p.state.Index = 99 }, false},
	} {
		if anew := print(test.change) != before; anew != test.anew {
			t.Errorf("%s: restart = %v, want %v", name, anew, test.anew)
		}
	}
}

func TestPlanUsesTheDefaultsOfTheNodesAdapters(t *testing.T) {
	schema := []byte(`{"properties": {"directory": {"x-fairlead-in-flight": 128}}}`)
	g := place{
		source: source, state: &pb.State{Holders: map[string]string{"in": "edi"}},
		schemas: map[string]config.AdapterFacts{"file": {ReceiveSchema: schema, SendSchema: schema}},
	}.plan(t, "edi")
	for _, h := range g.Hosts {
		if e := h.Endpoints["file"][0]; e.MaxInFlight != 128 {
			t.Errorf("max_in_flight of %s = %d, want 128", e.Name, e.MaxInFlight)
		}
	}
}

func TestSourceThatWidensStartsWithTheGeneralLimit(t *testing.T) {
	for widens, want := range map[string]int{"false": 256, "true": 16} {
		schema := []byte(`{"x-fairlead-in-flight-rule": {"defaults": "0.7", "messages": 256, "widens": ` + widens + `}}`)
		g := place{
			source: `defaults: "0.7"` + source, state: &pb.State{Holders: map[string]string{"in": "edi"}},
			schemas: map[string]config.AdapterFacts{"file": {ReceiveSchema: schema, SendSchema: schema}},
		}.plan(t, "edi")
		if e := g.Hosts[0].Endpoints["file"][0]; e.Name != "in" || e.MaxInFlight != want {
			t.Errorf("widens %s: max_in_flight of %s = %d, want %d", widens, e.Name, e.MaxInFlight, want)
		}
	}
}

func TestDescriptionRestartsNothing(t *testing.T) {
	p := place{source: source, state: &pb.State{Holders: map[string]string{"in": "edi"}}}
	before := p.plan(t, "edi")
	p.source = strings.ReplaceAll(source, "adapter:", "description: Call Anna, adapter:")
	after := p.plan(t, "edi")
	if after.Fingerprint != before.Fingerprint {
		t.Error("a description changed the group's fingerprint")
	}
	if len(after.PortFingerprints) == 0 || !maps.Equal(after.PortFingerprints, before.PortFingerprints) {
		t.Errorf("the ports' fingerprints are %v, want %v", after.PortFingerprints, before.PortFingerprints)
	}
}

func TestPortNamesTheDeploymentOfItsOwnApplication(t *testing.T) {
	p := place{
		source: "send_ports: {out: {adapter: file, endpoint: {directory: /out}}}", state: &pb.State{},
		later: []*pb.Deployment{{Version: 8, AtMs: 8000, Application: "other", Parsed: []byte("{}")}},
	}
	if port := p.plan(t, "main").Ports["out"]; port.Deployment != 7 || port.DeployedAt.UnixMilli() != 7000 {
		t.Errorf("got deployment %d at %v, want 7", port.Deployment, port.DeployedAt)
	}
}

func TestPortOnlyReadsIfItsAdapterSaysSo(t *testing.T) {
	facts := config.AdapterFacts{SendSchema: []byte(`{"x-fairlead-read-only-if": {"required": ["directory"]}}`)}
	schemas := map[string]config.AdapterFacts{"file": facts, "ftp": facts}
	g := place{source: source, state: &pb.State{}, schemas: schemas}.plan(t, "edi")
	for port, want := range map[string]bool{"out": true, "relay": false} {
		if got := g.Ports[port].OnlyReads(); got != want {
			t.Errorf("port %s only reads: %t, want %t", port, got, want)
		}
	}
}
