package planning

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// stepsWorld is the input of a plan with steps on location a and port out, and none on location b.
type stepsWorld struct {
	*config.Deployment
	secret uint64
	binary string
}

func newStepsWorld() *stepsWorld {
	steps := []config.Step{{Step: "map", Files: []string{"a.xsl"}, With: map[string]any{"key": "${secret:key}"}}}
	return &stepsWorld{Deployment: &config.Deployment{
		Hosts: map[string]config.Host{"in": {Clustered: true, Failback: config.Failback{Mode: config.FailbackNever}}},
		ReceiveLocations: map[string]config.ReceiveLocation{
			"a": {Host: "in", Adapter: "ftp", Enabled: true, To: []string{"out"}, Steps: steps},
			"b": {Host: "in", Adapter: "ftp", Enabled: true, To: []string{"out"}},
		},
		SendPorts:    map[string]config.SendPort{"out": {Host: "in", Adapter: "ftp", Steps: steps}},
		StepAdapters: map[string]string{"map": "kit"}, Files: map[string][]byte{"a.xsl": []byte("one")},
	}}
}

func (w *stepsWorld) node() Node {
	return Node{
		Adapter: func(name string) (string, bool) { return map[string]string{"kit": w.binary}[name], true },
		Stopped: func(string, bool) bool { return false },
	}
}

func (w *stepsWorld) plan(t *testing.T) *Group {
	t.Helper()
	v := &deployed.Version{Deployment: w.Deployment, Groups: w.Groups(), Routes: w.RouteTable}
	g, err := Of("in", Facts{holders: map[string]string{"a": "in", "b": "in"}, secrets: map[string]uint64{"key": w.secret}}, v, w.node())
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestChangedStepsRestartOnlyTheirLocation(t *testing.T) {
	before := newStepsWorld().plan(t)
	for name, change := range map[string]func(*stepsWorld){
		"file":   func(w *stepsWorld) { w.Files["a.xsl"] = []byte("two") },
		"secret": func(w *stepsWorld) { w.secret++ },
		"binary": func(w *stepsWorld) { w.binary = "rebuilt" },
	} {
		w := newStepsWorld()
		change(w)
		after := w.plan(t)
		for i, e := range after.Hosts[0].Endpoints["ftp"] {
			if restarts := e.Fingerprint != before.Hosts[0].Endpoints["ftp"][i].Fingerprint; restarts != (e.Name == "a") {
				t.Errorf("%s: endpoint %s restarts: %v", name, e.Name, restarts)
			}
		}
		if after.PortSteps["out"].Fingerprint == before.PortSteps["out"].Fingerprint || after.PortFingerprints["out"] == before.PortFingerprints["out"] {
			t.Errorf("%s: the port keeps its steps", name)
		}
		if newProcess := after.PortSteps["out"].Process != before.PortSteps["out"].Process; newProcess != (name == "binary") {
			t.Errorf("%s: the steps get a new process: %v", name, newProcess)
		}
	}
}

type fixedLedger struct{ *pb.State }

func (l fixedLedger) View(fn func(*pb.State)) { fn(l.State) }

func TestEarlierStepsAreFoundByID(t *testing.T) {
	w, state := newStepsWorld(), &pb.State{}
	ids := map[string]uint64{"never deployed": 1}
	for i, content := range []string{"one", "two", "three"} {
		w.Files["a.xsl"] = []byte(content)
		parsed, err := w.Encode()
		if err != nil {
			t.Fatal(err)
		}
		ids[content] = w.plan(t).Locations[0].StepsID
		state.Deployments = append(state.Deployments, &pb.Deployment{Version: uint64(i + 1), Parsed: parsed})
	}
	cache := deployed.New(fixedLedger{state}, slog.New(slog.DiscardHandler))
	for content, id := range ids {
		var steps *Steps
		found := cache.FindRetained(func(v *deployed.Version) bool {
			steps = StepsWithID(id, Facts{}, v, w.node())
			return steps != nil
		})
		if found != (id != 1) || found && string(steps.Files["a.xsl"]) != content {
			t.Errorf("%s: got %+v", content, steps)
		}
	}
	if got := cache.Newest().Number; got != 3 {
		t.Errorf("the newest deployment is %d after the search, want 3", got)
	}
}
