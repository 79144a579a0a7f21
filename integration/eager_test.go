package integration

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/internal/testcluster"
)

// fileAdapters are the adapters that write files.
var fileAdapters = []string{"file", "ftp", "sftp", "smb"}

// dropFolder starts a real server for an adapter. It returns the properties of a port that writes
// to the server, without braces, and the directory on this machine where the files appear.
func dropFolder(t testing.TB, adapter string) (properties, dir string) {
	t.Helper()
	switch adapter {
	case "ftp":
		s := startServer(t, "vsftpd", usualLog)
		return fmt.Sprintf("address: %q, user: tester, password: secret, directory: /drop, connections: 4", s.addr()), s.folder(t, "drop")
	case "sftp":
		s, properties := sshd(t)
		return properties + ", directory: drop", s.folder(t, "drop")
	case "smb":
		s := startServer(t, "samba")
		properties = fmt.Sprintf("address: %q, share: %s, user: %s, password: %s, directory: drop", s.addr(), s.Info["share"], s.Info["user"], s.Info["password"])
		return properties, s.folder(t, "drop")
	}
	dir = t.TempDir()
	return fmt.Sprintf("directory: %q", dir), dir
}

// eagerConsumer takes every file out of a directory as soon as it has a name without a leading dot.
type eagerConsumer struct {
	mu    sync.Mutex
	times map[string]int // by content
	total int
}

func startEagerConsumer(t testing.TB, dir string) *eagerConsumer {
	t.Helper()
	c, taken := &eagerConsumer{times: map[string]int{}}, filepath.Join(filepath.Dir(dir), "taken")
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		tick := time.NewTicker(2 * time.Millisecond)
		defer tick.Stop()
		for ; t.Context().Err() == nil; <-tick.C {
			entries, _ := os.ReadDir(dir)
			for _, e := range entries {
				c.mu.Lock()
				if !strings.HasPrefix(e.Name(), ".") && os.Rename(filepath.Join(dir, e.Name()), taken) == nil {
					content, _ := os.ReadFile(taken)
					c.times[string(content)]++
					c.total++
				}
				c.mu.Unlock()
			}
		}
	})
	return c
}

func (c *eagerConsumer) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.total
}

// killUnderBacklog kills a node repeatedly while it sends a backlog to an eager consumer. It
// returns the number of lost and duplicated files, and the leftover temporary files.
func killUnderBacklog(t testing.TB, adapter string, kills int, options ...testcluster.Option) (files, lost, duplicated int, temporary []string) {
	t.Helper()
	const backlog = 100
	properties, out := dropFolder(t, adapter)
	in, next, random := t.TempDir(), filepath.Join(t.TempDir(), "next"), testcluster.Rand(t)
	c, consumer := testcluster.Start(t, 1, append(options, testcluster.Failover)...), startEagerConsumer(t, out)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: h, adapter: %s, endpoint: {%s}, retry: {attempts: 100, interval: 200ms}}
`, in, adapter, properties), "h")
	for range kills {
		before := consumer.count()
		for ; files < before+backlog; files++ {
			name := strconv.Itoa(files)
			if err := cmp.Or(os.WriteFile(next, []byte(name), 0o644), os.Rename(next, filepath.Join(in, name))); err != nil {
				t.Fatal(err)
			}
		}
		killAt := consumer.count() + 1 + random.IntN(backlog/2)
		await.Success(t, time.Minute, func() error {
			if left, _ := os.ReadDir(in); consumer.count() < killAt && len(left) > 0 {
				return errors.New("the consumer gets no files")
			}
			return nil
		})
		if err := cmp.Or(c.Nodes[0].Kill(), c.Nodes[0].Start()); err != nil {
			t.Fatal(err)
		}
	}
	await.Success(t, time.Minute, func() error {
		left, _ := os.ReadDir(in)
		if published, _ := filepath.Glob(filepath.Join(out, "[^.]*")); len(left)+len(published) > 0 {
			return fmt.Errorf("%d files are at the source, %d wait for the consumer", len(left), len(published))
		}
		return nil
	})
	temporary, _ = filepath.Glob(filepath.Join(out, ".*"))
	consumer.mu.Lock()
	defer consumer.mu.Unlock()
	for i := range files {
		n := consumer.times[strconv.Itoa(i)]
		lost, duplicated = lost+max(1-n, 0), duplicated+max(n-1, 0)
	}
	return files, lost, duplicated, temporary
}

// FAIRLEAD_KILLS sets the number of kills per adapter.
func TestAnEagerConsumerGetsEachFileOnceThroughKills(t *testing.T) {
	t.Parallel()
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("FAIRLEAD_KILLS"), "5"))
	if err != nil {
		t.Fatalf("FAIRLEAD_KILLS: %v", err)
	}
	for _, adapter := range fileAdapters {
		t.Run(adapter, func(t *testing.T) {
			t.Parallel()
			files, lost, duplicated, temporary := killUnderBacklog(t, adapter, kills, testcluster.Adapters(t, "file", adapter))
			t.Logf("%d kills, %d files: %d lost, %d duplicated", kills, files, lost, duplicated)
			if lost > 0 || duplicated > 0 || len(temporary) > 0 {
				t.Errorf("%d files lost, %d duplicated; temporary files left: %v", lost, duplicated, temporary)
			}
		})
	}
}
