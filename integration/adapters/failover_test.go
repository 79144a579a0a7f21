package adapters

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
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
		pause.For(t.Context(), time.Duration(200+rng.IntN(1800))*time.Millisecond)
		from := c.AwaitOwner(t, host, "")
		if i%3 == 2 {
			t.Logf("moved %s from %s to %s", host, from, moveHost(t, c, host))
			continue
		}
		began := time.Now()
		if err := c.Node(from).Kill(); err != nil {
			t.Fatal(err)
		}
		to := c.AwaitOwner(t, host, from)
		t.Logf("killed %s; %s runs %s after %d ms", from, to, host, time.Since(began).Milliseconds())
		pause.For(t.Context(), time.Duration(rng.IntN(500))*time.Millisecond)
		if err := c.Node(from).Start(); err != nil {
			t.Fatal(err)
		}
	}
}

// moveHost returns the new owner. It retries, because the restarted nodes may not have a lease yet.
func moveHost(t *testing.T, c *testcluster.Cluster, host string) (to string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Timeout)
	defer cancel()
	await.Success(t, await.Limit, func() error {
		moved, err := c.Move(ctx, host, "")
		if err != nil {
			return fmt.Errorf("move %s: %w", host, err)
		}
		to = moved.To
		return nil
	})
	return to
}

func TestFilesFromFTPToAStreamThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"vsftpd", "proftpd"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rng := testcluster.Rand(t)
			ftp, queue := testserver.Start(t, name), testserver.StartBroker(t)
			ftp.Folder(t, "out")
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
`, ftp.Address(0), ftpDir(name, ftp, "out"), queue.Endpoint("out.files")), "intake", "outbound")
			files := cluster.Files(rng.Uint64(), 300, 4<<20)
			fed := testcluster.Feed(t, files, 12*time.Second, func(_ int, f cluster.Item) { ftp.Put(t, "out", f.Name, f.Content) })
			disruptOwner(t, c, rng, "intake", rounds(t, 5))
			fed.Wait()
			queue.AwaitCount(t, len(files), time.Minute)
			ftp.AwaitDrained(t, "out", await.Limit)
			testcluster.Verify(t, files, queue.Hashes(t))
		})
	}
}

// ftpDir returns a folder's path as an FTP session sees it. vsftpd chroots sessions to the data
// directory; ProFTPD may not.
func ftpDir(name string, s *testserver.Server, folder string) string {
	if name == "vsftpd" {
		return "/" + folder
	}
	return folder
}

func TestMailsFromPOP3ToAStreamThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	rng := testcluster.Rand(t)
	pop, queue := testserver.Start(t, "dovecot"), testserver.StartBroker(t)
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
`, pop.Address(0), queue.Endpoint("out.mails")), "mail", "outbound")
	mails := cluster.Mails(rng.Uint64(), 200)
	fed := testcluster.Feed(t, mails, 10*time.Second, func(i int, m cluster.Item) {
		pop.Put(t, "new", fmt.Sprintf("%d.M%d.test", time.Now().Unix(), i), m.Content)
	})
	disruptOwner(t, c, rng, "mail", rounds(t, 4))
	fed.Wait()
	queue.AwaitCount(t, len(mails), time.Minute)
	await.Success(t, await.Limit, func() error {
		if n := testserver.CountMails(pop.Data); n > 0 {
			return fmt.Errorf("%d mails are still in the mailbox", n)
		}
		return nil
	})
	testcluster.Verify(t, mails, queue.Hashes(t))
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
	src, dst := testserver.Start(t, name), testserver.Start(t, name)
	endpoint := func(s *testserver.Server, directory string) string {
		text := fmt.Sprintf("address: %q, user: tester, password: secret, directory: /%s", s.Address(0), directory)
		if share := s.Info["share"]; share != "" {
			text += ", share: " + share
		}
		return text
	}
	src.Folder(t, "out")
	in := dst.Folder(t, "in")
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
    endpoint: {%[3]s, name: "{{%[1]s.name}}", if_exists: replace}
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
	watchWhole(t, in, sizes)
	fed := testcluster.Feed(t, files, 10*time.Second, func(_ int, f cluster.Item) { src.Put(t, "out", f.Name, f.Content) })
	disruptOwner(t, c, rng, "intake", rounds(t, 3))
	disruptOwner(t, c, rng, "delivery", rounds(t, 3))
	fed.Wait()
	src.AwaitDrained(t, "out", testcluster.Timeout) // under load, most files are still waiting
	var hashes []string
	for _, name := range testcluster.FinalNames(t, in) {
		data, err := os.ReadFile(filepath.Join(in, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(data))
	}
	testcluster.Verify(t, files, hashes)
}

// watchWhole checks that no incomplete file is visible under its final name. It checks each file as
// it appears, and again after every write to it.
func watchWhole(t *testing.T, dir string, sizes map[string]int) {
	watchWrites(t, dir, func(name string) {
		if strings.HasPrefix(name, ".fairlead-") {
			return
		}
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil || !info.Mode().IsRegular() {
			return // replaced just now, or not a message
		}
		if want, known := sizes[name]; !known || info.Size() != int64(want) {
			t.Errorf("%q is visible with %d bytes, want %d", name, info.Size(), want)
		}
	})
}
