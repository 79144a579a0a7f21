package listeners

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const as2Loop = as2Location + `
  outbox: {host: edi, adapter: file, endpoint: {directory: DIR/out, stable_for: 0s}, schedule: {every: 1s}, to: [self]}` + as2Inbox + `
  self:
    host: edi
    adapter: as2
    endpoint: {url: "http://LISTEN", id: secure, identity: "${file:DIR/PEER.pem}", partner: {id: FAIRLEAD, certificates: "${file:DIR/FAIRLEAD.crt}"}}
`

func TestAS2StreamsALargeMessage(t *testing.T) {
	const size, limitKiB = 500_000_000, 64 << 10
	r := startAS2(t, "", 1)
	r.deploy(t, as2Loop)
	f, err := os.Create(r.path("large"))
	check(t, err)
	_, err = io.CopyN(f, rand.NewChaCha8([32]byte{}), size)
	check(t, err)
	check(t, f.Close())
	check(t, os.Link(f.Name(), r.path("out/large")))
	testcluster.AwaitEmpty(t, r.path("out"), 10*time.Minute)
	check(t, exec.Command("cmp", f.Name(), r.path("in/"+testcluster.FinalNames(t, r.path("in"))[0])).Run())

	processes, err := r.Nodes[0].Processes()
	check(t, err)
	var peakKiB int
	for _, p := range processes {
		if command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.PID)); strings.Contains(string(command), "adapter-as2") {
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID))
			_, peak, _ := strings.Cut(string(status), "VmHWM:")
			var kiB int
			fmt.Sscan(peak, &kiB)
			peakKiB = max(peakKiB, kiB)
		}
	}
	if t.Logf("the adapter sent and received it in %d KiB", peakKiB); peakKiB == 0 || peakKiB > limitKiB {
		t.Errorf("want at most %d KiB", limitKiB)
	}
}

func TestAS2AlertNamesAStaleCertificate(t *testing.T) {
	r := startAS2(t, "", 1)
	r.deploy(t, strings.Replace(as2Loop, "PEER.pem", "FAIRLEAD.pem", 1))
	check(t, testcluster.PutFile(r.path("out/order"), []byte("order"), 0o600))
	r.cli.AwaitOutput("add it as next_certificates", "location", "show", "partners", "-o", "json")
	r.cli.AwaitOutput("the partner must have our certificate", "message", "list", "-o", "json")
}
