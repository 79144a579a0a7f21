package crash

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

const batchPlan = `
hosts:
  intake: {clustered: true}
receive_locations:
  items: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [daily]}
send_ports:
  daily:
    host: intake
    adapter: file
    endpoint: {directory: %q, name: "{{fairlead.id}}.txt"}
    in_doubt: suspend
    batch: {format: lines, max_age: 24h}
`

func TestNodeCrashAtAnyStepOfAMember(t *testing.T) {
	c := newBatchCampaign(t)
	for _, step := range exchange.Failpoints {
		c.arm(step, 2, c.pid())
		c.put(2)
		c.died(step, 2)
		c.start()
		c.awaitMembers()
	}
	c.close()
	c.check()
}

func TestNodeCrashAtAnyStepOfABatch(t *testing.T) {
	c := newBatchCampaign(t)
	for _, step := range append(slices.Clone(exchange.Failpoints), exchange.AtStored, exchange.AtStaged) {
		c.put(2)
		c.awaitMembers()
		c.arm(step, 1, c.pid())
		c.close()
		c.died(step, 1)
		c.take() // the file's absence must not cause a repeat
		c.start()
		c.close()
		c.check()
	}
}

type batchCampaign struct {
	*victim
	from, to  string
	want, got []string
}

func newBatchCampaign(t *testing.T) *batchCampaign {
	if testing.Short() {
		t.Skip("-short covers faults only in the tests of internal/queue/batchstore")
	}
	t.Parallel()
	c := &batchCampaign{from: t.TempDir(), to: t.TempDir(), victim: newVictim(t, "file", "fairlead-batch")}
	port, release, err := freeport.Take(2)
	c.must(err)
	t.Cleanup(release)
	file, err := os.ReadFile(c.file())
	c.must(err)
	c.must(os.WriteFile(c.file(), fmt.Appendf(file, "queue_server: {enabled: true, listen: '127.0.0.1:%d'}\n", port), 0o600))
	c.kill()
	c.start()
	c.deploy(fmt.Sprintf(batchPlan, c.from, c.to))
	// An interrupted message that is older than its store stays in doubt.
	c.put(1)
	c.awaitMembers()
	return c
}

func (c *batchCampaign) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *batchCampaign) put(count int) {
	for range count {
		line := fmt.Sprintf("line-%03d", len(c.want))
		c.want = append(c.want, line)
		c.must(testcluster.PutFile(filepath.Join(c.from, line), []byte(line), 0o600))
	}
}

func (c *batchCampaign) awaitMembers() {
	await.Success(c.t, settledWithin, func() error {
		if left, err := os.ReadDir(c.from); err != nil || len(left) > 0 {
			return fmt.Errorf("still at the source: %v, %v", left, err)
		}
		return c.unfinished(false)
	})
}

func (c *batchCampaign) close() {
	await.Success(c.t, answerWithin, func() (err error) {
		if !c.dead() {
			_, err = c.client.CloseBatches(c.t.Context(), "daily", apitypes.BatchClose{})
		}
		return err
	})
}

func (c *batchCampaign) take() {
	files, _ := filepath.Glob(filepath.Join(c.to, "[0-9]*.txt"))
	for _, file := range files {
		data, err := os.ReadFile(file)
		c.must(err)
		c.must(os.Remove(file))
		c.got = append(c.got, strings.Fields(string(data))...)
	}
}

func (c *batchCampaign) check() {
	await.Success(c.t, settledWithin, func() error {
		if left, err := c.client.ListBatches(c.t.Context(), ""); err != nil || len(left.Batches) > 0 {
			return fmt.Errorf("batches: %+v, %v", left, err)
		}
		return c.unfinished(false)
	})
	c.take()
	if slices.Sort(c.got); !slices.Equal(c.got, c.want) {
		c.t.Fatalf("the batches had %q, want %q", c.got, c.want)
	}
	members, err := c.client.Messages(c.t.Context(), api.MessageFilter{Location: "items", History: true})
	c.must(err)
	for _, listed := range members.Messages {
		m, err := c.client.Message(c.t.Context(), listed.ID)
		c.must(err)
		if slices.ContainsFunc(m.History, func(s api.Step) bool { return s.Kind == "sent" && s.Written == "" }) {
			c.t.Errorf("the history of %s does not name its batch: %+v", m.Name, m.History)
		}
	}
}
