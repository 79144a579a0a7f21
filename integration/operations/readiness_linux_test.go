package operations

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Each node reads the port's directory from a file in its own working directory. This simulates
// a mount that differs between machines.
const drilled = `
hosts: {intake: {clustered: true, preferred_owners: [OWNER], failback: immediate}}
receive_locations:
  orders: {host: intake, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [erp]}
send_ports:
  erp: {host: intake, adapter: file, endpoint: {directory: "${file:/proc/self/cwd/mount}", name: "{{file.name}}", if_exists: replace}}
`

// admit joins a new node to the cluster of m and starts it.
func (m *machine) admit(flags ...string) *machine {
	m.t.Helper()
	added := newMachine(m.t)
	join := strings.Fields(m.Run("cluster", "token"))[1:5]
	added.Create(append(join, flags...)...)
	added.Start()
	return added
}

// drill repeats a drill until it has the wanted outcome: under load a node may be suspect for a moment.
func (m *machine) drill(want func(*api.Drill) bool, flags ...string) *api.Drill {
	m.t.Helper()
	var d *api.Drill
	await.Success(m.t, testcluster.Timeout, func() error {
		out, err := m.Try(append([]string{"host", "drill", "intake", "-o", "json"}, flags...)...)
		if d = new(api.Drill); json.Unmarshal([]byte(out), d) != nil || !d.Recorded || !want(d) {
			return errors.New("unexpected drill: " + out)
		}
		if d.Passed != (err == nil) {
			m.t.Errorf("the drill exits with %v: %s", err, out)
		}
		return nil
	})
	return d
}

func TestReadinessAndDrillDetectFailoverProblems(t *testing.T) {
	t.Parallel()
	a := newMachine(t)
	a.Init("edi")
	a.startHealthy()
	b := a.admit()
	a.AwaitOutput(onlyTwoNodes, "status")
	a.AwaitOutput("does not survive the loss of", "doctor")
	witness := a.admit("--witness")
	a.AwaitOutput("nothing needs attention", "status")

	in, out := a.folder("in"), a.folder("out")
	a.file("mount", filepath.Join(a.Dir, "out"))
	a.deploy(strings.Replace(drilled, "OWNER", a.Name, 1))
	witness.AwaitOutput("node "+b.Name+" cannot resolve a reference (file /proc/self/cwd/mount does not exist", "status")
	a.AwaitOutput("host intake may stall", "node", "show", a.Name)

	b.file("mount", filepath.Join(a.Dir, "not-mounted"))
	a.AwaitOutput("nothing stops and nothing is lost", "node", "show", a.Name)
	failed := witness.drill(func(d *api.Drill) bool { return strings.Contains(d.Summary, "on "+b.Name+", port erp: ") }, "--move")
	if failed.Passed || len(failed.Moves) > 0 {
		t.Errorf("a drill with a missing directory: %+v", failed)
	}
	if _, err := os.Stat(filepath.Join(a.Dir, "not-mounted")); err == nil {
		t.Error("the drill created the directory")
	}
	a.AwaitOutput("host intake failed its failover drill", "status")
	a.AwaitOutput("port erp", "events", "--kind", "drill-failed")

	b.file("mount", filepath.Join(a.Dir, "out"))
	in.put("1", "2")
	passed := b.drill(func(d *api.Drill) bool { return d.Passed }, "--move")
	if len(passed.Moves) != 2 || passed.Moves[0].From != passed.Moves[1].To {
		t.Errorf("moves are %+v, want there and back", passed.Moves)
	}
	out.has("1", "2")
	a.AwaitOutput(`"pinned": ""`, "host", "show", "intake", "-o", "json")
	a.AwaitOutput("last drill passed", "host", "show", "intake")

	a.AwaitOutput("If you stop "+b.Name+" now, nothing stops", "node", "drain", b.Name)
	a.AwaitOutput("host intake stops", "node", "show", a.Name)
	a.Run("node", "resume", b.Name)
	a.AwaitOutput("nothing needs attention", "status")
	witness.Stop()
	a.AwaitOutput("node "+witness.Name+" is shut down: if ", "status")
}
