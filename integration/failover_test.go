package integration

import (
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// rounds returns the number of faults to inject. CHAOS_ROUNDS overrides it.
func rounds(t *testing.T, usual int) int {
	if given := os.Getenv("CHAOS_ROUNDS"); given != "" {
		n, err := strconv.Atoi(given)
		if err != nil {
			t.Fatalf("CHAOS_ROUNDS: %v", err)
		}
		return n
	}
	return usual
}

// disruptOwner kills the host's owner or moves the host the given number of times, at random
// moments. It restarts every node that it kills.
func disruptOwner(t *testing.T, c *testcluster.Cluster, rng *rand.Rand, host string, times int) {
	t.Helper()
	for i := range times {
		wait(t, time.Duration(200+rng.IntN(1800))*time.Millisecond)
		from := c.AwaitOwner(t, host, "")
		if i%3 == 2 {
			ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
			moved, err := c.Move(ctx, host, "")
			cancel()
			if err != nil {
				t.Fatalf("move %s away from %s: %v", host, from, err)
			}
			t.Logf("moved %s from %s to %s", host, from, moved.To)
			continue
		}
		began := time.Now()
		if err := c.Node(from).Kill(); err != nil {
			t.Fatal(err)
		}
		to := c.AwaitOwner(t, host, from)
		t.Logf("killed %s; %s runs %s after %d ms", from, to, host, time.Since(began).Milliseconds())
		wait(t, time.Duration(rng.IntN(500))*time.Millisecond)
		if err := c.Node(from).Start(); err != nil {
			t.Fatal(err)
		}
	}
}

// wait lets traffic run for d. It sleeps deliberately: the timing of a fault is a test input.
func wait(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}

// feed adds the items to the source, spread over roughly the given duration.
func feed(t *testing.T, items []cluster.Item, over time.Duration, put func(i int, item cluster.Item)) *sync.WaitGroup {
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(over / time.Duration(len(items)))
		defer tick.Stop()
		for i, item := range items {
			put(i, item)
			select {
			case <-tick.C:
			case <-t.Context().Done():
				return
			}
		}
	})
	t.Cleanup(wg.Wait)
	return &wg
}

func TestFilesFromFTPToAStreamThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"vsftpd", "proftpd"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rng := testcluster.Rand(t)
			ftp, queue := startServer(t, name), startBroker(t)
			ftp.folder(t, "out")
			c := testcluster.Start(t, 3, testcluster.Adapters(t, "ftp", "queue"), testcluster.Failover, testcluster.Joined)
			c.MustDeploy(t, fmt.Sprintf(`
hosts:
  intake: {clustered: true}
  outbound: {clustered: false}
receive_locations:
  files:
    host: intake
    adapter: ftp
    endpoint: {address: %q, user: tester, password: secret, directory: %s, stable_for: 0s}
    schedule: {every: 300ms}
    to: [stream]
send_ports:
  stream: {host: outbound, adapter: queue, endpoint: %s, retry: {attempts: 5, interval: 1s}}
`, ftp.addr(), ftpDir(name, ftp, "out"), queue.port("out.files")), "intake", "outbound")
			files := cluster.Files(rng.Uint64(), 300, 4<<20)
			fed := feed(t, files, 12*time.Second, func(_ int, f cluster.Item) { ftp.put(t, "out", f.Name, f.Content) })
			disruptOwner(t, c, rng, "intake", rounds(t, 5))
			fed.Wait()
			queue.waitFor(t, len(files), time.Minute)
			ftp.drained(t, "out", await.Limit)
			verify(t, files, queue.hashes(t))
		})
	}
}

// ftpDir returns a folder's path as an FTP session sees it. vsftpd chroots sessions to the data
// directory; ProFTPD may not.
func ftpDir(name string, s *server, folder string) string {
	if name == "vsftpd" {
		return "/" + folder
	}
	return folder
}

func TestMailsFromPOP3ToAStreamThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	rng := testcluster.Rand(t)
	pop, queue := startServer(t, "dovecot"), startBroker(t)
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "pop3", "queue"), testcluster.Failover, testcluster.Joined)
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  mail: {clustered: true}
  outbound: {clustered: false}
receive_locations:
  mails:
    host: mail
    adapter: pop3
    endpoint: {address: %q, user: tester, password: secret}
    schedule: {every: 300ms}
    to: [stream]
send_ports:
  stream: {host: outbound, adapter: queue, endpoint: %s, retry: {attempts: 5, interval: 1s}}
`, pop.addr(), queue.port("out.mails")), "mail", "outbound")
	mails := cluster.Mails(rng.Uint64(), 200)
	fed := feed(t, mails, 10*time.Second, func(i int, m cluster.Item) {
		pop.put(t, "new", fmt.Sprintf("%d.M%d.test", time.Now().Unix(), i), m.Content)
	})
	disruptOwner(t, c, rng, "mail", rounds(t, 4))
	fed.Wait()
	queue.waitFor(t, len(mails), time.Minute)
	await.Success(t, await.Limit, func() error {
		if n := maildir(pop.Data); n > 0 {
			return fmt.Errorf("%d mails are still in the mailbox", n)
		}
		return nil
	})
	verify(t, mails, queue.hashes(t))
}

func maildir(dir string) int {
	n := 0
	for _, folder := range []string{"new", "cur"} {
		entries, _ := os.ReadDir(filepath.Join(dir, folder))
		n += len(entries)
	}
	return n
}

// The destination's host is clustered, too, so that sends go to another node over the cluster
// port and their owner dies as well.
func TestFilesAreNeverVisibleInPart(t *testing.T) {
	t.Parallel()
	for adapter, name := range map[string]string{"ftp": "vsftpd", "smb": "samba"} {
		t.Run(adapter, func(t *testing.T) {
			t.Parallel()
			neverVisibleInPart(t, adapter, name)
		})
	}
}

func neverVisibleInPart(t *testing.T, adapter, name string) {
	rng := testcluster.Rand(t)
	src, dst := startServer(t, name), startServer(t, name)
	endpoint := func(s *server, directory string) string {
		text := fmt.Sprintf("address: %q, user: tester, password: secret, directory: /%s", s.addr(), directory)
		if share := s.Info["share"]; share != "" {
			text += ", share: " + share
		}
		return text
	}
	src.folder(t, "out")
	in := dst.folder(t, "in")
	c := testcluster.Start(t, 3, testcluster.Adapters(t, adapter), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  intake: {clustered: true, preferred_owners: [node-a]}
  delivery: {clustered: true, preferred_owners: [node-b]}
receive_locations:
  files:
    host: intake
    adapter: %[1]s
    endpoint: {%[2]s, stable_for: 0s}
    schedule: {every: 300ms}
    to: [partner]
send_ports:
  partner:
    host: delivery
    adapter: %[1]s
    endpoint: {%[3]s, name: "{{%[1]s.name}}"}
    retry: {attempts: 5, interval: 1s}
`, adapter, endpoint(src, "out"), endpoint(dst, "in")), "intake", "delivery")
	files := cluster.Files(rng.Uint64(), 200, 4<<20)
	sizes := map[string]int{}
	for i := range files {
		if adapter == "smb" {
			files[i].Name = strings.ReplaceAll(files[i].Name, `"`, "_") // not allowed in Windows file names
		}
		sizes[files[i].Name] = len(files[i].Content)
	}
	watching, stop := context.WithCancel(t.Context())
	var watch sync.WaitGroup
	watch.Go(func() { watchWhole(watching, t, in, sizes) })
	fed := feed(t, files, 10*time.Second, func(_ int, f cluster.Item) { src.put(t, "out", f.Name, f.Content) })
	disruptOwner(t, c, rng, "intake", rounds(t, 3))
	disruptOwner(t, c, rng, "delivery", rounds(t, 3))
	fed.Wait()
	src.drained(t, "out", time.Minute)
	stop()
	watch.Wait()
	var hashes []string
	for _, name := range finalNames(t, in) {
		data, err := os.ReadFile(filepath.Join(in, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(data))
	}
	verify(t, files, hashes)
}

// watchWhole repeatedly checks that no incomplete file is visible under its final name.
func watchWhole(ctx context.Context, t *testing.T, dir string, sizes map[string]int) {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for looks := 0; ; looks++ {
		select {
		case <-ctx.Done():
			t.Logf("checked the destination %d times", looks)
			return
		case <-tick.C:
		}
		for _, name := range finalNames(t, dir) {
			info, err := os.Stat(filepath.Join(dir, name))
			if err != nil {
				continue // replaced just now
			}
			if want, known := sizes[name]; !known || info.Size() != int64(want) {
				t.Errorf("%q is visible with %d bytes, want %d", name, info.Size(), want)
				return
			}
		}
	}
}

// finalNames lists the files in dir, excluding temporary ones.
func finalNames(t testing.TB, dir string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		t.Error(err)
	}
	var names []string
	for _, e := range entries {
		if e.Type()&fs.ModeType == 0 && !strings.HasPrefix(e.Name(), ".fairlead-") {
			names = append(names, e.Name())
		}
	}
	return names
}
