//go:build linux

package crash

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The power fails right after each command has reported success.
func TestCommandsSurviveAPowerCut(t *testing.T) {
	eachKind(t, func(t *testing.T, kind string) {
		m := testcluster.NewMachine(t)
		disk := disks.New(t, kind, m.Dir)
		m.Init("power")
		disk.Cut(t)

		m.Start()
		m.AwaitSuccess("cluster", "set", "history.max_age=2400h")
		secret := filepath.Join(t.TempDir(), "secret")
		check(t, os.WriteFile(secret, []byte("only for this test"), 0o600))
		set := m.Command("secret", "set", "partner")
		set.Stdin = strings.NewReader("a password")
		check(t, set.Run())
		m.Run("backup", "backup.age", "--passphrase-file", secret)
		disk.Fail(t) // so that the shutdown syncs nothing
		m.Stop()
		disk.Cut(t)

		// Only a node with its key can back up the secrets.
		m.Start()
		m.AwaitOutput("partner", "secret", "list")
		m.AwaitSuccess("backup", "second.age", "--passphrase-file", secret)
		m.Stop()

		restored := testcluster.NewMachine(t)
		disk = disks.New(t, kind, restored.Dir)
		restored.Create("restore", filepath.Join(m.Dir, "backup.age"), "--passphrase-file", secret)
		disk.Cut(t)
		restored.Start()
		restored.AwaitOutput("partner", "secret", "list")
	})
}

const queuePlan = `
hosts:
  h: {clustered: true}
send_ports:
  queue: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  out: {host: h, adapter: file, endpoint: {directory: %q}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [queue]}
`

const queueReader = `  reader: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [out]}`

// Every replica loses power, so the message survives only if it was synced.
func TestQueuedMessageSurvivesAPowerCut(t *testing.T) {
	eachKind(t, func(t *testing.T, kind string) {
		dir, in, out := testcluster.TempDir(t), t.TempDir(), t.TempDir()
		disk := disks.New(t, kind, filepath.Join(dir, "node-a", "data"))
		c := testcluster.Start(t, 1, testcluster.InDir(dir), testcluster.QueueServers, testcluster.Adapters(t, "file", "queue"))
		plan := fmt.Sprintf(queuePlan, out, in)
		c.MustDeploy(t, plan, "h")
		check(t, testcluster.PutFile(filepath.Join(in, "order"), []byte("the last order"), 0o600))
		testcluster.AwaitEmpty(t, in, await.Limit)
		check(t, c.Nodes[0].Kill())
		disk.Cut(t)
		c.Restart(t, c.Nodes[0])
		c.MustDeploy(t, plan+queueReader, "h")
		await.Until(t, "the message arrives", func() bool { return len(testcluster.FinalNames(t, out)) == 1 })
	})
}

func eachKind(t *testing.T, test func(t *testing.T, kind string)) {
	disks.Require(t)
	t.Parallel()
	for _, kind := range disks.Kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, kind)
		})
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
