package ownership

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// These tests cover ownership bugs that were reported in other systems. Each cites the report.

// faultOwner injects a fault into a follower that owns the first group. The follower must stop
// its work, based on its own clock, before another node acts.
func faultOwner(t *testing.T, hurt func(w *world, n *simNode)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 7, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		work := n.works[groups[0]]
		w.mu.Lock()
		hurt(w, n)
		w.mu.Unlock()
		w.watch(ttl, groups)
		w.mu.Lock()
		ended := work.ended
		w.mu.Unlock()
		if !ended {
			t.Error("the work continues after its lease has expired")
		}
		w.wantTakeover(groups[0], n.name, ttl)
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}

// apache/camel#25611: the session is lost but no callback reports it, so the route
// continues, and the second node starts it as well.
func TestCamel25611StopsWithoutNotification(t *testing.T) {
	faultOwner(t, func(_ *world, n *simNode) { n.cut, n.deaf = true, true })
}

// apache/camel#19272, #19281: a lock is never checked again after it was acquired.
func TestCamel19272LeaseExpiresLocally(t *testing.T) {
	faultOwner(t, func(_ *world, n *simNode) { n.mute, n.deaf = true, true })
}

// spring-projects/spring-integration#2098: a node keeps the leadership although it cannot
// renew the lock.
func TestSpringIntegration2098RejectedRenewalLosesLease(t *testing.T) {
	faultOwner(t, func(_ *world, n *simNode) { n.refused = true })
}

// apache/camel#25842: at shutdown, the cluster policy and the election deadlock. In this test,
// every Kill queries the lease holder.
func TestCamel25842ShutdownDoesNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 8, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		n.leave()
		w.wantTakeover(groups[0], n.name, ttl/2)
	})
}

// spring-cloud/spring-cloud-kubernetes#1955, #2032: the event that reports the loss of the
// leadership is lost, and a phantom leader remains until an operator kills it.
func TestSpringCloudKubernetes1955LostEventsOnlyCostTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 9, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		w.mu.Lock()
		for _, each := range w.nodes {
			each.deaf = true
		}
		w.mu.Unlock()
		w.move()
		w.wantTakeover(groups[0], n.name, ttl)
		w.watch(ttl, groups)
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}

// JasperFx/wolverine#2602: the database dropped the lock, but the process still reported it
// as held, and nothing distinguished its commands from the new owner's.
func TestWolverine2602FormerOwnerIsFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 10, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		old := n.works[groups[0]].tenure
		n.crash()
		w.certify(n)
		w.wantTakeover(groups[0], n.name, ttl)
		_, err := w.nodes[w.leader].Apply(t.Context(), &pb.Command{Kind: &pb.Command_Fates{Fates: &pb.FateBatch{
			Group: old.Group, Incarnation: old.Incarnation, Epoch: old.Epoch,
		}}})
		if !errors.Is(err, ledger.ErrFenced) {
			t.Errorf("the former owner's command: %v", err)
		}
	})
}

// wso2/product-ei#5221: touching the deployed file starts the poller on both nodes.
func TestWso25221RedeployStartsNoSecondOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 11, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		before := map[string]string{}
		for _, g := range groups {
			before[g] = w.acting(g)[0]
		}
		for version := uint64(2); version < 6; version++ {
			c := &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: version, Groups: groups}}}
			if _, err := w.nodes[w.leader].Apply(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			w.watch(ttl/4, groups)
		}
		time.Sleep(ttl)
		for _, g := range groups {
			if who := w.acting(g); len(who) != 1 || who[0] != before[g] {
				t.Errorf("%s: %v act, before it was %s", g, who, before[g])
			}
		}
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}
