package shares

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// outagePlan has a flow from IN to the share, and one between local folders on the same host.
const outagePlan = `
hosts:
  edi: {clustered: true, preferred_owners: [node-a, node-b, node-c]}
receive_locations:
  inbox: {host: edi, adapter: file, endpoint: {directory: IN, stable_for: 0s}, schedule: {every: 2s}, to: [outbox]}
  local: {host: edi, adapter: file, endpoint: {directory: LOCAL/in, stable_for: 0s}, schedule: {every: 2s}, to: [archive]}
send_ports:
  outbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/out, name: "{{filename}}", if_exists: rename}}
  archive: {host: edi, adapter: file, endpoint: {directory: LOCAL/out}}
`

// outageFlow runs outagePlan on three nodes.
type outageFlow struct {
	*testcluster.Cluster
	t     *testing.T
	share *guest.Share
	// in is the directory of inbox as the test sees it.
	in, local string
	sent      []cluster.Item
}

// startOutageFlow puts inbox on the share if fromShare is set. Otherwise only the port uses the share.
func startOutageFlow(t *testing.T, s *guest.Share, fromShare bool) *outageFlow {
	t.Helper()
	s.Mkdir(t, "in", "out")
	f := &outageFlow{t: t, share: s, local: t.TempDir(), in: t.TempDir()}
	in := f.in
	if fromShare {
		in = guest.MountPoint + "/in"
		f.in = s.Client(t, "partner").Path("in")
	}
	for _, dir := range []string{"in", "out"} {
		must(t, os.Mkdir(filepath.Join(f.local, dir), 0o700))
	}
	f.Cluster = startCluster(t, s, 3)
	f.AwaitVoters(t)
	f.MustDeploy(t, strings.NewReplacer("IN", in, "LOCAL", f.local).Replace(outagePlan), "edi")
	f.put(1)
	f.awaitDelivery(testcluster.Timeout)
	return f
}

func (f *outageFlow) put(files int) {
	f.t.Helper()
	for range files {
		name := fmt.Sprint("order-", len(f.sent))
		f.sent = append(f.sent, cluster.Item{Name: name, Content: []byte(name)})
		must(f.t, testcluster.PutFile(filepath.Join(f.in, name), []byte(name), 0o644))
	}
}

// awaitDelivery checks that every file arrives once.
func (f *outageFlow) awaitDelivery(within time.Duration) {
	f.t.Helper()
	testcluster.AwaitEmpty(f.t, f.in, within)
	testcluster.VerifyDirectory(f.t, f.sent, f.share.Path("out"))
}

func (f *outageFlow) status() *api.Status {
	f.t.Helper()
	return f.AwaitStatus(f.t, "a node responds", func(*api.Status) bool { return true })
}

// awaitAlert fails unless the alert appears within a minute.
func (f *outageFlow) awaitAlert(kind, text string) {
	f.t.Helper()
	began := time.Now()
	await.Success(f.t, time.Minute, func() error {
		alerts := f.status().Attention
		if !slices.ContainsFunc(alerts, func(a api.Attention) bool { return a.Type == kind && strings.Contains(a.Text, text) }) {
			return fmt.Errorf("no alert %s with %q in %+v", kind, text, alerts)
		}
		return nil
	})
	f.t.Logf("alert %s after %v", kind, time.Since(began).Round(time.Second))
}

func (f *outageFlow) awaitNoAlert() {
	f.t.Helper()
	f.AwaitStatus(f.t, "nothing needs attention", func(s *api.Status) bool { return len(s.Attention) == 0 })
}

// never fails if the status meets the condition during the given time.
func (f *outageFlow) never(d time.Duration, what string, condition func(*api.Status) bool) {
	f.t.Helper()
	var last *api.Status
	met := func() bool {
		last = f.status()
		return condition(last)
	}
	if await.Every(f.t.Context(), 3*time.Second, d, met) {
		f.t.Fatalf("%s: %+v", what, last.Attention)
	}
}

// alertsWith returns the condition that an alert contains the text.
func alertsWith(text string) func(*api.Status) bool {
	return func(s *api.Status) bool {
		return slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return strings.Contains(a.Text, text) })
	}
}

func TestHostLeavesAHungMount(t *testing.T) {
	for _, p := range []guest.Protocol{guest.NFS4, guest.SMB} {
		t.Run(string(p), func(t *testing.T) { guest.Run(t, p, hostLeavesAHungMount) })
	}
}

func hostLeavesAHungMount(t *testing.T, s *guest.Share) {
	f := startOutageFlow(t, s, true)
	f.never(45*time.Second, "a healthy share raises an alert", alertsWith("cannot use"))

	owner := f.AwaitOwner(t, "edi", "")
	s.Client(t, owner).CutRoute(t)
	began := time.Now()
	f.put(3)
	f.AwaitStatus(t, "an alert names the mount", alertsWith(owner+" cannot use /mnt/share"))
	if took := time.Since(began); took > time.Minute {
		t.Errorf("the alert took %v", took)
	}
	f.awaitDelivery(90 * time.Second)
	t.Logf("delivered after %v", time.Since(began).Round(time.Second))

	s.Client(t, owner).RestoreRoute(t)
	f.awaitNoAlert()
}

func TestHostAvoidsMissingMounts(t *testing.T) {
	guest.Run(t, guest.NFS3, func(t *testing.T, s *guest.Share) {
		must(t, os.WriteFile("/etc/fstab", []byte("server:/share /mnt/share nfs defaults 0 0\n"), 0o644))
		f := startOutageFlow(t, s, false)
		if owner := f.AwaitOwner(t, "edi", ""); owner != "node-a" {
			t.Fatalf("the first owner is %s", owner)
		}
		s.Client(t, "node-b").Unmount(t)
		f.awaitAlert("failover-risk", "node-b cannot use /mnt/share: nothing is mounted there")
		must(t, f.Node("node-a").Kill())
		if owner := f.AwaitOwner(t, "edi", "node-a"); owner != "node-c" {
			t.Errorf("%s has taken over, want node-c, which has the mount", owner)
		}

		// The port is idle, so only the check of the mount can cause this move.
		s.Client(t, "node-b").Mount(t)
		s.Client(t, "node-c").Unmount(t)
		f.AwaitOwner(t, "edi", "node-c")
		f.put(3)
		f.awaitDelivery(time.Minute)
	})
}

// The outage outlasts the six minutes after which a stuck listing otherwise moves its host.
func TestHostStaysWhileNoNodeHasTheShare(t *testing.T) {
	guest.Run(t, guest.NFS4, func(t *testing.T, s *guest.Share) {
		f := startOutageFlow(t, s, true)
		epoch := f.status().Hosts[0].Epoch
		s.Stop(t)
		running := false
		t.Cleanup(func() {
			if !running { // a hung mount would block the other cleanups
				s.Start(t)
			}
		})
		f.awaitAlert("send-stalled", "cannot use /mnt/share: no response")
		f.never(6*time.Minute, "the host has moved", func(s *api.Status) bool { return s.Hosts[0].Epoch != epoch })
		must(t, testcluster.PutFile(filepath.Join(f.local, "in", "local"), []byte("local"), 0o600))
		testcluster.AwaitFiles(t, filepath.Join(f.local, "out"), 1)

		s.Start(t)
		running = true
		f.put(3)
		f.awaitDelivery(testcluster.Timeout)
		f.awaitNoAlert()
	})
}

// A message that used an attempt would wait for five minutes.
func TestSMBOutageCostsNoAttempt(t *testing.T) {
	guest.Run(t, guest.SMB, func(t *testing.T, s *guest.Share) {
		f := startOutageFlow(t, s, false)
		f.put(40)
		publishing := func() bool { return len(testcluster.FinalNames(t, s.Path("out"))) > 1 }
		if !await.Every(t.Context(), 5*time.Millisecond, time.Minute, publishing) {
			t.Fatal("no file arrives")
		}
		s.Stop(t)
		t.Logf("the server stopped after %d files", len(testcluster.FinalNames(t, s.Path("out"))))
		f.awaitAlert("send-stalled", "cannot use /mnt/share")
		s.Start(t)
		f.awaitDelivery(90 * time.Second)
	})
}
