package operations

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const allowPushes = "FAIRLEAD_NODE__ADAPTER_PUSH=true"

func withPushes(cfg *cluster.Config) {
	cfg.Wrap = func(_ int, command []string) []string { return append([]string{"env", allowPushes}, command...) }
}

// paddedAdapter writes a 30 MB version of the file adapter, and returns its path and checksum.
func paddedAdapter(t testing.TB, version int) (path, sum string) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(testcluster.Current(t).Adapters, "fairlead-adapter-file"))
	if err != nil {
		t.Fatal(err)
	}
	data = append(data, make([]byte, max(0, 30_000_000-len(data))+version)...)
	path = filepath.Join(t.TempDir(), fmt.Sprint("file-v", version))
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path, cluster.Hash(data)
}

// pinnedFlow creates the folders of an application in dir, and returns its deployment.
func pinnedFlow(t testing.TB, dir, application, owner, sum string) string {
	t.Helper()
	for _, folder := range []string{"in", "out"} {
		if err := os.MkdirAll(filepath.Join(dir, application, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return fmt.Sprintf(`
application: %[2]s
adapters: {file: {sha256: [%[4]s]}}
hosts: {main: {clustered: true, preferred_owners: [%[3]s]}}
receive_locations:
  in: {host: main, adapter: file, endpoint: {directory: %[1]s/%[2]s/in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: main, adapter: file, endpoint: {directory: %[1]s/%[2]s/out, name: "{{filename}}", if_exists: rename}}
`, dir, application, owner, sum)
}

// awaitBinary waits until a host's process runs the stored binary, and returns its handler.
func awaitBinary(t testing.TB, c *testcluster.Cluster, host, sum string) (found api.HandlerStatus) {
	t.Helper()
	c.AwaitStatus(t, host+" runs "+sum, func(s *api.Status) bool {
		i := slices.IndexFunc(s.Hosts, func(h api.HostStatus) bool { return h.Name == host })
		if i < 0 || len(s.Hosts[i].Handlers) == 0 {
			return false
		}
		found = s.Hosts[i].Handlers[0]
		program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", found.PID))
		return found.State == "running" && strings.Contains(program, sum)
	})
	return found
}

func TestAdapterUpgradeSurvivesFailoverRollbackAndJoin(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Joined, testcluster.Adapters(t, "discard"), withPushes)
	steady, victim := c.Nodes[0], c.Nodes[1]
	cli := c.CLI(t, steady)
	oldFile, oldSum := paddedAdapter(t, 1)
	newFile, newSum := paddedAdapter(t, 2)
	if out := cli.Run("adapter", "push", oldFile); !strings.Contains(out, oldSum) {
		t.Fatalf("the push does not print the pin:\n%s", out)
	}
	c.MustDeploy(t, pinnedFlow(t, c.Dir, "other", steady.Name, oldSum))
	c.MustDeploy(t, pinnedFlow(t, c.Dir, "pay", victim.Name, oldSum))
	bystander := awaitBinary(t, c, "other.main", oldSum)
	awaitBinary(t, c, "pay.main", oldSum)

	// Each stage starts with new files in flight.
	var items []cluster.Item
	feed := func() {
		for range 100 {
			name := fmt.Sprint("item-", len(items))
			items = append(items, cluster.Item{Name: name, Content: []byte(name)})
			for _, application := range []string{"pay", "other"} {
				if err := testcluster.PutFile(filepath.Join(c.Dir, application, "in", name), []byte(name), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	feed()
	cli.Run("adapter", "push", newFile)
	upgrade := cli.Command("deploy", "-")
	upgrade.Stdin = strings.NewReader(pinnedFlow(t, c.Dir, "pay", victim.Name, newSum))
	if err := upgrade.Start(); err != nil {
		t.Fatal(err)
	}
	feed()
	c.AwaitStatus(t, "the upgrade is committed", func(s *api.Status) bool { return s.Cluster.Deployment == 3 })
	if err := victim.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = upgrade.Wait() // it may report the dead owner
	awaitBinary(t, c, "pay.main", newSum)

	feed()
	cli.Run("application", "rollback", "pay", "--yes")
	awaitBinary(t, c, "pay.main", oldSum)
	c.Restart(t, victim)

	fourth := testcluster.NewMachine(t)
	join := regexp.MustCompile(`cluster join \S+ fairlead_join_\S+`).FindString(cli.Run("cluster", "token"))
	fourth.Create(strings.Fields(join)...)
	fourth.Start(allowPushes, "FAIRLEAD_NODE__ADAPTER_DIRS="+testcluster.AdapterDir(t, "discard"))
	feed()
	cli.AwaitSuccess("host", "move", "pay.main", fourth.Name)
	if h := awaitBinary(t, c, "pay.main", oldSum); h.Node != fourth.Name {
		t.Errorf("the host runs on %s, want the new node", h.Node)
	}
	feed()
	for _, application := range []string{"pay", "other"} {
		testcluster.AwaitEmpty(t, filepath.Join(c.Dir, application, "in"), testcluster.Timeout)
		testcluster.VerifyDirectory(t, items, filepath.Join(c.Dir, application, "out"))
	}
	if h := awaitBinary(t, c, "other.main", oldSum); h.PID != bystander.PID {
		t.Errorf("the other application was restarted: %+v became %+v", bystander, h)
	}
	cli.AwaitOutput("other, pay", "adapter", "list")
}

func TestRestoreNamesTheAdaptersToPushAgain(t *testing.T) {
	t.Parallel()
	file, sum := paddedAdapter(t, 1)
	env := []string{allowPushes, "FAIRLEAD_NODE__ADAPTER_DIRS=" + testcluster.AdapterDir(t, "discard")}
	old := newMachine(t)
	old.Init("edi")
	old.Start(env...)
	old.AwaitSuccess("adapter", "push", file)
	old.file("pay.yaml", pinnedFlow(t, old.Dir, "pay", old.Name, sum))
	old.Run("deploy", "pay.yaml")
	old.Run("backup", "edi.age")
	old.Stop()

	m := newMachine(t)
	m.Create("restore", filepath.Join(old.Dir, "edi.age"))
	m.Start(env...)
	m.AwaitOutput("no running member has adapter file", "status")
	m.AwaitOutput("(SHA-256 "+sum[:12], "status")
	m.Run("adapter", "push", file)
	m.AwaitSuccess("location", "release", "pay.in", "--as", "new")
	if err := testcluster.PutFile(filepath.Join(old.Dir, "pay", "in", "one"), []byte("one"), 0o600); err != nil {
		t.Fatal(err)
	}
	testcluster.AwaitFiles(t, filepath.Join(old.Dir, "pay", "out"), 1)
}

// BenchmarkAdapterUpgrade measures the time from the start of a push until the new version runs.
func BenchmarkAdapterUpgrade(b *testing.B) {
	c := testcluster.Start(b, 3, testcluster.Joined, testcluster.Adapters(b, "discard"), withPushes)
	var slowest time.Duration
	for version := 0; b.Loop(); version++ {
		b.StopTimer()
		file, sum := paddedAdapter(b, version)
		b.StartTimer()
		began := time.Now()
		c.CLI(b, c.Nodes[0]).Run("adapter", "push", file)
		c.MustDeploy(b, pinnedFlow(b, c.Dir, "pay", c.Nodes[1].Name, sum))
		awaitBinary(b, c, "pay.main", sum)
		slowest = max(slowest, time.Since(began))
	}
	b.ReportMetric(slowest.Seconds(), "slowest-s")
}
