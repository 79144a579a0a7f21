package soak

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// shortest is the minimum duration of a soak.
	shortest = time.Minute
	// sampleEvery is the sampling interval, and fewest is the minimum number of samples. A short
	// soak is sampled more often.
	sampleEvery = 10 * time.Second
	fewest      = 50
	// drainWithin is the time limit for all items to arrive after input stops.
	drainWithin = 3 * time.Minute
	// recoverWithin is the time limit for hosts to run again after a fault.
	recoverWithin = time.Minute
)

// soakFor returns the duration in FAIRLEAD_SOAK, and skips the test if it is not set.
func soakFor(t *testing.T) time.Duration {
	t.Helper()
	given := os.Getenv("FAIRLEAD_SOAK")
	if given == "" {
		t.Skip("set FAIRLEAD_SOAK to a duration, such as 30m, to run the soak test")
	}
	d, err := time.ParseDuration(given)
	if err != nil || d < shortest {
		t.Fatalf("FAIRLEAD_SOAK=%q: want a duration of at least %v, such as 30m", given, shortest)
	}
	return d
}

func TestSoak(t *testing.T) {
	d := soakFor(t)
	o := newOutside(t)
	c := testcluster.Start(t, 3, testcluster.Failover)
	ctx, cancel := context.WithTimeout(t.Context(), recoverWithin)
	defer cancel()
	if err := c.Deploy(ctx, "soak.yaml", o.plan()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitStatus(ctx, "all hosts run", cluster.Running(movingHosts...)); err != nil {
		t.Fatal(err)
	}

	flows := o.flows()
	soak, done := context.WithTimeout(t.Context(), d)
	defer done()
	var tasks sync.WaitGroup
	for i, f := range flows {
		tasks.Go(func() {
			if err := f.feed(soak, uint64(i)); err != nil {
				t.Error(err)
			}
		})
	}
	tasks.Go(func() { outages(soak, t, o, d) })
	tasks.Go(func() { kills(soak, t, c, d) })
	samples := watch(soak, t, c, min(sampleEvery, d/fewest))
	tasks.Wait()

	drained(t, c, flows)
	for _, f := range flows {
		verify(t, f)
	}
	t.Logf("medians of the fifths of %d samples:%s", len(samples), table(samples))
	for _, finding := range growth(samples) {
		t.Error(finding)
	}
}

// outages takes the servers down in turn, eight times in total.
func outages(ctx context.Context, t *testing.T, o *outside, d time.Duration) {
	lasts := min(15*time.Second, d/40)
	down := []func(context.Context, time.Duration) error{o.ftpOutage, o.brokerOutage}
	for i := 0; ; i++ {
		pause.For(ctx, d/8-lasts)
		if ctx.Err() != nil {
			return
		}
		if err := down[i%len(down)](ctx, lasts); err != nil {
			t.Errorf("outage %d: a server did not restart: %v", i, err)
			return
		}
		t.Logf("outage %d is over after %v", i, lasts)
	}
}

// kills kills an owner, ten times in all, and starts it again.
func kills(ctx context.Context, t *testing.T, c *testcluster.Cluster, d time.Duration) {
	rng := rand.New(rand.NewPCG(1, uint64(d)))
	for {
		pause.For(ctx, d/10)
		if ctx.Err() != nil {
			return
		}
		host := movingHosts[rng.IntN(len(movingHosts))]
		if err := killOwner(ctx, c, host); err != nil {
			t.Error(err)
			return
		}
		t.Logf("the owner of %s was killed", host)
	}
}

// killOwner kills the owner of a host and waits for a new one. It always restarts the killed node.
func killOwner(ctx context.Context, c *testcluster.Cluster, host string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recoverWithin)
	defer cancel()
	s, err := c.WaitStatus(ctx, host+" has an owner", cluster.OwnedBy(host, ""))
	if err != nil {
		return err
	}
	owner := c.Node(cluster.Owner(s, host))
	if err := owner.Kill(); err != nil {
		return err
	}
	_, err = c.WaitStatus(ctx, host+" has another owner", cluster.OwnedBy(host, owner.Name))
	return errors.Join(err, owner.Start())
}

// watch takes samples until ctx is canceled, skipping those during which a node is down.
func watch(ctx context.Context, t *testing.T, c *testcluster.Cluster, every time.Duration) (samples []sample) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return samples
		case <-tick.C:
		}
		s, err := takeSample(ctx, c)
		switch {
		case err == nil:
			samples = append(samples, s)
		case ctx.Err() == nil && !errors.Is(err, errIncomplete):
			t.Errorf("sample: %v", err)
		}
	}
}

// drained waits until the sources are empty and no messages are pending.
func drained(t *testing.T, c *testcluster.Cluster, flows []*flow) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), drainWithin)
	defer cancel()
	if err := await.Poll(ctx, drainWithin, func() error { return remaining(ctx, c, flows) }); err != nil {
		t.Error(err)
	}
}

// remaining describes the pending work, or returns nil if there is none.
func remaining(ctx context.Context, c *testcluster.Cluster, flows []*flow) error {
	for _, f := range flows {
		n, err := f.waiting(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if n > 0 {
			return fmt.Errorf("%s: %d items are still at the source", f.name, n)
		}
	}
	client, err := c.Nodes[0].Client()
	if err != nil {
		return err
	}
	defer client.Close()
	list, err := client.Messages(ctx, api.MessageFilter{})
	if err != nil {
		return err
	}
	// Delivered messages count as done. If the broker confirmed to a node that then died, it
	// does not redeliver the message, and the fate expires a day later.
	left := slices.DeleteFunc(list.Messages, func(m api.Message) bool { return m.State == api.MessageDelivered })
	if len(left) > 0 {
		m := left[0]
		return fmt.Errorf("%d messages are left, such as %s of %s: %s, %s", len(left), m.ID, m.Location, m.State, m.Reason)
	}
	return nil
}

func verify(t *testing.T, f *flow) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), drainWithin)
	defer cancel()
	out, err := f.out(ctx)
	if err != nil {
		t.Errorf("%s: read the destination: %v", f.name, err)
		return
	}
	t.Logf("%s: %d items in, %d out", f.name, len(f.in), len(out))
	if v := f.verdict(out); v != "" {
		t.Error(strings.TrimSpace(v))
	}
}
