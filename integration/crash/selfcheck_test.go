package crash

import (
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// This test shows that the harness can detect duplicates. If a destination's deduplication
// window is shorter than the node's downtime and it cannot be probed, a crash after a send
// causes a duplicate.
func TestHarnessDetectsDuplicate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	from := w.source(t, "file", "forgetful")
	// The smallest window, and a retention under which a search would itself count as
	// consuming, so that the adapter answers "unknown" and the port sends again.
	to := w.outbox(t, "forgetful", jetstream.StreamConfig{
		Duplicates: 100 * time.Millisecond, Retention: jetstream.WorkQueuePolicy,
	})
	c := between(t, from, to, kinds...)
	c.node.deploy(plan("file", from.endpoint(), polled("file"), "queue", to.endpoint(), "in_doubt: resend"))
	c.node.arm(exchange.AtSent, 1, c.node.pid())
	c.put()
	c.node.died(exchange.AtSent, 1)
	c.node.start()
	c.awaitIdle()
	v := c.verdict()
	if v.Duplicated == 0 || v.Lost > 0 {
		t.Errorf("the verdict is %v, want something duplicated and nothing lost", v)
	}
	if v.OK() {
		t.Errorf("verdict %v counts as OK", v)
	}
}

// The test simulates a loss by removing an item from the source before the node reads it.
func TestHarnessDetectsLoss(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := newCampaign(t, w, "items", "file", "file")
	c.put()
	c.settled()
	c.all = append(c.all, c.batch()[0])
	c.awaitIdle()
	if v := c.verdict(); v.Lost != 1 || v.OK() {
		t.Errorf("the verdict is %v, want one lost", v)
	}
}

// A message whose destination is unavailable counts as pending work.
func TestHarnessDetectsUnfinishedMessage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := newCampaign(t, w, "items", "file", "ftp")
	if err := w.ftp.Stop(); err != nil {
		t.Fatal(err)
	}
	c.put()
	await.Success(t, settledWithin, func() error {
		if c.node.unfinished(false) == nil {
			return errors.New("messages without a destination count as done")
		}
		return nil
	})
	if left := c.from.left(t); left == "" {
		t.Error("a source whose items were not delivered counts as empty")
	}
}
