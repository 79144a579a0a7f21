package shares

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const proofPlan = `
hosts:
  edi: {clustered: true}
receive_locations:
  slow: {host: edi, adapter: file, endpoint: {directory: /mnt/share/slow}, schedule: {every: 1s}, to: [outbox]}
  renamed: {host: edi, adapter: file, endpoint: {directory: /mnt/share/renamed, stable_for: 0s}, schedule: {every: 1s}, to: [outbox]}
  claimed: {host: edi, adapter: file, endpoint: {directory: /mnt/share/claimed, stable_for: 0s, claim: true}, schedule: {every: 1s}, to: [outbox]}
send_ports:
  outbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/out, name: "{{filename}}", if_exists: rename}}
`

const (
	// filesPerKill is the size of the test: ten kills come with 1,000 files.
	filesPerKill = 100
	// reusedNames is the number of names that the partner uses in each of the folders renamed and claimed.
	reusedNames = 10
)

// Three nodes move files from share to share through kills of the owner, a lost route and a restart of
// the server. FAIRLEAD_KILLS sets the number of kills, and with it the number of files.
func TestThousandFilesSurviveFaults(t *testing.T) {
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("FAIRLEAD_KILLS"), "10"))
	must(t, err)
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "slow", "renamed", "claimed", "out", "taken")
		p := &proof{t: t, share: s, cluster: startCluster(t, s, 3), consumer: startConsumer(t, s), latest: map[string]cluster.Item{}}
		p.partner = uploader{t, s, s.Client(t, "partner")}
		t.Cleanup(p.uploads.Wait)
		p.cluster.MustDeploy(t, proofPlan, "edi")

		faults := slices.Repeat([]func(){p.killOwner}, kills)
		faults = slices.Insert(faults, kills*2/3, p.restartServer)
		faults = slices.Insert(faults, kills/3, p.cutOwnersRoute)
		random := testcluster.Rand(t)
		for i, fault := range faults {
			slow, renamed := p.upload(kills*filesPerKill*(i+1)/len(faults) - len(p.sent))
			next := renamed[random.IntN(len(renamed)/2)]
			if i == len(faults)/2 {
				next = slow[0] // each failover restarts the wait of these files, so give them time once
			}
			if !p.consumer.await(next) {
				t.Errorf("%s did not arrive before fault %d", next.Name, i+1)
				break
			}
			fault()
			p.renames.Wait()
		}
		p.uploads.Wait()
		p.verify()
	})
}

type proof struct {
	t        *testing.T
	share    *guest.Share
	cluster  *testcluster.Cluster
	partner  uploader
	consumer *consumer

	sent []cluster.Item
	// latest has the latest version of each reused name.
	latest map[string]cluster.Item
	// uploads counts all uploads, and renames those of reused names.
	uploads, renames sync.WaitGroup
}

// upload starts to upload files. One in ten is written slowly. Each of the others replaces an earlier
// file as soon as the consumer has that one, which is about when Fairlead deletes it.
func (p *proof) upload(files int) (slow, renamed []cluster.Item) {
	for range files {
		n := len(p.sent)
		if n%10 == 0 {
			f, pause := numberedFile(fmt.Sprintf("slow-%d.csv", n), n), []time.Duration{time.Second, 10 * time.Second, 20 * time.Second}[n/10%3]
			p.sent, slow = append(p.sent, f), append(slow, f)
			p.uploads.Go(func() { p.partner.inPlace("slow", f, pause) })
			continue
		}
		folder := []string{"renamed", "claimed"}[n%2]
		f := numberedFile(fmt.Sprintf("%s-%d.csv", folder, n/2%reusedNames), n)
		earlier, reused := p.latest[f.Name]
		p.sent, renamed, p.latest[f.Name] = append(p.sent, f), append(renamed, f), f
		p.renames.Add(1)
		p.uploads.Go(func() {
			defer p.renames.Done()
			if reused {
				p.consumer.await(earlier) // verify reports a file that never arrives
			}
			p.partner.byRename(folder, f)
		})
	}
	return slow, renamed
}

func (p *proof) logFault(fault string) {
	p.t.Logf("%s %s, with %d of %d files taken", time.Now().Format(time.TimeOnly), fault, len(p.consumer.files()), len(p.sent))
}

// awaitOwner is like Cluster.AwaitOwner, whose frequent requests would take most of the guest's core.
func (p *proof) awaitOwner(except string) (owner string) {
	if !await.Every(p.t.Context(), time.Second, testcluster.Timeout, func() bool {
		s, err := p.cluster.Status(p.t.Context())
		if err == nil && cluster.OwnedBy("edi", except)(s) {
			owner = cluster.Owner(s, "edi")
		}
		return owner != ""
	}) {
		p.t.Fatalf("the host does not run on a node other than %q", except)
	}
	return owner
}

func (p *proof) killOwner() {
	owner := p.cluster.Node(p.awaitOwner(""))
	must(p.t, owner.Kill())
	p.logFault("killed " + owner.Name)
	p.awaitOwner(owner.Name)
	p.cluster.Restart(p.t, owner)
}

// cutOwnersRoute leaves calls in the owner's kernel, which reach the server after the outage.
func (p *proof) cutOwnersRoute() {
	owner := p.awaitOwner("")
	client := p.share.Client(p.t, owner)
	client.CutRoute(p.t)
	p.logFault("cut the route of " + owner)
	time.Sleep(75 * time.Second) // long enough for the host to move
	client.RestoreRoute(p.t)
	p.logFault("restored the route")
}

func (p *proof) restartServer() {
	p.logFault("restarting the server")
	p.share.Restart(p.t, 5*time.Second)
}
