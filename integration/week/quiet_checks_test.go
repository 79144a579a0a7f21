//go:build linux

package week

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const maxDisturbances = 200

// disturbances lists distinct texts, each with the time at which it first occurred.
type disturbances struct {
	mu    sync.Mutex
	seen  map[string]bool
	lines []string
}

func (d *disturbances) add(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.seen[text] || len(d.lines) == maxDisturbances {
		return
	}
	if d.seen == nil {
		d.seen = map[string]bool{}
	}
	d.seen[text] = true
	d.lines = append(d.lines, time.Now().Format(time.TimeOnly)+" "+text)
}

func (d *disturbances) report(t *testing.T) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, line := range d.lines {
		t.Error(line)
	}
}

// watch checks the status of each node in turn while run lasts.
func (w *week) watch(t *testing.T, run func()) {
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	watching.Go(func() {
		turn := 0
		await.Every(ctx, statusInterval, 24*time.Hour, func() bool {
			w.checkAlerts(t, w.cluster.Nodes[turn%nodes])
			turn++
			return false
		})
	})
	run()
}

func (w *week) checkAlerts(t *testing.T, n *cluster.Node) {
	err := testcluster.Call(t.Context(), n, func(ctx context.Context, c *api.Client) error {
		s, err := c.Status(ctx)
		if err != nil {
			return err
		}
		for _, alert := range s.Attention {
			if alert.Severity != "info" {
				w.disturbances.add("alert %s: %s", alert.Type, alert.Text)
			}
		}
		return nil
	})
	if err != nil {
		w.disturbances.add("%s returned no status: %v", n.Name, err)
	}
}

// checkProcesses reports the processes that have ended since the start.
func (w *week) checkProcesses(first, last []usage) {
	for _, before := range first {
		if !slices.ContainsFunc(last, func(u usage) bool { return u.pid == before.pid }) {
			w.disturbances.add("process %d (%s) has ended", before.pid, before.name)
		}
	}
}

// routineEvents are those of setting up the cluster, and of the commands that the test runs.
var routineEvents = []string{
	"cluster-founded", "cluster-set", "upgraded", "node-admitted", "key-changed", "key-shared", "secret-set", "token-made",
	"deployed", "location-polled", "batch-closed",
}

// checkEvents finds what happened between two looks at the status: alerts, restarts and changes of owner.
func (w *week) checkEvents(t *testing.T) {
	began := map[string]bool{}
	for _, e := range w.events(t) {
		// A node registers once, and a group gets one owner.
		if subject := e.Kind + " " + e.Group + " " + e.Node; (e.Kind == "node-registered" || e.Kind == "group-owned" && e.From == "") && !began[subject] {
			began[subject] = true
			continue
		}
		if !slices.Contains(routineEvents, e.Kind) {
			w.disturbances.add("event %s at %s: %s", e.Kind, e.At.Format(time.TimeOnly), e.Text)
		}
	}
}

func (w *week) events(t *testing.T) (events []api.Event) {
	must(t, w.call(func(ctx context.Context, c *api.Client) (err error) {
		events, err = c.Events(ctx, 0)
		return err
	}))
	return events
}

// checkLogs reports every line above the level info, and anything else in a log, such as a panic.
func (w *week) checkLogs(t *testing.T) {
	for _, n := range w.cluster.Nodes {
		for line := range strings.Lines(readFile(t, n.LogFile())) {
			if !strings.Contains(line, " level=INFO msg=") && !badPart.MatchString(line) {
				w.disturbances.add("log of %s: %s", n.Name, strings.TrimSpace(line))
			}
		}
	}
}

// badPart matches the one true warning. Two recipes show how a bad part is rejected, so their samples have one.
var badPart = regexp.MustCompile(`msg="sending message to the failed_to port" .* location=(acknowledge-x12|as2-850-997)\.`)
