//go:build linux

package week

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// A mishap is an event of an ordinary week. Afterward, every item must arrive and the status must be clean.
type mishap struct {
	name string
	// A mishap of one flow sets applies and run. Each flow goes through these at its own pace.
	applies func(*application) bool
	run     func(*application)
	// A mishap of the cluster sets runCluster, and affects all flows together.
	runCluster func(*testing.T, *week)

	// extraCalls is how often an HTTP request may be repeated.
	extraCalls int
	// extraLookups applies only to lookups, which each new owner asks again.
	extraLookups int
	// inDoubt selects the ports that may deliver a duplicate if they report it.
	inDoubt func(*endpoint) bool
	// suspends means that the operator must expect suspended messages, and can discard them.
	suspends bool
	// crashes means that history may be lost from then on.
	crashes bool
}

var mishaps = []mishap{
	{name: "paused-upload", run: pauseUpload, applies: func(a *application) bool { return a.locations[0].pauses }},
	{name: "outage", run: correctDuringOutage, applies: has(canFail)},
	{name: "bad-message", run: sendBadMessage, applies: func(a *application) bool { return a.spoil != nil }, suspends: true},
	{name: "gateway-timeout", run: timeOutGateway, applies: has(func(e *endpoint) bool { return e.service != nil }), extraCalls: 3,
		inDoubt: func(e *endpoint) bool { return e.service != nil && e.atLeastOnce }},
	{name: "slow-port", run: slowDownPorts, applies: has(canSlowDown)},
	{name: "mailbox-reader", run: readWaitingMail, applies: has(func(e *endpoint) bool { return e.readMail != nil })},
	{name: "password", run: changePasswords, applies: has(func(e *endpoint) bool { return e.changePassword != nil })},
	{name: "drain", runCluster: drainNodes, extraLookups: nodes},
	{name: "kill", runCluster: killNodes, crashes: true, extraCalls: nodes, inDoubt: func(e *endpoint) bool { return e.atLeastOnce }},
	{name: "power-cut", runCluster: cutPower, crashes: true, extraCalls: 1, inDoubt: func(e *endpoint) bool { return e.atLeastOnce }},
	{name: "restore", runCluster: restoreBackup, crashes: true, extraCalls: 1, inDoubt: func(*endpoint) bool { return true }, suspends: true},
}

func has(matches func(*endpoint) bool) func(*application) bool {
	return func(a *application) bool { return slices.ContainsFunc(a.endpoints(), matches) }
}

func isLookup(e *endpoint) bool    { return e.isPort && e.Properties["method"] == "GET" }
func canFail(e *endpoint) bool     { return e.isPort && e.setDown != nil }
func canSlowDown(e *endpoint) bool { return e.isPort && e.proxy != nil }

const (
	// pickupTime is a little longer than the default wait for a file to be complete.
	pickupTime = 35 * time.Second
	slowRTT    = 500 * time.Millisecond
)

// pauseUpload stalls an upload twice, which together takes longer than a poll interval.
func pauseUpload(a *application) {
	a.send(1, func(it *item) { it.pause = 20 * time.Second })
}

// correctDuringOutage builds a backlog that exceeds the default max_in_flight, and corrects half of it.
func correctDuringOutage(a *application) {
	source := a.locations[0]
	a.queueUp(20)
	// A listener's backlog is with its callers, and a batch counts as one message.
	if source.Adapter != "http" && a.ports[0].Batch == nil && source.Properties["batch"] == nil {
		a.checkStatus(30*time.Second, func(s status) []finding { return s.judgeBacklog(a.items) })
	}
	correctable := slices.DeleteFunc(slices.Clone(a.items[:10]), func(it *item) bool { return !a.sourceOf(it).versions })
	if len(correctable) > 0 {
		for _, it := range correctable {
			a.put(&item{record: it.record, version: 2})
		}
		a.pollNow()
		time.Sleep(pickupTime) // the outage lasts until both versions can be in flight
	}
	a.setDown(false)
	for _, p := range a.ports {
		if p.property("if_exists") == "fail" && p.property("name") == "{{filename}}" {
			a.retryEarly(p)
		}
	}
}

// retryEarly saves the five minutes that a version waits if the consumer had not yet collected the other one.
func (a *application) retryEarly(port *endpoint) {
	a.await(patience, func(s status) bool {
		for _, m := range a.messages(api.MessageInFlight) {
			if len(m.Waits) == 1 && m.Waits[0].Cause == "retry" {
				a.week.cli(a.t).Try("message", "resume", m.ID, "--to", port.fullName())
			}
		}
		return a.delivered() && s.undelivered == 0
	})
}

// queueUp starts an outage, sends records, and waits until a port fails on them.
func (a *application) queueUp(records int) {
	a.setDown(true)
	a.send(records)
	a.pollNow()
	if has(canFail)(a) {
		a.awaitAlert("port-failing", a.name)
	} else {
		a.awaitDelivery()
	}
}

// sendBadMessage sends one bad message among twenty. It must be suspended and readable, and block no other.
func sendBadMessage(a *application) {
	a.send(4)
	a.send(1, a.spoil, func(it *item) { it.outputs = nil })
	a.send(15)
	a.pollNow()
	if !a.awaitItems(func(status) {}) {
		a.report(finding{"blocked", "good messages are waiting behind the bad one"})
	}
	a.awaitAlert("messages-suspended", a.name)
	for _, m := range a.messages(api.MessageSuspended) {
		if out, err := a.week.cli(a.t).Try("message", "content", m.ID); err != nil {
			a.report(finding{"unreadable", out})
		}
	}
}

// timeOutGateway answers every request with 504, from the first one until ten seconds later.
func timeOutGateway(a *application) {
	for _, e := range a.endpoints() {
		if e.service == nil {
			continue
		}
		e.service.timingOut.Store(true)
		a.send(3)
		if !a.await(patience, func(status) bool { return e.service.timeouts.Load() > 0 }) {
			a.t.Errorf("%s has not called its service", e.fullName())
		}
		time.Sleep(10 * time.Second)
		e.service.timingOut.Store(false)
	}
}

func slowDownPorts(a *application) {
	a.setRTT(slowRTT)
	a.send(8)
	a.pollNow()
	a.awaitDelivery()
	a.setRTT(0)
}

// readWaitingMail opens every email in the inbox while the destination is down.
func readWaitingMail(a *application) {
	a.queueUp(40)
	a.locations[0].readMail(a.t)
	a.setDown(false)
}

// changePasswords changes the credentials at the servers. The operator updates each secret after its alert.
func changePasswords(a *application) {
	changed := slices.DeleteFunc(a.endpoints(), func(e *endpoint) bool { return e.changePassword == nil })
	for _, e := range changed {
		a.secrets[e.secret] = e.changePassword(a.t)
		if e.proxy != nil { // end the sessions that are still logged in
			e.proxy.SetDown(true)
			e.proxy.SetDown(false)
		}
	}
	a.send(3)
	a.pollNow()
	updated := map[string]bool{}
	for _, e := range changed {
		if updated[e.secret] { // an earlier endpoint shares it
			continue
		}
		updated[e.secret] = true
		alert := "location-failing"
		if e.isPort {
			alert = "port-failing"
		}
		a.awaitAlert(alert, e.fullName())
		a.week.setSecret(a.t, e.secret, a.secrets[e.secret])
	}
}

func drainNodes(t *testing.T, w *week) {
	disruptEachNode(t, w, func(n *cluster.Node) {
		w.cli(t).Run("node", "drain", n.Name, "--timeout", patience.String())
		w.cli(t).Run("node", "uncordon", n.Name)
	})
}

func killNodes(t *testing.T, w *week) {
	disruptEachNode(t, w, func(n *cluster.Node) {
		must(t, n.Kill())
		w.nodeDisks[n.Name].Cut(t)
		w.awaitHosts(t, n.Name)
		w.cluster.Restart(t, n)
		w.awaitCluster(t)
	})
}

// disruptEachNode disrupts one node after the other, so that every flow loses its owner. To keep
// messages in flight, servers are slow and folders are unavailable.
func disruptEachNode(t *testing.T, w *week, disrupt func(*cluster.Node)) {
	w.each(t, "before", func(a *application) {
		a.queueUp(4)
		a.setRTT(slowRTT)
	})
	for _, n := range w.cluster.Nodes {
		w.each(t, n.Name, func(a *application) {
			for _, p := range a.ports {
				if canSlowDown(p) {
					p.proxy.SetDown(false)
				}
			}
			a.send(2)
		})
		disrupt(n)
	}
	w.each(t, "after", func(a *application) {
		a.setRTT(0)
		a.setDown(false)
	})
}

// restoreBackup follows docs/how-to/backup.md after the loss of every disk. The backup has waiting messages
// that were delivered later, and further items arrive while the cluster is gone.
func restoreBackup(t *testing.T, w *week) {
	cli := w.cli(t)
	must(t, os.WriteFile(filepath.Join(cli.Dir, "passphrase"), []byte(rand.Text()), 0o600))
	w.each(t, "before the backup", func(a *application) { a.queueUp(3) })
	cli.Run("backup", "week.age", "--passphrase-file", "passphrase")
	w.each(t, "after the backup", func(a *application) {
		a.setDown(false)
		a.awaitDelivery()
		a.checkClean()
	})

	for _, n := range w.cluster.Nodes {
		must(t, n.Kill())
		files, _ := filepath.Glob(filepath.Join(n.Dir, "data", "*")) // the directory is a mount point
		for _, file := range files {
			must(t, os.RemoveAll(file))
		}
	}
	stopped := time.Now()
	// FTP reports whole seconds, so a file from the same second would be in doubt.
	await.Every(t.Context(), time.Second, time.Minute, func() bool { return time.Since(stopped) > 2*time.Second })
	w.each(t, "after the loss", func(a *application) { a.send(3) })

	cli.Run("restore", "week.age", "--passphrase-file", "passphrase", "-c", filepath.Join(w.cluster.Nodes[0].Dir, "node.yaml"))
	for _, n := range w.cluster.Nodes {
		w.cluster.Restart(t, n)
	}
	w.awaitCluster(t)
	for _, a := range w.applications {
		if a.counterKey != "" {
			counter := a.name + ".interchange"
			cli.Run("counter", "set", counter, strconv.Itoa(len(a.oracle.items)), "--key", a.counterKey)
			cli.Run("counter", "release", counter)
		}
	}
	cli.Run("location", "release", "--all", "--stopped-at", stopped.Format(time.RFC3339Nano))
}
