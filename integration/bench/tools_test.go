package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// These benchmarks compare a node with default settings to plain loops and common file transfer
// tools. Unlike Fairlead, the tools do not fsync, track delivery state or recheck files.

func BenchmarkFolderToFolder(b *testing.B) {
	t := transferBench{adapter: "file", withBento: true, workload: workload{files: 5000, size: smallSize}}
	t.peers = withRclone(transferPeer{"loop", moveDurably})
	t.compare(b)
}

func BenchmarkSFTPToFolder(b *testing.B) {
	tool(b, "sftp")
	t := transferBench{adapter: "sftp", receive: true, withBento: true, workload: workload{files: 2000, size: smallSize}}
	t.peers = []transferPeer{{"sftp", moveWithSFTP}}
	t.compare(b)
}

func BenchmarkOrderedSFTP(b *testing.B) {
	tool(b, "sftp")
	t := transferBench{adapter: "sftp", workload: workload{files: 100, size: smallSize, rtt: partnerRTT, ordered: true}}
	t.peers = []transferPeer{{"sftp", moveWithSFTP}}
	t.compare(b)
}

func BenchmarkFTPSend(b *testing.B) {
	benchTransfers(b, transferBench{adapter: "ftp", peers: withRclone(transferPeer{"lftp", moveWithLFTP}, transferPeer{"loop", sendPlainly})})
}

func BenchmarkFTPReceive(b *testing.B) {
	benchTransfers(b, transferBench{adapter: "ftp", receive: true, peers: withRclone(transferPeer{"lftp", moveWithLFTP}, transferPeer{"loop", fetchDurably})})
}

func BenchmarkSFTPSend(b *testing.B) {
	benchTransfers(b, transferBench{adapter: "sftp", peers: []transferPeer{{"sftp", moveWithSFTP}, {"lftp", moveWithLFTP}, {"loop", sendPlainly}}})
}

func BenchmarkSFTPReceive(b *testing.B) {
	benchTransfers(b, transferBench{adapter: "sftp", receive: true, peers: []transferPeer{{"sftp", moveWithSFTP}, {"lftp", moveWithLFTP}}})
}

func benchTransfers(b *testing.B, base transferBench) {
	tool(b, base.peers[0].name)
	run := func(name string, w workload) {
		t := base
		t.workload = w
		if w.files == 1 { // rclone aborts large downloads from vsftpd with reply 426
			t.peers = slices.DeleteFunc(slices.Clone(t.peers), func(p transferPeer) bool { return p.name == "rclone" })
		}
		b.Run(name, func(b *testing.B) { new(t).compare(b) })
	}
	run("one-connection", workload{files: 2000, size: smallSize, connections: 1})
	run("four-connections", workload{files: 2000, size: smallSize, connections: 4})
	run("1GiB", workload{files: 1, size: 1 << 30})
	run("40ms", workload{files: 150, size: smallSize, rtt: partnerRTT})
}

func tool(b *testing.B, name string) {
	b.Helper()
	if _, err := exec.LookPath(name); err != nil {
		b.Skipf("%s is not installed", name)
	}
}

func sshOptions(s *testserver.Server) []string {
	return []string{"-F", "none", "-i", s.Info["key"], "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"}
}

func moveWithLFTP(ctx context.Context, c *carrier) error {
	script, login := "set net:max-retries 2\nset ftp:ssl-allow no\nset cmd:fail-exit yes\n", "tester,secret"
	if c.adapter == "sftp" {
		script += fmt.Sprintf("set sftp:connect-program %q\n", "ssh -a -x "+strings.Join(sshOptions(c.server), " "))
		login = c.server.Info["user"] + ","
	}
	paths := "-R " + c.from + " " + c.remote
	if c.receive {
		paths = c.remote + " " + c.to
	}
	script += fmt.Sprintf("open -u %s %s://%s\nmirror --Remove-source-files --parallel=%d %s\n", login, c.adapter, c.address, c.parallel(), paths)
	return testcluster.RunTool(exec.CommandContext(ctx, "lftp", "-f", "/dev/stdin"), script)
}

// moveWithSFTP uses OpenSSH's client, which has one connection. It uploads the files in order, each
// under a temporary name.
func moveWithSFTP(ctx context.Context, c *carrier) error {
	var script strings.Builder
	if c.receive {
		fmt.Fprintf(&script, "lcd %s\nget *\nrm *\n", c.to)
	} else {
		entries, err := os.ReadDir(c.from)
		if err != nil {
			return err
		}
		for _, e := range entries {
			fmt.Fprintf(&script, "put %[1]s/%[2]s %[2]s.part\nrename %[2]s.part %[2]s\n", c.from, e.Name())
		}
		fmt.Fprintf(&script, "!rm %s/*\n", c.from)
	}
	args := append(sshOptions(c.server), "-q", "-b", "-", "sftp://"+c.server.Info["user"]+"@"+c.address)
	return testcluster.RunTool(exec.CommandContext(ctx, "sftp", args...), "cd "+c.remote+"\n"+script.String())
}

// withRclone adds rclone if it is installed.
func withRclone(peers ...transferPeer) []transferPeer {
	if _, err := exec.LookPath("rclone"); err != nil {
		return peers
	}
	return append(peers, transferPeer{"rclone", moveWithRclone})
}

func moveWithRclone(ctx context.Context, c *carrier) error {
	args := []string{"move", "--config", os.DevNull, "--retries", "1"}
	if c.server == nil { // copy the files instead of renaming them
		return testcluster.RunTool(exec.CommandContext(ctx, "rclone", append(args, "--disable", "Move,DirMove", c.from, c.to)...), "")
	}
	password, err := exec.CommandContext(ctx, "rclone", "obscure", "secret").Output()
	if err != nil {
		return err
	}
	host, port, _ := net.SplitHostPort(c.address)
	from, to := c.from, fmt.Sprintf(":ftp,host=%s,port=%s,user=tester,pass=%s:%s", host, port, bytes.TrimSpace(password), c.remote)
	if c.receive {
		from, to = to, c.to
	}
	return testcluster.RunTool(exec.CommandContext(ctx, "rclone", append(args, "--transfers", strconv.Itoa(c.parallel()), "--checkers", "1", from, to)...), "")
}
