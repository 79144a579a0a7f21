//go:build linux

package crash

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// The node, the source and the destination lose power together, each with a disk of its own.
func TestPowerCutAtAnyStepDeliversOnce(t *testing.T) {
	eachPowerCampaign(t, [][2]string{{"file", "file"}, {"sftp", "smb"}, {"smb", "sftp"}}, func(c *powerCampaign) {
		for i, step := range append(slices.Clone(exchange.Failpoints), exchange.AtStaged) {
			times := 1 + 2*(i%2)
			c.scene(fmt.Sprintf("the power fails at step %q, occurrence %d", step, times), func() {
				adapters := c.adapters()
				c.node.arm(step, times, c.node.pid())
				c.put()
				c.node.died(step, times)
				c.cutPower(adapters)
				c.node.start()
				c.settled()
			})
		}
		c.epilogue()
	})
}

// A later sync would hide a missing one, so the cut follows the last message. By then, the node has
// no reason to send anything again.
func TestPowerCutAfterTheLastMessageLosesNothing(t *testing.T) {
	eachPowerCampaign(t, [][2]string{{"file", "file"}, {"file", "sftp"}, {"file", "smb"}}, func(c *powerCampaign) {
		c.sizes = []int{1 << 10}
		c.put()
		c.settled()
		adapters := c.adapters()
		c.node.kill()
		c.cutPower(adapters)
		if left := c.source.left(c.t); left != "" {
			c.t.Errorf("the cut has undone a removal: %s", left)
		}
		if v := c.verdict(); !v.OK() {
			c.t.Errorf("%v\n%q", v, v.Problems)
		}
	})
}

// Only the server loses power, while messages are in flight.
func TestPowerCutAtTheDestinationDeliversOnce(t *testing.T) {
	eachPowerCampaign(t, [][2]string{{"file", "sftp"}, {"file", "smb"}}, func(c *powerCampaign) {
		c.sizes = slices.Repeat([]int{1 << 10}, 100)
		for range 3 {
			c.put()
			c.awaitFirstRemoval()
			c.destination.cut(c.t)
			c.settled()
		}
	})
}

// powerCampaign is a campaign whose machines can lose power.
type powerCampaign struct {
	*campaign
	nodeDisk            *disks.Disk
	source, destination *diskFolder
}

func eachPowerCampaign(t *testing.T, pairs [][2]string, test func(*powerCampaign)) {
	disks.Require(t)
	t.Parallel()
	for _, kind := range disks.Kinds {
		for _, p := range pairs {
			t.Run(fmt.Sprintf("%s/%s to %s", kind, p[0], p[1]), func(t *testing.T) {
				t.Parallel()
				test(newPowerCampaign(t, kind, p[0], p[1]))
			})
		}
	}
}

func newPowerCampaign(t testing.TB, kind, from, to string) *powerCampaign {
	node := configureVictims(t, 1, from, to)[0]
	c := &powerCampaign{nodeDisk: disks.New(t, kind, node.data()), source: newDiskFolder(t, kind, from), destination: newDiskFolder(t, kind, to)}
	c.campaign = &campaign{t: t, node: node, from: c.source, to: c.destination, rng: rand.New(rand.NewPCG(1, 2)), sizes: sizes}
	node.start()
	node.deploy(plan(from, "{"+c.source.text+", stable_for: 0s}", polled(from), to, "{"+c.destination.text+"}", ""))
	return c
}

// adapters returns the processes of the node's adapters.
func (c *powerCampaign) adapters() []int {
	return []int{c.node.handler(sourceHost), c.node.handler(sinkHost)}
}

// cutPower cuts all disks after the node's death, which also ends its adapters.
func (c *powerCampaign) cutPower(adapters []int) {
	if err := cluster.Gone(adapters, answerWithin); err != nil {
		c.t.Fatal(err)
	}
	c.nodeDisk.Cut(c.t)
	c.source.cut(c.t)
	c.destination.cut(c.t)
}

func (c *powerCampaign) awaitFirstRemoval() {
	await.Until(c.t, "the first item of the batch has left its source", func() bool {
		left, _ := os.ReadDir(c.source.dir)
		return len(left) < len(c.sizes)
	})
}

// diskFolder is a folder on a disk of its own, which may be a server's.
type diskFolder struct {
	folder
	disk   *disks.Disk
	remote *testserver.Server // nil for a local folder
	// returned names the files whose removal a cut of the server has undone.
	returned []string
}

func newDiskFolder(t testing.TB, kind, adapter string) *diskFolder {
	f := &diskFolder{}
	switch adapter {
	case "sftp":
		f.remote, f.text = testserver.StartSFTP(t)
	case "smb":
		f.remote, f.text = testserver.StartSMB(t)
	}
	if f.remote == nil {
		f.disk = disks.New(t, kind, t.TempDir())
		f.text = fmt.Sprintf("directory: %q", filepath.Join(f.disk.Dir, "items"))
	} else {
		f.disk = f.remote.MoveToDisk(t, kind)
		f.text += ", directory: items"
	}
	f.dir, f.staging = filepath.Join(f.disk.Dir, "items"), f.disk.Dir
	if err := errors.Join(os.Mkdir(f.dir, 0o755), testserver.Chown(f.dir), f.disk.Sync()); err != nil {
		t.Fatal(err)
	}
	return f
}

// put writes as a careful partner does, whose files survive a cut.
func (f *diskFolder) put(t testing.TB, items ...cluster.Item) {
	t.Helper()
	var errs []error
	for _, item := range items {
		staged := filepath.Join(f.staging, item.Name)
		errs = append(errs, os.WriteFile(staged, item.Content, 0o644), testserver.Chown(staged))
	}
	errs = append(errs, f.disk.Sync())
	for _, item := range items {
		errs = append(errs, os.Rename(filepath.Join(f.staging, item.Name), filepath.Join(f.dir, item.Name)))
	}
	if err := errors.Join(append(errs, durable.Directory(f.dir))...); err != nil {
		t.Fatal(err)
	}
}

// cut cuts the folder's power, and restarts its server.
func (f *diskFolder) cut(t testing.TB) {
	t.Helper()
	if f.remote == nil {
		f.disk.Cut(t)
		return
	}
	before := testcluster.FinalNames(t, f.dir)
	f.remote.CutPower(t)
	for _, name := range testcluster.FinalNames(t, f.dir) {
		if !slices.Contains(before, name) {
			f.returned = append(f.returned, name)
		}
	}
	f.remote.Restart(t)
}

// left ignores the files that have returned. The node leaves them to an operator.
func (f *diskFolder) left(t testing.TB) string {
	names := slices.DeleteFunc(testcluster.FinalNames(t, f.dir), func(name string) bool { return slices.Contains(f.returned, name) })
	if len(names) > 0 {
		return fmt.Sprintf("%d files are still in %s, such as %q", len(names), f.dir, names[0])
	}
	return ""
}
