package crash

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// take removes the files that match a pattern, and returns the hashes of their contents.
func (f *folder) take(t testing.TB, pattern string) (hashes []string) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(f.dir, pattern))
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err == nil && f.archive != "" {
			err = os.Rename(name, filepath.Join(f.archive, filepath.Base(name)))
		} else if err == nil {
			err = os.Remove(name)
		}
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(content))
	}
	return hashes
}

// awaitCleanUp waits until no hidden file is left. A node postpones a removal while the port's
// handler is starting, and that does not count as pending work.
func (f *folder) awaitCleanUp(t testing.TB) {
	t.Helper()
	await.Success(t, settledWithin, func() error {
		left, err := filepath.Glob(filepath.Join(cmp.Or(f.onServer, f.dir), ".*"))
		if len(left) > 0 {
			return fmt.Errorf("temporary files are left: %q", left)
		}
		return err
	})
}

// The consumer empties the folder while the node is down.
func TestEagerConsumerGetsEachFileOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, to := range []string{"file", "ftp"} {
		t.Run(to, func(t *testing.T) {
			t.Parallel()
			c := newCampaign(t, w, "taking-"+to, "file", to)
			c.crashWithEagerConsumer(exchange.AtStored, exchange.AtStaged, exchange.AtSent, exchange.AtDelivered)
		})
	}
}

// crashWithEagerConsumer kills the node at each step in turn, and empties the destination while it is down.
func (c *campaign) crashWithEagerConsumer(steps ...exchange.Failpoint) {
	c.t.Helper()
	out := c.to.(*folder)
	var taken []string
	for _, step := range steps {
		c.scene(fmt.Sprintf("the node dies at step %q", step), func() {
			c.node.running()
			c.node.arm(step, 3, c.node.pid())
			c.put()
			c.node.died(step, 3)
			taken = append(taken, out.take(c.t, "[^.]*")...)
			c.node.start()
			c.awaitIdle()
			out.awaitCleanUp(c.t)
			taken = append(taken, out.take(c.t, "[^.]*")...)
			if v := cluster.Judge(c.all, taken); !v.OK() {
				c.t.Fatal(v)
			}
		})
	}
}

// A missing staged file must not be mistaken for a published one.
func TestTemporaryFileCleanupLosesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, policy := range []string{"resend", "suspend"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			c := between(t, w.source(t, "file", "cleanup-"+policy), w.destination(t, "file", "cleanup-"+policy), "file")
			c.sizes = c.sizes[:1]
			c.node.deploy(plan("file", c.from.endpoint(), polled("file"), "file", c.to.endpoint(), "in_doubt: "+policy))
			c.node.arm(exchange.AtStaged, 1, c.node.pid())
			c.put()
			c.node.died(exchange.AtStaged, 1)
			if removed := c.to.(*folder).take(t, ".*"); len(removed) == 0 {
				t.Fatal("nothing was staged")
			}
			c.node.start()
			if policy == "resend" {
				c.settled()
				return
			}
			await.Success(t, settledWithin, func() error {
				list, err := c.node.client.Messages(t.Context(), api.MessageFilter{})
				if err != nil || len(list.Messages) != 1 || list.Messages[0].State != api.MessageSuspended {
					return fmt.Errorf("want one suspended message, have %+v, %v", list, err)
				}
				return nil
			})
			if c.from.left(t) == "" {
				t.Error("the item has left its source")
			}
		})
	}
}
