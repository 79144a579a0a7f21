package adapters

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// guideLine returns the line of an adapter's guide that has the given start.
func guideLine(t *testing.T, adapter, start string) string {
	guide, err := os.ReadFile("../../plugins/" + adapter + "/README.md")
	line := regexp.MustCompile("(?m)^" + start + ".*").Find(guide)
	if line == nil {
		t.Fatalf("the guide to %s has no line %q: %v", adapter, start, err)
	}
	return string(line)
}

// Orders pass through FTP, SFTP, Postfix, Cyrus and Squid. Only an email can be repeated, with a notice.
func TestOrdinaryAccountsThroughTwentyKills(t *testing.T) {
	t.Parallel()
	ftp := testserver.Start(t, "vsftpd", "EXTRA="+guideLine(t, "ftp", "cmds_allowed="))
	ssh := testserver.Start(t, "sshd", "SFTP_ONLY=0", "EXTRA="+guideLine(t, "sftp", "ForceCommand "))
	cyrus, squid := testserver.Start(t, "cyrus"), testserver.Start(t, "squid")
	postfix := testserver.Start(t, "postfix", fmt.Sprint("LMTP_PORT=", cyrus.Port+2))
	hostKey, err := os.ReadFile(ssh.Info["host_key"])
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	orders := map[string][]string{} // their idempotency keys
	erp := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if body, err := io.ReadAll(r.Body); err == nil && r.Header.Get("Via") != "" {
			orders[string(body)] = slices.Compact(append(orders[string(body)], r.Header.Get("Idempotency-Key")))
		}
	}))
	defer erp.Close()
	ftp.Folder(t, "in")
	ftp.Folder(t, "next")
	login := func(s *testserver.Server) string {
		return fmt.Sprintf("address: %q, user: tester, password: secret", s.Address(0))
	}
	sftp := fmt.Sprintf("%s, host_keys: [%q], directory: %q", login(ssh), strings.TrimSpace(string(hostKey)), ssh.Folder(t, "in"))
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "ftp", "sftp", "smtp", "imap", "http"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  first: {host: edi, adapter: ftp, endpoint: {%[1]s, directory: in, stable_for: 0s}, schedule: {every: 300ms}, to: [to-ftp]}
  second: {host: edi, adapter: ftp, endpoint: {%[1]s, directory: next, stable_for: 0s}, schedule: {every: 300ms}, to: [to-sftp]}
  third: {host: edi, adapter: sftp, endpoint: {%[2]s, stable_for: 0s}, schedule: {every: 300ms}, to: [to-mail]}
  fourth: {host: edi, adapter: imap, endpoint: {%[4]s, tls: none, split: attachments, after_delivery: delete}, schedule: {every: 300ms}, to: [erp]}
send_ports:
  to-ftp: {host: edi, adapter: ftp, endpoint: {%[1]s, directory: next}}
  to-sftp: {host: edi, adapter: sftp, endpoint: {%[2]s}}
  to-mail: {host: edi, adapter: smtp, endpoint: {%[3]s, tls: none, from: edi@localhost, to: tester@localhost}}
  erp: {host: edi, adapter: http, endpoint: {url: %[5]q, proxy: "http://%[6]s", idempotent: true}}
`, login(ftp), sftp, login(postfix), login(cyrus), erp.URL, squid.Address(0)), "edi")

	const kills, each = 20, 10
	rng := testcluster.Rand(t)
	for i := range kills * each {
		ftp.Put(t, "in", fmt.Sprint(i, ".bin"), fmt.Append(nil, "order ", i))
		if i%each == each-1 {
			disruptOwner(t, c, rng, "edi", 1)
		}
	}
	await.Success(t, 2*time.Minute, func() error {
		mu.Lock()
		defer mu.Unlock()
		if len(orders) != kills*each {
			return fmt.Errorf("%d of %d orders have arrived", len(orders), kills*each)
		}
		return nil
	})
	c.AwaitStatus(t, "every repeat has a notice, and no port a warning", func(s *api.Status) bool {
		notices, warnings := 0, ""
		for _, p := range s.SendPorts {
			warnings += p.Warning
			if p.Name == "to-mail" && p.PossibleDuplicates != nil {
				notices = p.PossibleDuplicates.Messages
			}
		}
		mu.Lock()
		defer mu.Unlock()
		repeated := 0
		for _, keys := range orders {
			repeated += min(len(keys)-1, 1)
		}
		return repeated <= notices && warnings == ""
	})
}
