package adapters

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

func TestDirectoryLargerThanTheServersListingLimitIsDrained(t *testing.T) {
	t.Parallel()
	const limit, files = 8, 30
	s, dst := testserver.Start(t, "pureftpd", fmt.Sprintf("EXTRA=--limitrecursion %d:5", limit)), t.TempDir()
	src := s.Folder(t, "in")
	for i := range files {
		s.Put(t, "in", fmt.Sprintf("%02d.edi", i), []byte("order"))
	}
	testcluster.Start(t, 1, testcluster.Adapters(t, "file", "ftp")).MustDeploy(t, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  in:
    host: edi
    adapter: ftp
    endpoint: {address: %q, user: tester, password: secret, directory: /in, stable_for: 100ms}
    schedule: {every: 100ms}
    to: [out]
send_ports:
  out: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{fairlead.id}}"}}
`, s.Address(0), dst), "edi")
	testcluster.AwaitEmpty(t, src, 2*time.Minute)
	if got := len(testcluster.FinalNames(t, dst)); got != files {
		t.Errorf("%d files arrived, want %d", got, files)
	}
}
