//go:build linux

package week

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const (
	// quietRun is far longer than the two minutes after which NATS compacts a stream.
	quietRun = "20m"
	// Each flow gets a burst, and then a trickle that lasts for half of the run.
	burstRecords, trickleRecords = 30, 20
	// startGap separates the flows' bursts. The nodes and all servers share one machine, and simultaneous
	// bursts can overload it until the leases expire.
	startGap = 3 * time.Second
)

// TestQuiet runs every flow on a healthy cluster with the default lease. Traffic comes in a burst, then
// as a trickle, and then stops. FAIRLEAD_QUIET sets the duration.
func TestQuiet(t *testing.T) {
	if testing.Short() {
		t.Skip("runs real nodes and servers in real time")
	}
	disks.Require(t)
	length, err := time.ParseDuration(cmp.Or(os.Getenv("FAIRLEAD_QUIET"), quietRun))
	must(t, err)

	w := start(t, selected(t, "FAIRLEAD_FLOWS", flows, func(f flow) string { return f.name }), testcluster.Failover)
	shop := deployShop(t, w)
	w.awaitHosts(t, "")

	began := time.Now()
	first := w.measure(t)
	w.watch(t, func() {
		var traffic sync.WaitGroup
		traffic.Go(func() { shop.run(t, length/2) })
		w.each(t, "traffic", func(a *application) {
			idle(t, time.Duration(slices.Index(w.applications, a))*startGap)
			a.runQuietly(length / 2)
		})
		traffic.Wait()
		idle(t, time.Until(began.Add(length-measureFor)))
	})
	last := w.measure(t)
	t.Log("usage of the idle cluster at the start and the end:\n" + compareUsage(first, last))

	w.checkProcesses(first, last)
	w.checkEvents(t)
	w.checkLogs(t)
	w.disturbances.report(t)

	shop.verify(t)
	for _, a := range w.applications {
		t.Run(a.name, a.verifyQuiet)
	}
}

// verifyQuiet compares what partners sent with what has arrived.
func (a *application) verifyQuiet(t *testing.T) {
	a.t = t
	a.collect()
	a.report(a.oracle.judge()...)
	for f, details := range a.failures {
		t.Errorf("%s: %s (1 of %d)", f, details[0], len(details))
	}
}

// runQuietly sends a burst and a trickle, and waits for their delivery.
func (a *application) runQuietly(trickle time.Duration) {
	a.begin(mishap{name: "quiet"})
	a.send(burstRecords)
	for range trickleRecords {
		a.await(trickle/trickleRecords, func(status) bool { return false })
		a.send(1)
	}
	a.awaitDelivery()
}

// idle lets real time pass, which is the subject of the test.
func idle(t *testing.T, d time.Duration) {
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}
