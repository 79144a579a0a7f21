//go:build linux

package week

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// cutPower cuts the power of the whole site: the nodes, their folders, and the SFTP and SMB servers. The
// first cut meets messages in flight. The second follows the last message, before a consumer has taken it.
func cutPower(t *testing.T, w *week) {
	w.each(t, "before", func(a *application) {
		a.queueUp(4)
		a.setRTT(slowRTT)
	})
	w.each(t, "in flight", func(a *application) { a.setDown(false) })
	w.cutSite(t)
	stopFlushing := w.flushSources(t)
	w.each(t, "between", func(a *application) {
		a.setRTT(0)
		a.awaitDelivery()
		since := time.Now()
		a.send(1)
		a.pollNow()
		a.awaitFinished(since)
	})
	stopFlushing()
	w.cutSite(t)
}

// flushSources syncs the locations' servers every 30 seconds, as real file systems do. An ext4 test disk
// waits for minutes, so a cut could undo a removal that is older than the minute that Fairlead allows for.
func (w *week) flushSources(t *testing.T) (stop func()) {
	flush := func() {
		for _, a := range w.applications {
			for _, e := range a.locations {
				if e.server == nil {
					continue
				}
				if err := e.sync(); err != nil {
					t.Error(err)
				}
			}
		}
	}
	flush()
	ctx, cancel := context.WithCancel(t.Context())
	var flushing sync.WaitGroup
	flushing.Go(func() { pause.Every(ctx, 30*time.Second, flush) })
	return func() {
		cancel()
		flushing.Wait()
	}
}

// awaitFinished waits until Fairlead has finished a message since the given time. Unlike other waits, it
// lets no consumer take anything, because the consumer's sync would hide a missing one.
func (a *application) awaitFinished(since time.Time) {
	finished := await.Every(a.t.Context(), 0, patience, func() bool {
		a.trigger()
		var list *api.MessageList
		err := a.week.call(func(ctx context.Context, c *api.Client) (err error) {
			list, err = c.Messages(ctx, api.MessageFilter{Application: a.name, History: true, Since: since})
			return err
		})
		all, statusErr := a.week.nextStatus()
		if err != nil || statusErr != nil {
			return false
		}
		s := statusOf(all, a.name)
		return len(list.Messages) > 0 && s.undelivered+s.inFlight == 0
	})
	if !finished {
		a.report(finding{"unfinished", "the message before the last cut was not finished"})
	}
}

func (w *week) cutSite(t *testing.T) {
	for _, n := range w.cluster.Nodes {
		must(t, n.Kill())
	}
	for _, d := range w.nodeDisks {
		d.Cut(t)
	}
	for _, a := range w.applications {
		if a.disk != nil {
			a.disk.Cut(t)
		}
		for _, e := range a.endpoints() {
			if e.server != nil {
				e.cutServer(t)
			}
		}
	}
	for _, n := range w.cluster.Nodes {
		must(t, n.Start())
	}
	w.awaitCluster(t)
	for _, n := range w.cluster.Nodes { // the week's failures are minutes apart, which quarantines a node
		w.cli(t).AwaitSuccess("node", "uncordon", n.Name)
	}
	w.awaitHosts(t, "")
	w.each(t, "returned files", (*application).removeReturned)
}

func (e *endpoint) cutServer(t *testing.T) {
	pattern := filepath.Join(e.server.Data, e.property("directory"), "*")
	before, _ := filepath.Glob(pattern)
	e.server.CutPower(t)
	if !e.isPort {
		after, _ := filepath.Glob(pattern)
		e.returned = slices.DeleteFunc(after, func(file string) bool { return slices.Contains(before, file) })
	}
	e.server.Restart(t)
}

// removeReturned deletes the files whose removal a cut has undone, once an alert advises that.
func (a *application) removeReturned() {
	exists := func(file string) bool { _, err := os.Stat(file); return err == nil }
	isReport := func(alert api.Attention) bool { return alert.Type == "items-not-removed" }
	for _, e := range a.locations {
		if len(e.returned) == 0 {
			continue
		}
		a.pollNow()
		if !a.await(patience, func(s status) bool {
			return slices.ContainsFunc(s.alerts, isReport) || !slices.ContainsFunc(e.returned, exists)
		}) {
			a.report(finding{"silent", "files have returned to " + e.fullName() + " without an alert"})
		}
		for _, file := range e.returned {
			must(a.t, os.RemoveAll(file))
		}
		must(a.t, e.sync())
		a.pollNow()
	}
}

// nextKind alternates between the kinds of file system.
func (w *week) nextKind() string {
	w.disksMade++
	return disks.Kinds[w.disksMade%len(disks.Kinds)]
}

func (w *week) mountNodeDisks(t *testing.T) {
	w.nodeDisks = map[string]*disks.Disk{}
	for i := range nodes {
		name := "node-" + string(rune('a'+i))
		w.nodeDisks[name] = disks.New(t, w.nextKind(), filepath.Join(w.dir, name, "data"))
	}
}

// localDisk returns the disk of the application's local folders.
func (a *application) localDisk(t *testing.T) *disks.Disk {
	if a.disk == nil {
		a.disk = disks.New(t, a.week.nextKind(), filepath.Join(a.dir, "folders"))
	}
	return a.disk
}

func (e *endpoint) moveToDisk(t *testing.T, s *servers.Server) {
	e.server, e.disk = s, s.MoveToDisk(t, e.app.week.nextKind())
}

// sync makes a partner's changes durable, so that a cut loses only Fairlead's.
func (e *endpoint) sync() error {
	if e.disk == nil {
		return nil
	}
	return e.disk.Sync()
}
