package crash

import (
	"bytes"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// The node restarts on the other of two clients, which like a successor has other caches.
// The consumer moves its files: with if_exists: rename, deleting them can cause a reported duplicate.
func TestNodeCrashAtAnyStepDeliversOnceOnShares(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out", "staging", "archive")
		partner, clients := s.Client(t, "partner"), []*guest.Client{s.Client(t, "a"), s.Client(t, "b")}
		node := configureVictims(t, 1, "file")[0]
		node.useLongLease()
		node.wrap = func(command []string) []string {
			slices.Reverse(clients)
			return clients[0].Wrap(command)
		}
		node.start()
		node.deploy(plan("file", "{directory: /mnt/share/in, stable_for: 0s}", "schedule: {every: 500ms}",
			"file", `{directory: /mnt/share/out, name: "{{filename}}", if_exists: rename}`, ""))
		c := &campaign{
			t: t, node: node, rng: rand.New(rand.NewPCG(1, 2)), sizes: sizes,
			from: &folder{dir: partner.Path("in"), onServer: s.Path("in"), staging: partner.Path("staging")},
			to:   &folder{dir: partner.Path("out"), onServer: s.Path("out"), archive: partner.Path("archive")},
		}
		c.crashWithEagerConsumer(append([]exchange.Failpoint{exchange.AtStored, exchange.AtStaged}, exchange.Failpoints...)...)
	})
}

// useLongLease changes the profile of a node that has not started yet.
func (v *victim) useLongLease() {
	v.t.Helper()
	file, err := os.ReadFile(v.file())
	if err == nil {
		err = os.WriteFile(v.file(), bytes.Replace(file, []byte("profile: local"), []byte("profile: "+testcluster.LongLeaseProfile), 1), 0o600)
	}
	if err != nil {
		v.t.Fatal(err)
	}
}
