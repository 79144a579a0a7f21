package shares

import (
	"os"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const appendPlan = `
hosts:
  edi: {clustered: true, possible_owners: [node-a]}
receive_locations:
  inbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/in, stable_for: 0s}, schedule: {every: 1s}, to: [daily]}
send_ports:
  daily: {host: edi, adapter: file, endpoint: {directory: /mnt/share/out, name: orders.csv, if_exists: append}}
`

func TestAppendStopsOnceTheHostCanFailOver(t *testing.T) {
	guest.Run(t, guest.NFS3, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 2)
		expect := func(want string) {
			t.Helper()
			if got, err := os.ReadFile(s.Path("out", "orders.csv")); string(got) != want {
				t.Errorf("the file has %q (%v), want %q", got, err, want)
			}
		}
		c.AwaitVoters(t)
		c.MustDeploy(t, appendPlan, "edi")
		must(t, testcluster.PutFile(partner.Path("in", "1"), []byte("one\n"), 0o644))
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)

		c.MustDeploy(t, strings.Replace(appendPlan, "[node-a]", "[node-a, node-b]", 1))
		c.AwaitStatus(t, "an alert names a batch as the remedy", alertsWith("with a batch instead"))
		must(t, testcluster.PutFile(partner.Path("in", "2"), []byte("two\n"), 0o644))
		c.CLI(t, c.Nodes[0]).AwaitOutput("Waiting for daily", "message", "list")
		expect("one\n")

		c.MustDeploy(t, appendPlan, "edi")
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
		expect("one\ntwo\n")
	})
}
