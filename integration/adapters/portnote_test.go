package adapters

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestStatusShowsThatAPortCannotDeleteMarkers(t *testing.T) {
	t.Parallel()
	s, src := testserver.Start(t, "vsftpd", "DENY=DELE"), t.TempDir()
	s.Folder(t, "out")
	if err := os.WriteFile(src+"/order.edi", []byte("order"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "ftp"))
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  in: {host: edi, adapter: file, endpoint: {directory: %q, stable_for: 100ms}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: edi, adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: /out}}
`, src, s.Address(0)), "edi")
	c.AwaitStatus(t, "the port's notice", func(s *api.Status) bool {
		return slices.ContainsFunc(s.Attention, func(a api.Attention) bool {
			return a.Type == "endpoint-warning" && strings.Contains(fmt.Sprint(a), "exactly-once delivery is off")
		})
	})
}
