package ledger

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A takeover after an owner's death waits for this.
func TestCommitsAreAnnouncedImmediately(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newSlowCluster(t)
		leader, others := c.leader()
		has := func(node string, version uint64) (has bool) {
			c.nodes[node].View(func(s *pb.State) { has = newestVersion(s) == version })
			return has
		}
		for version := uint64(1); version <= 20; version++ {
			time.Sleep(time.Second) // virtual time; lets raft's post-commit traffic finish
			if _, err := leader.Apply(within(t), deploy(version, "g")); err != nil {
				t.Fatal(err)
			}
			committed := time.Now()
			await.Until(t, "the followers have the deployment", func() bool { return has(others[0], version) && has(others[1], version) })
			if late := time.Since(committed); late >= site.Commit {
				t.Fatalf("the followers learn of deployment %d %v after its commit", version, late)
			}
		}
	})
}
