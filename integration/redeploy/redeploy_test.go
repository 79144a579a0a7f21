package redeploy

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// fewDeployments is the default number of deployments, small enough for CI.
	fewDeployments = 12
	// longest is the maximum time between two deployments.
	longest = 1500 * time.Millisecond
	// settleWithin is the timeout for each wait on the cluster.
	settleWithin = 2 * time.Minute
)

func number(t *testing.T, name string, otherwise uint64) uint64 {
	t.Helper()
	given := os.Getenv(name)
	if given == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(given, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// run is one run of the test.
type run struct {
	t   *testing.T
	c   *testcluster.Cluster
	w   *world
	o   *operator
	rng *rand.Rand

	past
}

func TestRandomDeploymentsDeliverOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	seed := number(t, "FAIRLEAD_SEED", uint64(time.Now().UnixNano()))
	t.Logf("FAIRLEAD_SEED=%d repeats this run's choices", seed)
	random := func(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, stream)) }
	w := newWorld(t)
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "ftp"), testcluster.Failover)
	o := &operator{t: t, c: c, w: w, rng: random(1), gaveUp: map[string][]bool{}, reasons: map[string]int{}}
	r := &run{t: t, c: c, w: w, o: o, rng: random(2)}
	r.deploy(firstPlan(), "the first")

	var tasks sync.WaitGroup
	deciding, enough := context.WithCancel(t.Context())
	defer tasks.Wait()
	defer enough()
	tasks.Go(func() { o.attend(deciding) })
	traffic, stop := context.WithCancel(t.Context())
	defer stop()
	fed := make(chan error, 1)
	tasks.Go(func() { fed <- w.feed(traffic, random(3)) })

	for range number(t, "FAIRLEAD_DEPLOYMENTS", fewDeployments) {
		r.next()
		r.disrupt()
		r.pause()
	}
	stop()
	if err := <-fed; err != nil {
		t.Fatal(err)
	}
	r.finish()
	enough()
	tasks.Wait()
	r.verdict()
}

// next deploys a changed plan.
func (r *run) next() {
	r.t.Helper()
	r.deploy(r.past.next(r.rng))
}

func (r *run) deploy(p plan, what string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), settleWithin)
	defer cancel()
	file := p.file(r.w)
	r.add(p)
	if err := r.c.Deploy(ctx, "app.yaml", file); err != nil {
		r.t.Fatalf("deployment %d (%s): %v\n%s", len(r.history), what, err, file)
	}
	r.o.mu.Lock()
	r.o.plan = p
	r.o.mu.Unlock()
	r.t.Logf("%s deployment %d: %s", time.Now().Format("15:04:05.000"), len(r.history), what)
}

// disrupt occasionally kills an owner or moves a host.
func (r *run) disrupt() {
	r.t.Helper()
	host := r.newest().Hosts[r.rng.IntN(2)]
	node := r.c.Nodes[r.rng.IntN(len(r.c.Nodes))]
	choice := r.rng.IntN(10)
	ctx, cancel := context.WithTimeout(r.t.Context(), settleWithin)
	defer cancel()
	switch choice {
	case 0, 1:
		if s, err := r.c.Status(ctx); err == nil {
			if owner := r.c.Node(cluster.Owner(s, host)); owner != nil {
				node = owner
			}
		}
		r.t.Logf("%s killed %s", time.Now().Format("15:04:05.000"), node.Name)
		if err := node.Kill(); err != nil {
			r.t.Fatal(err)
		}
		if err := node.Start(); err != nil {
			r.t.Fatal(err)
		}
	case 2, 3:
		_, err := r.c.Move(ctx, host, "")
		r.t.Logf("%s moved %s: %v", time.Now().Format("15:04:05.000"), host, err) // it may have no owner yet
	}
}

// pause lets traffic run. It sleeps deliberately: a deployment's lifetime is a test input.
func (r *run) pause() {
	timer := time.NewTimer(time.Duration(r.rng.Int64N(int64(longest))))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-r.t.Context().Done():
	}
}

// finish redeploys each place that has items left, until all are drained.
func (r *run) finish() {
	r.t.Helper()
	for place := range 2 {
		r.deploy(r.newest().last(place), fmt.Sprintf("everything of place %d", place))
		r.until("the sources are empty", func(context.Context) (left []string, err error) { return r.w.left(place) })
	}
	r.until("nothing waits for a decision", r.o.undecided)
	// Sources that no retained deployment reads are forgotten, except for their undelivered items.
	for range remembered {
		p := r.newest()
		p.Drain++
		r.deploy(p, "the same")
	}
	// Once an owner has listed an item, it learns that the source removes delivered items. It
	// then treats missing items as settled, even if the previous owner could not record that.
	for f, l := range r.newest().Feeds {
		if err := r.w.add(f, l.Place, fmt.Sprintf("%s-999999.edi", folders[f]), 10); err != nil {
			r.t.Fatal(err)
		}
	}
	r.until("the last items are taken", func(context.Context) (left []string, err error) {
		left, err = r.w.left(0)
		more, err1 := r.w.left(1)
		return append(left, more...), errors.Join(err, err1)
	})
	r.until("the ledger has no delivered items", func(ctx context.Context) (known []string, err error) {
		list, err := r.o.messages(ctx, api.MessageDelivered)
		for _, m := range list {
			known = append(known, m.Key)
		}
		return known, err
	})
}

// until waits until left returns no items, for as long as their number keeps falling.
func (r *run) until(what string, left func(context.Context) ([]string, error)) {
	r.t.Helper()
	for fewest := math.MaxInt; fewest > 0; {
		err := await.Poll(r.t.Context(), settleWithin, func() error {
			items, err := left(r.t.Context())
			if err != nil {
				return err
			}
			if len(items) >= fewest {
				return fmt.Errorf("%d items are left:\n%s", len(items), strings.Join(items[:min(len(items), 10)], "\n"))
			}
			fewest = len(items)
			return nil
		})
		if err != nil {
			r.t.Errorf("waiting until %s: %v", what, err)
			return
		}
	}
}

func (r *run) verdict() {
	r.t.Helper()
	if err := r.w.scan(); err != nil {
		r.t.Fatal(err)
	}
	problems := verify(r.w, r.history, r.o.gaveUp)
	r.t.Logf("%d items, %d deployments, decisions: %v", len(r.w.put), len(r.history), r.o.reasons)
	if len(problems) > 0 {
		r.t.Errorf("%d problems:\n%s", len(problems), strings.Join(problems[:min(len(problems), 20)], "\n"))
	}
}
