package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testcluster"
)

// These benchmarks compare a single-node cluster with common file transfer tools. The contenders
// alternate in the same run against the same server, and results are medians. Source and
// destination are both directories on this machine; a round ends when the destination has all
// files and the source is empty. Unlike Fairlead, the tools do not fsync, track delivery state
// or recheck files. The send benchmarks also include plainSender, a plain loop with the same
// fsyncs.

// carrier moves files from one directory to the other.
type carrier struct {
	from, to string
	// run performs or triggers the transfer.
	run func(ctx context.Context) error
}

// command returns a function that runs an external tool.
func command(start func(ctx context.Context) *exec.Cmd) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		if out, err := start(ctx).CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	}
}

const (
	toolRounds = 3
	toolLimit  = 4 * time.Minute
)

// race has the carriers take turns moving the given number of files.
func race(b *testing.B, files, size int, carriers map[string]carrier) {
	names := make([]string, 0, len(carriers))
	for name := range carriers {
		names = append(names, name)
	}
	slices.Sort(names)
	seconds, busy := map[string][]float64{}, map[string][]float64{}
	for b.Loop() {
		for round := range toolRounds {
			for i := range names {
				name := names[(i+round)%len(names)]
				took, used := carriers[name].move(b, files, size)
				seconds[name], busy[name] = append(seconds[name], took), append(busy[name], used)
			}
		}
	}
	median := map[string]float64{}
	for name, all := range seconds {
		slices.Sort(all)
		median[name] = all[len(all)/2]
	}
	amount, unit := float64(files), "files/s"
	if files == 1 {
		amount, unit = float64(size>>20), "MiB/s"
	}
	for name, s := range median {
		b.ReportMetric(amount/s, name+"-"+unit)
		slices.Sort(busy[name])
		b.ReportMetric(busy[name][len(busy[name])/2]/float64(files), name+"-cpu-ms/file")
		if name != "fairlead" {
			b.ReportMetric(s/median["fairlead"], "ratio-to-"+name)
		}
	}
	b.ReportMetric(0, "ns/op") // not meaningful here
}

// move returns the elapsed seconds and the total CPU milliseconds, which include the server, the
// kernel and unrelated processes.
func (c carrier) move(b *testing.B, files, size int) (took, busy float64) {
	b.Helper()
	block := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	hidden := c.from + "-hidden"
	if err := errors.Join(os.MkdirAll(hidden, 0o755), own(hidden)); err != nil {
		b.Fatal(err)
	}
	for i := range files {
		path := filepath.Join(hidden, fmt.Sprintf("file-%05d", i))
		if size >= linkedFrom {
			linkLarge(b, c.from+"-master", path, size, block)
			continue
		}
		if err := errors.Join(writeBlocks(path, size, block), own(path)); err != nil {
			b.Fatal(err)
		}
	}
	prepareMachine(b, size)
	began, before := time.Now(), machineTime(b)
	for i := range files {
		name := fmt.Sprintf("file-%05d", i)
		if err := os.Rename(filepath.Join(hidden, name), filepath.Join(c.from, name)); err != nil {
			b.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(b.Context(), toolLimit)
	defer cancel()
	if err := c.run(ctx); err != nil {
		b.Fatal(err)
	}
	awaitEmpty(b, c.from, toolLimit)
	took, busy = time.Since(began).Seconds(), float64((machineTime(b) - before).Milliseconds())
	if arrived := len(finalNames(b, c.to)); arrived != files {
		b.Fatalf("%d of %d files have arrived", arrived, files)
	}
	// Give the next round an empty directory, but keep this one until the end, because ext4
	// allocates slowly right after many deletions.
	away, err := os.MkdirTemp(filepath.Dir(c.to), "away-")
	if err != nil {
		b.Fatal(err)
	}
	for _, name := range finalNames(b, c.to) {
		err = errors.Join(err, os.Rename(filepath.Join(c.to, name), filepath.Join(away, name)))
	}
	if files == 1 {
		err = errors.Join(err, os.RemoveAll(away))
	}
	if err != nil {
		b.Fatal(err)
	}
	return took, busy
}

func writeBlocks(path string, size int, block []byte) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	for left := size; left > 0 && err == nil; left -= len(block) {
		_, err = f.Write(block[:min(left, len(block))])
	}
	return errors.Join(err, f.Close())
}

// own changes a file's owner to the FTP servers' user.
func own(path string) error {
	if os.Getuid() != 0 {
		return nil
	}
	return os.Chown(path, servers.SessionUID, servers.SessionUID)
}

func tool(b *testing.B, name string) {
	b.Helper()
	if _, err := exec.LookPath(name); err != nil {
		b.Skipf("%s is not installed", name)
	}
}

// lftpSSH runs a script on an SFTP session.
func lftpSSH(s *server, script string) func(ctx context.Context) error {
	connect := fmt.Sprintf("set sftp:connect-program \"ssh -a -x -i %s -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR\"\n", s.Info["key"])
	return lftp("sftp://"+s.addr(), s.Info["user"]+",", script, connect)
}

// lftp runs a script on a session at the server, after some settings.
func lftp(url, login, script string, settings ...string) func(ctx context.Context) error {
	return command(func(ctx context.Context) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "lftp", "-f", "/dev/stdin")
		cmd.Stdin = strings.NewReader("set net:max-retries 2\nset ftp:ssl-allow no\nset sftp:auto-confirm yes\nset cmd:fail-exit yes\n" + strings.Join(settings, "") +
			"open -u " + login + " " + url + "\n" + script + "\n")
		return cmd
	})
}

// transfer describes the endpoints of one benchmark and the tools to compare with.
type transfer struct {
	receive, send string // adapter and endpoint, in YAML
	ours          carrier
	tools         map[string]carrier // by name
}

// deployTransfer starts a single-node cluster that performs the transfer.
func deployTransfer(b *testing.B, w transfer, pollEvery time.Duration) *testcluster.Cluster {
	b.Helper()
	c := testcluster.Start(b, 1)
	c.MustDeploy(b, fmt.Sprintf(`
hosts: {carrier: {clustered: true}}
receive_locations:
  in: {host: carrier, %s, schedule: {every: %s}, max_in_flight: 64, to: [out]}
send_ports:
  out: {host: carrier, max_in_flight: 64, %s}
`, w.receive, pollEvery, w.send), "carrier")
	return c
}

var toolSizes = []struct {
	name        string
	files, size int
}{{"2000x10KiB", 2000, 10 << 10}, {"1GiB", 1, 1 << 30}}

func benchTransfers(b *testing.B, make func(b *testing.B, connections int) transfer) {
	for _, s := range toolSizes {
		for _, connections := range []int{1, 4} {
			if s.files == 1 && connections > 1 {
				continue
			}
			b.Run(fmt.Sprintf("%s/connections-%d", s.name, connections), func(b *testing.B) {
				w := make(b, connections)
				w.ours.run = poll(deployTransfer(b, w, manualPolling), "in")
				// It aborts downloads of this size from vsftpd with reply 426.
				if _, err := exec.LookPath("rclone"); err != nil || s.files == 1 {
					delete(w.tools, "rclone")
				}
				w.tools["fairlead"] = w.ours
				race(b, s.files, s.size, w.tools)
			})
		}
	}
}

// local creates a directory outside any server.
func local(b *testing.B) string {
	b.Helper()
	return b.TempDir()
}

// rclone moves all files between a local directory and one on the FTP server.
func rclone(s *server, transfers int, from, to string) func(ctx context.Context) error {
	return command(func(ctx context.Context) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "rclone", "move", "--transfers", fmt.Sprint(transfers), "--checkers", "1", "--retries", "1", from, to)
		cmd.Env = append(os.Environ(), "RCLONE_CONFIG=/dev/null", "RCLONE_CONFIG_BENCH_TYPE=ftp", "RCLONE_CONFIG_BENCH_HOST=127.0.0.1",
			"RCLONE_CONFIG_BENCH_PORT="+strconv.Itoa(s.Port), "RCLONE_CONFIG_BENCH_USER=tester", "RCLONE_CONFIG_BENCH_PASS="+obscured(ctx, "secret"))
		return cmd
	})
}

// obscured encodes a password for rclone.
func obscured(ctx context.Context, password string) string {
	out, _ := exec.CommandContext(ctx, "rclone", "obscure", password).Output()
	return strings.TrimSpace(string(out))
}

func BenchmarkFTPReceiveAgainstTools(b *testing.B) {
	tool(b, "lftp")
	benchTransfers(b, func(b *testing.B, connections int) transfer {
		s := startServer(b, "vsftpd", usualLog)
		dst, byLFTP, byRclone := local(b), local(b), local(b)
		return transfer{
			receive: fmt.Sprintf("adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: /ours, stable_for: 0s, connections: %d}", s.addr(), connections),
			send:    fmt.Sprintf(`adapter: file, endpoint: {directory: %q, name: "{{ftp.name}}"}`, dst),
			ours:    carrier{from: s.folder(b, "ours"), to: dst},
			tools: map[string]carrier{
				"lftp": {s.folder(b, "lftp"), byLFTP, lftp("ftp://"+s.addr(), "tester,secret",
					fmt.Sprintf("mirror --Remove-source-files --parallel=%d /lftp %s", connections, byLFTP))},
				"rclone": {s.folder(b, "rclone"), byRclone, rclone(s, connections, "bench:/rclone", byRclone)},
			},
		}
	})
}

func BenchmarkFTPSendAgainstTools(b *testing.B) {
	tool(b, "lftp")
	benchTransfers(b, func(b *testing.B, connections int) transfer {
		s := startServer(b, "vsftpd", usualLog)
		src, byLFTP, byRclone, byLoop := local(b), local(b), local(b), local(b)
		return transfer{
			receive: fmt.Sprintf("adapter: file, endpoint: {directory: %q, stable_for: 0s}", src),
			send:    fmt.Sprintf(`adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: /ours, name: "{{file.name}}", connections: %d}`, s.addr(), connections),
			ours:    carrier{from: src, to: s.folder(b, "ours")},
			tools: map[string]carrier{
				"lftp": {byLFTP, s.folder(b, "lftp"), lftp("ftp://"+s.addr(), "tester,secret",
					fmt.Sprintf("mirror -R --Remove-source-files --parallel=%d %s /lftp", connections, byLFTP))},
				"rclone": {byRclone, s.folder(b, "rclone"), rclone(s, connections, byRclone, "bench:/rclone")},
				"loop":   {byLoop, s.folder(b, "loop"), plainSender{byLoop, connections, dialFTP(s, "/loop")}.run},
			},
		}
	})
}

// sshd starts OpenSSH and returns the endpoint properties for it.
func sshd(b testing.TB) (s *server, endpoint string) {
	b.Helper()
	s = startServer(b, "sshd")
	key, err := os.ReadFile(s.Info["host_key"])
	if err != nil {
		b.Fatal(err)
	}
	return s, fmt.Sprintf("address: %q, user: %s, private_key: %q, host_keys: [%q]", s.addr(), s.Info["user"], "${file:"+s.Info["key"]+"}", strings.TrimSpace(string(key)))
}

// sftpBatch runs the batch with OpenSSH's own client, which has one connection.
func sftpBatch(s *server, batch string) func(ctx context.Context) error {
	return command(func(ctx context.Context) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "sftp", "-q", "-b", "-", "-P", strconv.Itoa(s.Port), "-i", s.Info["key"], "-o", "StrictHostKeyChecking=no",
			"-o", "UserKnownHostsFile=/dev/null", s.Info["user"]+"@127.0.0.1")
		cmd.Stdin = strings.NewReader(batch)
		return cmd
	})
}

func BenchmarkSFTPReceiveAgainstTools(b *testing.B) {
	tool(b, "sftp")
	tool(b, "lftp")
	benchTransfers(b, func(b *testing.B, connections int) transfer {
		s, endpoint := sshd(b)
		dst, bySFTP, byLFTP := local(b), local(b), local(b)
		return transfer{
			receive: fmt.Sprintf("adapter: sftp, endpoint: {%s, directory: ours, stable_for: 0s, connections: %d}", endpoint, connections),
			send:    fmt.Sprintf(`adapter: file, endpoint: {directory: %q, name: "{{sftp.name}}"}`, dst),
			ours:    carrier{from: s.folder(b, "ours"), to: dst},
			tools: map[string]carrier{
				"sftp": {s.folder(b, "sftp"), bySFTP, sftpBatch(s, fmt.Sprintf("lcd %s\nget sftp/*\nrm sftp/*\n", bySFTP))},
				"lftp": {s.folder(b, "lftp"), byLFTP, lftpSSH(s, fmt.Sprintf("mirror --Remove-source-files --parallel=%d lftp %s", connections, byLFTP))},
			},
		}
	})
}

func BenchmarkSFTPSendAgainstTools(b *testing.B) {
	tool(b, "sftp")
	tool(b, "lftp")
	benchTransfers(b, func(b *testing.B, connections int) transfer {
		s, endpoint := sshd(b)
		src, bySFTP, byLFTP, byLoop := local(b), local(b), local(b), local(b)
		return transfer{
			receive: fmt.Sprintf("adapter: file, endpoint: {directory: %q, stable_for: 0s}", src),
			send:    fmt.Sprintf(`adapter: sftp, endpoint: {%s, directory: ours, name: "{{file.name}}", connections: %d}`, endpoint, connections),
			ours:    carrier{from: src, to: s.folder(b, "ours")},
			tools: map[string]carrier{
				"sftp": {bySFTP, s.folder(b, "sftp"), sftpBatch(s, fmt.Sprintf("put %s/* sftp/\n!rm %s/*\n", bySFTP, bySFTP))},
				"lftp": {byLFTP, s.folder(b, "lftp"), lftpSSH(s, fmt.Sprintf("mirror -R --Remove-source-files --parallel=%d %s lftp", connections, byLFTP))},
				"loop": {byLoop, s.folder(b, "loop"), plainSender{byLoop, connections, dialSFTP(s, "loop")}.run},
			},
		}
	})
}
