package operations

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Each node reads the port's directory from a file in its own working directory. This simulates
// a mount that differs between machines.
const drilled = `
hosts: {intake: {clustered: true, preferred_owners: [OWNER], failback: immediate}}
receive_locations:
  orders: {host: intake, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [erp]}
send_ports:
  erp: {host: intake, adapter: file, endpoint: {directory: "${file:/proc/self/cwd/mount}", name: "{{file.name}}"}}
`

func (m *machine) nodeName() string { return "node-" + filepath.Base(m.dir)[3:] }

// admit joins a new node to the cluster of m and starts it.
func (m *machine) admit(flags ...string) *machine {
	m.t.Helper()
	added := newMachine(m.t)
	join := strings.Fields(m.run("cluster", "token"))[1:5]
	added.make(append(append(join, "--host", "127.0.0.1"), flags...)...)
	added.startNode()
	return added
}

// drill repeats a drill until it has the wanted outcome: under load a node may be suspect for a moment.
func (m *machine) drill(want func(*api.Drill) bool, flags ...string) *api.Drill {
	m.t.Helper()
	var d *api.Drill
	until(m.t, func() string {
		out, err := m.try(append([]string{"host", "drill", "intake", "-o", "json"}, flags...)...)
		if d = new(api.Drill); json.Unmarshal([]byte(out), d) != nil || !d.Recorded || !want(d) {
			return "unexpected drill: " + out
		}
		if d.Passed != (err == nil) {
			m.t.Errorf("the drill exits with %v: %s", err, out)
		}
		return ""
	})
	return d
}

func TestReadinessAndDrillDetectFailoverProblems(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	t.Parallel()
	a := newMachine(t)
	a.make("cluster", "init", "edi", "--host", "127.0.0.1", "--profile", "lan")
	a.start()
	b := a.admit()
	a.awaitOutput(onlyTwoNodes, "status")
	a.awaitOutput("does not survive the loss of", "doctor")
	witness := a.admit("--witness")
	a.awaitOutput("nothing needs attention", "status")

	in, out := a.folder("in"), a.folder("out")
	a.file("mount", filepath.Join(a.dir, "out"))
	a.deploy(strings.Replace(drilled, "OWNER", a.nodeName(), 1))
	witness.awaitOutput("node "+b.nodeName()+" cannot resolve a reference (file /proc/self/cwd/mount does not exist", "status")
	a.awaitOutput("host intake may stall", "node", "show", a.nodeName())

	b.file("mount", filepath.Join(a.dir, "not-mounted"))
	a.awaitOutput("nothing stops and nothing is lost", "node", "show", a.nodeName())
	failed := witness.drill(func(d *api.Drill) bool { return strings.Contains(d.Summary, "on "+b.nodeName()+", port erp: ") }, "--move")
	if failed.Passed || len(failed.Moves) > 0 {
		t.Errorf("a drill with a missing directory: %+v", failed)
	}
	if _, err := os.Stat(filepath.Join(a.dir, "not-mounted")); err == nil {
		t.Error("the drill created the directory")
	}
	a.awaitOutput("host intake failed its failover drill", "status")
	a.awaitOutput("port erp", "events", "--kind", "drill-failed")

	b.file("mount", filepath.Join(a.dir, "out"))
	in.put("1", "2")
	passed := b.drill(func(d *api.Drill) bool { return d.Passed }, "--move")
	if len(passed.Moves) != 2 || passed.Moves[0].From != passed.Moves[1].To {
		t.Errorf("moves are %+v, want there and back", passed.Moves)
	}
	out.has("1", "2")
	a.awaitOutput(`"pinned": ""`, "host", "show", "intake", "-o", "json")
	a.awaitOutput("last drill passed", "host", "show", "intake")

	a.awaitOutput("If you stop "+b.nodeName()+" now, nothing stops", "node", "drain", b.nodeName())
	a.awaitOutput("host intake stops", "node", "show", a.nodeName())
	a.run("node", "resume", b.nodeName())
	a.awaitOutput("nothing needs attention", "status")
	witness.stop()
	a.awaitOutput("node "+witness.nodeName()+" is shut down: if ", "status")
}
