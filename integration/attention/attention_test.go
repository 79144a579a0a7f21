package attention

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// stall is one way for processing to stop.
type stall struct {
	name string
	// cause triggers the stall in a separate folder.
	cause func(p *site, folder string)
	// alert is the expected alert text. The test runs the command that the alert suggests. fix
	// repairs anything outside Fairlead, or makes a choice that the alert leaves open; it is nil
	// if the command is enough.
	alert string
	fix   func(p *site, folder string)
}

// restarted is a host change that restarts the host's processes.
const restarted = "clustered: true, limits: {memory: 1GiB}"

var ways = []stall{
	{"an abandoned partial upload", func(p *site, f string) {
		p.deploy(f)
		p.put(f + "/in/a.edi.part")
	}, "location in has not delivered 1 item", func(p *site, f string) { p.rename(f+"/in/a.edi.part", f+"/in/a.edi") }},

	{"a pattern that matches nothing", func(p *site, f string) {
		p.deploy(f)
		p.put(f + "/in/a.txt")
	}, `it skips 1 item, such as a.txt, because of pattern "*.edi"`, func(p *site, f string) { p.deploy(f, "*.edi", "*.txt") }},

	{"nothing comes", func(p *site, f string) { p.deploy(f, "to: [out]", "to: [out]\n    expect: [{every: 4s}]") },
		"expected items are overdue", func(p *site, f string) {
			p.putUntilClear(f + "/in")
			p.deploy(f) // or the next item would soon be overdue
		}},

	{"a location that is stopped", func(p *site, f string) {
		p.deploy(f)
		p.run("location", "stop", "in")
	}, "location in was stopped by an operator", nil},

	{"an unavailable source", func(p *site, f string) {
		p.deploy(f)
		p.rename(f+"/in", f+"/away")
	}, "location in is failing", func(p *site, f string) { p.rename(f+"/away", f+"/in") }},

	{"an item that no route matches", func(p *site, f string) {
		p.deploy(f, "to: [out]", "track: headers", "send_ports:", "routes: [{when: 'location == \"x\"', to: [out]}]\nsend_ports:")
		p.put(f + "/in/a.edi")
	}, "location in has 1 suspended message: a.edi (", func(p *site, _ string) { p.run("message", "discard", "--all", "--yes") }},

	{"items blocked by a suspended message", func(p *site, f string) {
		p.deploy(f, "to: [out]", "ordered: true\n    on_failure: hold", "send_ports:",
			"routes: [{when: 'context[\"file.name\"] != \"a.edi\"', to: [out]}]\nsend_ports:")
		p.put(f + "/in/a.edi")
		p.await("1 suspended message")
		p.put(f + "/in/b.edi")
	}, "held behind a suspended message", func(p *site, _ string) { p.run("message", "discard", "--all", "--yes") }},

	{"an item whose location was removed", func(p *site, f string) {
		p.deploy(f, "to: [out]", "track: headers", "send_ports:", "routes: [{when: 'location == \"x\"', to: [out]}]\nsend_ports:")
		p.put(f + "/in/a.edi")
		p.await("1 suspended message")
		p.deploy(f, "  in:\n", "  other:\n", f+"/in", f)
	}, "no deployed location reads", func(p *site, _ string) { p.run("message", "discard", "--all", "--yes") }},

	{"a port that is stopped", func(p *site, f string) {
		p.deploy(f)
		p.run("port", "stop", "out")
	}, "port out was stopped by an operator", nil},

	{"an unavailable destination", func(p *site, f string) {
		p.deploy(f)
		p.rename(f+"/out", f+"/away")
		p.put(f + "/in/a.edi")
	}, "as a result, location in has not delivered 1 item", func(p *site, f string) { p.rename(f+"/away", f+"/out") }},

	{"a host that is stopped", func(p *site, f string) {
		p.deploy(f)
		p.run("host", "stop", "h")
	}, "host h was stopped by an operator", nil},

	{"a host that no node may own", func(p *site, f string) {
		p.deploy(f, "hosts: {h: {clustered: true}}", "hosts: {h: {clustered: true}, apart: {clustered: true, anti_affinity: [{group: h, hard: true}]}}",
			"out: {host: h", "out: {host: apart")
	}, "is unowned", func(p *site, f string) { p.deploy(f) }},

	{"an in-doubt message", func(p *site, f string) {
		p.deploy(f, `/out"}`, `/out", name: all.log, if_exists: append}`, // a port that stages leaves no doubt
			"hosts: {", "hosts: {sender: {clustered: true}, ", "out: {host: h", "out: {host: sender")
		p.put(f + "/in/first.edi")
		p.arrives(f + "/out")
		p.awaitInFlight("first.edi", false)
		if err := syscall.Kill(p.process("sender"), syscall.SIGSTOP); err != nil { // the next send gets no answer
			p.t.Fatal(err)
		}
		p.rename(f+"/out", f+"/away")
		p.put(f + "/in/a.edi")
		p.awaitInFlight("a.edi", true)
		p.restart(0)
		p.await("port out is") // the new owner has tried, too
	}, "as a result, location in has 1 message in doubt", func(p *site, f string) {
		p.rename(f+"/away", f+"/out")
		p.await("may have delivered")
		p.mustRun("port", "acknowledge", "out")
	}},

	{"a process stuck on a hung share", func(p *site, f string) {
		p.deploy(f)
		pid := p.process("h")
		p.hold(pid)
		p.deploy(f, "clustered: true", restarted)
	}, "has a stuck process", func(p *site, f string) {
		p.release()
		p.put(f + "/in/a.edi")
		p.arrives(f + "/out")
	}},

	{"a changed location whose secret is missing", func(p *site, f string) {
		p.deploy(f)
		p.deploy(f, `pattern: "*.edi"`, `pattern: "${file:`+p.path(f+"/pattern")+`}"`)
	}, "does not exist on this node", func(p *site, f string) {
		if err := os.WriteFile(p.path(f+"/pattern"), []byte("*.edi"), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}},

	{"a host whose secret is missing", func(p *site, f string) {
		p.deploy(f, "clustered: true", restarted, `pattern: "*.edi"`, `pattern: "${file:`+p.path(f+"/pattern")+`}"`)
	}, "host h has failed", func(p *site, f string) {
		if err := os.WriteFile(p.path(f+"/pattern"), []byte("*.edi"), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}},

	{"a node that is paused", func(p *site, f string) {
		p.deploy(f)
		p.run("node", "pause", "node-a")
	}, "node node-a is paused", nil},

	{"a node that is drained", func(p *site, f string) {
		p.deploy(f)
		p.run("node", "drain", "node-a", "--timeout", "1s")
	}, "node node-a is draining", nil},
}

func TestEveryStallRaisesAlertWithFix(t *testing.T) {
	t.Parallel()
	p := start(t, 1)
	for _, w := range ways {
		t.Run(w.name, func(t *testing.T) {
			p.t = t
			folder := strings.ReplaceAll(w.name, " ", "-")
			w.cause(p, folder)
			line := p.await(w.alert)
			t.Log(line)
			if strings.HasPrefix(w.alert, "as a result") {
				if out, _ := p.run("status", "-o", "json"); !strings.Contains(out, `"caused_by"`) {
					t.Errorf("scripts cannot see the absorbed alert:\n%s", out)
				}
			}
			words := suggestedCommand(line)
			if len(words) == 0 && !strings.Contains(line, "change ") && !strings.Contains(line, "automatically") {
				t.Errorf("the alert suggests no fix: %s", line)
			}
			if len(words) > 0 {
				if out, status := p.run(words...); status != 0 {
					t.Errorf("%v: exit status %d\n%s", words, status, out)
				}
			}
			if w.fix != nil {
				w.fix(p, folder)
			}
			p.await(nothing)
		})
	}
}

func TestStalledNodesRaiseAlerts(t *testing.T) {
	t.Parallel()
	p := start(t, 3, testcluster.Failover)
	p.deploy("three")
	p.await(nothing)
	p.failOverFromHungShare()
	p.goBackToTheOnlyCopy()
	p.useAnotherProfile(2)
	p.crashRepeatedly(2)
	kill := func(i int) {
		t.Helper()
		if err := p.c.Nodes[i].Kill(); err != nil {
			t.Fatal(err)
		}
	}
	kill(0)
	// Once the node's lease has expired, the alert also says when.
	if line := p.await("node " + p.c.Nodes[0].Name + " is dead"); !strings.Contains(line, "start it") {
		t.Errorf("the alert suggests no fix: %s", line)
	}
	kill(1)
	t.Log(p.await("no quorum"))
	if out, status := p.run("host", "list"); status != 3 || strings.Contains(out, "starting") {
		t.Errorf("host list without a quorum: exit status %d, want 3\n%s", status, out)
	}
	p.startNode(0)
	p.startNode(1)
	p.await(nothing)
}

// goBackToTheOnlyCopy removes an item from its source during delivery, then moves the host away
// from the node that has the content.
func (p *site) goBackToTheOnlyCopy() {
	p.t.Helper()
	first := p.owner("h")
	p.rename("three/out", "three/away")
	p.put("three/in/a.edi")
	p.await("port out is")
	if err := os.Remove(p.path("three/in/a.edi")); err != nil {
		p.t.Fatal(err)
	}
	p.await("the only copy of the content is on the disk of node " + first)
	for _, n := range p.c.Nodes {
		if n.Name != first {
			p.mustRun("host", "move", "h", n.Name)
			break
		}
	}
	line := p.await("the only copy of the content is on the disk of node " + first)
	p.t.Log(line)
	p.mustRun(suggestedCommand(line)...)
	p.rename("three/away", "three/out")
	p.arrives("three/out")
	p.mustRun("host", "resume", "h")
	p.await(nothing)
}

// useAnotherProfile starts a node whose node file sets a profile that the cluster's setting
// overrides.
func (p *site) useAnotherProfile(i int) {
	p.t.Helper()
	n := p.c.Nodes[i]
	edit := func(from, to string) {
		p.t.Helper()
		if err := n.Kill(); err != nil {
			p.t.Fatal(err)
		}
		p.edit(n.Dir+"/node.yaml", from, to)
		p.startNode(i)
	}
	edit("profile: lan", "profile: wan")
	p.await(nothing)
	if out, _ := p.run("cluster", "settings"); !strings.Contains(out, "is ignored in the node files of "+n.Name+" (wan)") {
		p.t.Errorf("the cluster settings do not mention the node file of %s:\n%s", n.Name, out)
	}
	edit("profile: wan", "profile: lan")
	p.await(nothing)
}

// crashRepeatedly kills a node until the cluster quarantines it.
func (p *site) crashRepeatedly(i int) {
	p.t.Helper()
	name := p.c.Nodes[i].Name
	for range 5 {
		p.restart(i)
		if p.await(nothing, "node "+name+" is quarantined") != nothing {
			break
		}
	}
	// A node that has just restarted omits the command until it has found the quorum.
	line := p.await(": fairlead node uncordon " + name)
	p.t.Log(line)
	p.mustRun(suggestedCommand(line)...)
	p.await(nothing)
}

func TestNotificationFailureRaisesAlert(t *testing.T) {
	t.Parallel()
	p := start(t, 1)
	refuses := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	t.Cleanup(refuses.Close)
	file := p.c.Nodes[0].Dir + "/node.yaml"
	p.edit(file, "log: {", "notify: {url: '"+refuses.URL+"'}\nlog: {")
	p.restart(0)
	p.await(": quorum, leader")
	p.deploy("mute")
	p.rename("mute/in", "mute/away")
	t.Log(p.await("node node-a cannot send notifications"))
	p.rename("mute/away", "mute/in")
	p.edit(file, "notify:", "# notify:")
	p.restart(0)
	p.await(nothing)
}
