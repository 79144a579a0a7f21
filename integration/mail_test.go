package integration

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// withAttachments returns an email with the files attached.
func withAttachments(subject string, files []cluster.Item) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "From: a@example.org\r\nSubject: %s\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=xx\r\n\r\n--xx\r\n\r\nsee attachments\r\n", subject)
	for i, file := range files {
		fmt.Fprintf(&b, "--xx\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=f%d\r\nContent-Transfer-Encoding: base64\r\n\r\n", i)
		for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(file.Content)), 76) {
			b.Write(append(line[:len(line):len(line)], "\r\n"...))
		}
	}
	b.WriteString("--xx--\r\n")
	return b.Bytes()
}

// Each attachment is a separate message, so owners can die between attachments of one email.
func TestAttachmentsArriveOnceThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	rng := testcluster.Rand(t)
	pop, queue := startServer(t, "dovecot"), startBroker(t)
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "pop3", "queue"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  mail: {clustered: true}
  outbound: {clustered: false}
receive_locations:
  mails:
    host: mail
    adapter: pop3
    endpoint: {address: %q, user: tester, password: secret, split: attachments}
    schedule: {every: 300ms}
    to: [stream]
send_ports:
  stream: {host: outbound, adapter: queue, endpoint: %s, retry: {attempts: 5, interval: 1s}}
`, pop.addr(), queue.port("out.files")), "mail", "outbound")
	const each = 5
	files := cluster.Files(rng.Uint64(), 60*each, 100<<10)
	mails := make([]cluster.Item, len(files)/each)
	for i := range mails {
		mails[i] = cluster.Item{Content: withAttachments(fmt.Sprint(i), files[i*each:(i+1)*each])}
	}
	fed := feed(t, mails, 6*time.Second, func(i int, m cluster.Item) {
		pop.put(t, "new", fmt.Sprintf("%d.M%d.test", time.Now().Unix(), i), m.Content)
	})
	disruptOwner(t, c, rng, "mail", rounds(t, 3))
	fed.Wait()
	queue.waitFor(t, len(files), time.Minute)
	await.Success(t, await.Limit, func() error {
		if n := maildir(pop.Data); n > 0 {
			return fmt.Errorf("%d mails are still in the mailbox", n)
		}
		return nil
	})
	verify(t, files, queue.hashes(t))
}

// BenchmarkPOP3AgainstTools downloads 2,000 emails of 5 KiB from Dovecot to a directory and
// deletes them. Each contender has its own mailbox. A tool exits when it is done; Fairlead
// polls.
func BenchmarkPOP3AgainstTools(b *testing.B) {
	tool(b, "fetchmail")
	tool(b, "mpop")
	const mails = 2000
	mail := []byte("From: a@example.org\r\nTo: b@example.org\r\nSubject: order\r\nMessage-ID: <%05d@example.org>\r\n\r\n" + strings.Repeat(strings.Repeat("x", 76)+"\r\n", 64))
	ours, theirs := startServer(b, "dovecot"), startServer(b, "dovecot")
	out := map[string]string{"fairlead": b.TempDir(), "mpop": b.TempDir(), "fetchmail": b.TempDir()}
	for _, folder := range []string{"new", "cur", "tmp"} {
		if err := os.Mkdir(filepath.Join(out["mpop"], folder), 0o755); err != nil {
			b.Fatal(err)
		}
	}
	deployTransfer(b, transfer{
		receive: fmt.Sprintf("adapter: pop3, max_in_flight: 64, endpoint: {address: %q, user: tester, password: secret}", ours.addr()),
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
		b.ReportMetric(all[len(all)/2]/median(seconds["fairlead"]), "ratio-to-"+name)
	}
	b.ReportMetric(0, "ns/op") // not meaningful here
}

func median(all []float64) float64 {
	sorted := slices.Sorted(slices.Values(all))
	return sorted[len(sorted)/2]
}

// fetchAll fills a mailbox, has it downloaded, and returns the seconds until it is empty.
func fetchAll(b *testing.B, s *server, mails int, mail []byte, run func(context.Context) *exec.Cmd) float64 {
	b.Helper()
	staged := filepath.Join(s.Data, "tmp")
	name := func(i int) string { return fmt.Sprintf("%d.M%05d.test", time.Now().Unix()/1000, i) }
	for i := range mails {
		path := filepath.Join(staged, name(i))
		if err := os.WriteFile(path, fmt.Appendf(nil, string(mail), i), 0o644); err != nil {
			b.Fatal(err)
		}
		if err := own(path); err != nil {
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
		if left := maildir(s.Data); left > 0 {
			return fmt.Errorf("%d mails are left", left)
		}
		return nil
	})
	return time.Since(began).Seconds()
}
