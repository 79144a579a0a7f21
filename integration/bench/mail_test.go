package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// BenchmarkPOP3AgainstTools downloads 2,000 emails of 5 KiB from Dovecot to a directory and
// deletes them. Each contender has its own mailbox. A tool exits when it is done; Fairlead
// polls.
func BenchmarkPOP3AgainstTools(b *testing.B) {
	tool(b, "fetchmail")
	tool(b, "mpop")
	const mails = 2000
	mail := []byte("From: a@example.org\r\nTo: b@example.org\r\nSubject: order\r\nMessage-ID: <%05d@example.org>\r\n\r\n" + strings.Repeat(strings.Repeat("x", 76)+"\r\n", 64))
	ours, theirs := testserver.Start(b, "dovecot"), testserver.Start(b, "dovecot")
	out := map[string]string{"fairlead": b.TempDir(), "mpop": b.TempDir(), "fetchmail": b.TempDir()}
	for _, folder := range []string{"new", "cur", "tmp"} {
		if err := os.Mkdir(filepath.Join(out["mpop"], folder), 0o755); err != nil {
			b.Fatal(err)
		}
	}
	deployTransfer(b, transfer{
		receive: fmt.Sprintf("adapter: pop3, max_in_flight: 64, endpoint: {address: %q, user: tester, password: secret}", ours.Address(0)),
		send:    fmt.Sprintf("adapter: file, max_in_flight: 64, endpoint: {directory: %q}", out["fairlead"]),
	}, 100*time.Millisecond)
	box := filepath.Join(out["fetchmail"], "box")
	run := map[string]func(ctx context.Context) *exec.Cmd{
		"mpop": func(ctx context.Context) *exec.Cmd {
			return exec.CommandContext(ctx, "mpop", "--host=127.0.0.1", fmt.Sprintf("--port=%d", theirs.Port), "--user=tester", "--passwordeval=echo secret",
				"--auth=user", "--tls=off", "--keep=off", "--received-header=off", "--delivery=maildir,"+out["mpop"], "--uidls-file="+filepath.Join(b.TempDir(), "uidls"))
		},
		"fetchmail": func(ctx context.Context) *exec.Cmd { // appends to one file, its cheapest mode
			rc := filepath.Join(b.TempDir(), "rc")
			text := fmt.Sprintf("poll 127.0.0.1 service %d protocol pop3 user tester password secret nokeep sslproto '' bsmtp %q\n", theirs.Port, box)
			if err := os.WriteFile(rc, []byte(text), 0o600); err != nil {
				b.Fatal(err)
			}
			cmd := exec.CommandContext(ctx, "fetchmail", "-f", rc, "--fetchall", "--silent", "--pidfile", rc+".pid")
			cmd.Env = append(os.Environ(), "FETCHMAILHOME="+b.TempDir())
			return cmd
		},
	}
	seconds := map[string][]float64{}
	for b.Loop() {
		for range toolRounds {
			for name := range out {
				s := theirs
				if name == "fairlead" {
					s = ours
				}
				seconds[name] = append(seconds[name], fetchAll(b, s, mails, mail, run[name]))
			}
		}
	}
	for name, all := range seconds {
		slices.Sort(all)
		b.ReportMetric(mails/all[len(all)/2], name+"-mails/s")
		b.ReportMetric(all[len(all)/2]/medianOf(seconds["fairlead"]), "ratio-to-"+name)
	}
	b.ReportMetric(0, "ns/op") // not meaningful here
}

// fetchAll fills a mailbox, has it downloaded, and returns the seconds until it is empty.
func fetchAll(b *testing.B, s *testserver.Server, mails int, mail []byte, run func(context.Context) *exec.Cmd) float64 {
	b.Helper()
	staged := filepath.Join(s.Data, "tmp")
	name := func(i int) string { return fmt.Sprintf("%d.M%05d.test", time.Now().Unix()/1000, i) }
	for i := range mails {
		path := filepath.Join(staged, name(i))
		if err := os.WriteFile(path, fmt.Appendf(nil, string(mail), i), 0o644); err != nil {
			b.Fatal(err)
		}
		if err := testserver.Chown(path); err != nil {
			b.Fatal(err)
		}
	}
	began := time.Now()
	for i := range mails {
		if err := os.Rename(filepath.Join(staged, name(i)), filepath.Join(s.Data, "new", name(i))); err != nil {
			b.Fatal(err)
		}
	}
	if run != nil {
		ctx, cancel := context.WithTimeout(b.Context(), toolLimit)
		defer cancel()
		if out, err := run(ctx).CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
	}
	await.Success(b, toolLimit, func() error {
		if left := testserver.CountMails(s.Data); left > 0 {
			return fmt.Errorf("%d mails are left", left)
		}
		return nil
	})
	return time.Since(began).Seconds()
}
