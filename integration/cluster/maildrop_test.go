package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The server rate-limits logins, and another client initially holds the maildrop's lock. Every
// email must arrive once, in few sessions, each of which lists the maildrop once.
func TestLargeMaildropDrainsInFewSessions(t *testing.T) {
	solo.Require(t) // pop3 holds a session for a minute, and then reads its emails again
	const mails, delay = 5000, 2 * time.Second
	server, err := popd.Start(popd.Config{User: "tester", Password: "secret", LoginDelay: delay})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	all := make([]cluster.Item, mails)
	for i := range all {
		all[i].Content = fmt.Appendf(nil, "From: a@example.org\r\nSubject: %d\r\n\r\norder %d\r\n", i, i)
		server.Deliver(all[i].Content)
	}
	if !server.Lock() {
		t.Fatal("the maildrop is already locked")
	}
	out := t.TempDir()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "pop3"))
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {mail: {clustered: true}}
receive_locations:
  mails:
    host: mail
    adapter: pop3
    endpoint: {address: %q, user: tester, password: secret}
    schedule: {every: 1s}
    max_in_flight: 64
    to: [files]
send_ports:
  files: {host: mail, max_in_flight: 64, adapter: file, endpoint: {directory: %q}}
`, server.Addr(), out), "mail")
	commands := func() map[string]int {
		n := map[string]int{}
		for _, e := range server.Events() {
			n[e.Command]++
		}
		return n
	}
	await.Success(t, time.Minute, func() error {
		if commands()["AUTH"] == 0 {
			return errors.New("no login has been attempted")
		}
		return nil
	})
	server.Unlock()
	began := time.Now()
	await.Success(t, 2*testcluster.Timeout, func() error {
		if left := server.Count(); left > 0 {
			return fmt.Errorf("%d mails are left", left)
		}
		return nil
	})
	took := time.Since(began)
	var arrived []string
	for _, name := range testcluster.FinalNames(t, out) {
		content, err := os.ReadFile(filepath.Join(out, name))
		if err != nil {
			t.Fatal(err)
		}
		arrived = append(arrived, cluster.Hash(content))
	}
	testcluster.Verify(t, all, arrived)
	n := commands()
	t.Logf("%d mails in %v: %v", mails, took, n)
	if n["RETR"] != mails {
		t.Errorf("%d mails were read %d times", mails, n["RETR"])
	}
	// Regardless of machine speed, allow one login per login delay and one per batch of deletions.
	if most := 3 + int(took/delay); n["AUTH"] > most || n["LIST"] > most {
		t.Errorf("%d logins and %d listings, want at most %d", n["AUTH"], n["LIST"], most)
	}
}

func TestChangingSplitHoldsAKeptMailbox(t *testing.T) {
	t.Parallel()
	server, err := popd.Start(popd.Config{User: "tester", Password: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	server.Deliver([]byte("From: a@example.org\r\nSubject: old\r\n\r\nan old order\r\n"))
	out := t.TempDir()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "pop3"))
	cli := c.CLI(t, c.Nodes[0])
	deploy := func(split string) {
		c.MustDeploy(t, fmt.Sprintf(`
receive_locations:
  mails: {adapter: pop3, start: new, to: [files], endpoint: {address: %q, user: tester, password: secret, after_delivery: keep, split: %s}}
send_ports:
  files: {adapter: file, endpoint: {directory: %q}}
`, server.Addr(), split, out))
	}
	deploy("none")
	cli.AwaitOutput("skipped 1 existing item", "events")
	deploy("parts")
	cli.AwaitOutput("--as delivered", "location", "show", "mails")
}
