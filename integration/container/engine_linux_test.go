package container

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%v: %w: %s", cmd, err, out)
	}
	return string(out), nil
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := output(exec.Command(args[0], args[1:]...))
	must(t, err)
	return out
}

func newNamespace(t *testing.T) string {
	t.Helper()
	name := "container-" + rand.Text()
	run(t, "ip", "netns", "add", name)
	t.Cleanup(func() { run(t, "ip", "netns", "delete", name) })
	run(t, "ip", "-n", name, "link", "set", "lo", "up")
	return name
}

// newBridge returns a network namespace that stands in for the containers' host.
func newBridge(t *testing.T) string {
	t.Helper()
	if testing.Short() || os.Getuid() != 0 || exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "true").Run() != nil {
		t.Skip("needs root, and a machine that permits namespaces")
	}
	host := newNamespace(t)
	run(t, "ip", "-n", host, "link", "add", "br0", "up", "type", "bridge")
	run(t, "ip", "-n", host, "address", "add", "172.29.79.1/24", "dev", "br0")
	return host
}

type container struct {
	t                                 *testing.T
	root, bridge, network             string
	hostname, address, user           string
	env, entrypoint, cmd, healthCheck []string
}

func newContainer(t *testing.T, bridge, hostname, address string) *container {
	t.Helper()
	c := &container{t: t, root: testcluster.TempDir(t), bridge: bridge, network: newNamespace(t), hostname: hostname, address: address, user: "0:0"}
	run(t, "ip", "-n", bridge, "link", "add", "name", hostname, "up", "master", "br0", "type", "veth", "peer", "name", "eth0", "netns", c.network)
	run(t, "ip", "-n", c.network, "address", "add", address+"/24", "dev", "eth0")
	run(t, "ip", "-n", c.network, "link", "set", "eth0", "up")
	run(t, "install", "-d", c.root, c.path("proc"))
	c.build()
	return c
}

func (c *container) path(name string) string { return filepath.Join(c.root, name) }

// build interprets the Containerfile, with the programs that are already in bin.
func (c *container) build() {
	text, err := os.ReadFile("../../packaging/Containerfile")
	must(c.t, err)
	commands := map[string]*[]string{"ENTRYPOINT": &c.entrypoint, "CMD": &c.cmd, "HEALTHCHECK": &c.healthCheck}
	stage := c.t.TempDir()
	minimal, _, _ := strings.Cut(string(text), " AS engines")
	for line := range strings.Lines(minimal) {
		instruction, rest, _ := strings.Cut(line, " ")
		switch args := strings.Fields(rest); {
		case instruction == "RUN" && args[0] == "mkdir":
			for _, dir := range args[2:] {
				run(c.t, "install", "-d", stage+dir)
			}
		case instruction == "COPY" && strings.HasPrefix(args[1], "--chown="):
			run(c.t, "chown", "-R", strings.TrimPrefix(args[1], "--chown="), stage)
			run(c.t, "sh", "-c", `cp -a "$0"/* "$1"`, stage+args[2], c.path(args[3]))
		case instruction == "COPY" && strings.HasPrefix(args[1], "/src/"):
			var only string
			if strings.HasSuffix(args[1], "/adapters") {
				only = "/fairlead-adapter-file"
			}
			run(c.t, "install", "-D", testcluster.Root(c.t)+strings.TrimPrefix(args[1], "/src")+only, c.path(args[2]+only))
		case instruction == "ENV":
			c.env = append(c.env, args...)
		case instruction == "USER":
			c.user = args[0]
		case commands[instruction] != nil:
			_, list, _ := strings.Cut(rest, "[")
			must(c.t, json.Unmarshal([]byte("["+list), commands[instruction]))
		}
	}
}

// command returns a command that runs as PID 1 with the container's files and network.
func (c *container) command(user string, args []string) *exec.Cmd {
	const enter = `hostname "$0" && mount -t proc proc "$2/proc" && exec chroot "$@"`
	cmd := exec.CommandContext(c.t.Context(), "ip", append([]string{
		"netns", "exec", c.network, "unshare", "--uts", "--mount", "--pid", "--fork",
		"sh", "-c", enter, c.hostname, "--userspec=" + user, c.root,
	}, args...)...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, c.env...)
	// A change of user clears the parent-death signal, so unshare cannot kill its child.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// fairlead runs the entry point once, and returns its output.
func (c *container) fairlead(user, args string) string {
	c.t.Helper()
	out, err := output(c.command(user, slices.Concat(c.entrypoint, strings.Fields(args))))
	must(c.t, err)
	return out
}

func (c *container) checkHealth() error {
	_, err := output(c.command(c.user, c.healthCheck))
	return err
}

// start runs the image's command until it is healthy. The stop function expects a clean exit.
func (c *container) start() (stop func()) {
	cmd := c.command(c.user, slices.Concat(c.entrypoint, c.cmd))
	cmd.Stdout, cmd.Stderr = c.t.Output(), c.t.Output()
	must(c.t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait(); close(exited) }()
	c.t.Cleanup(func() { <-exited })
	await.Success(c.t, time.Minute, c.checkHealth)
	return func() {
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
		must(c.t, err)
		first, err := strconv.Atoi(strings.TrimSpace(string(children)))
		must(c.t, err)
		must(c.t, syscall.Kill(first, syscall.SIGTERM))
		select {
		case err := <-exited:
			must(c.t, err)
		case <-time.After(time.Minute):
			c.t.Fatal("PID 1 did not exit when signaled")
		}
	}
}

// expectStatus requests a path from the bridge, like a browser that uses a published port.
func (c *container) expectStatus(want, ca, path string, options ...string) {
	c.t.Helper()
	got := run(c.t, append([]string{
		"ip", "netns", "exec", c.bridge, "curl", "-sS", "-m", "60", "--noproxy", "*", "-w", "\n%{http_code}",
		"--cacert", c.path(ca), "--connect-to", "::" + c.address + ":", "https://localhost:7948" + path,
	}, options...)...)
	if !strings.HasSuffix(got, "\n"+want) {
		c.t.Fatalf("%s: want status %s, got %s", path, want, got)
	}
}
