package integration

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/internal/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// A node runs as PID 1 with only the files from packaging/Containerfile, and shuts down cleanly
// when signaled.
func TestContainerIsSelfContained(t *testing.T) {
	t.Parallel()
	if testing.Short() || os.Getuid() != 0 || exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "true").Run() != nil {
		t.Skip("needs root, and a machine that permits namespaces")
	}
	root := testcluster.TempDir(t)
	for _, dir := range []string{"proc", "tmp", "run/fairlead", "var/lib/fairlead", "usr/bin", "usr/lib/fairlead/adapters", "etc/fairlead", "in", "out"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for from, to := range map[string]string{"bin/fairlead": "usr/bin/fairlead", "bin/adapters/fairlead-adapter-file": "usr/lib/fairlead/adapters/fairlead-adapter-file", "packaging/node-container.yaml": "etc/fairlead/node.yaml"} {
		data, err := os.ReadFile(filepath.Join(testcluster.Root(t), from))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, to), data, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	box := exec.CommandContext(ctx, "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c",
		`ip link set lo up && mount -t proc proc "$1/proc" && exec chroot "$1" /usr/bin/fairlead run -c /etc/fairlead/node.yaml`, "sh", root)
	box.Env = []string{"PATH=" + os.Getenv("PATH"), "FAIRLEAD_NODE__NAME=fairlead", "FAIRLEAD_LISTEN__HTTP=0.0.0.0:7948"}
	box.Stdout, box.Stderr = t.Output(), t.Output()
	if err := box.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- box.Wait() }()

	node, err := api.Dial("unix:" + filepath.Join(root, "run/fairlead/fairlead.sock"))
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	await.Success(t, time.Minute, func() error {
		if _, err := node.Deploy(ctx, api.DeployRequest{Source: `
hosts: {mover: {clustered: true}}
receive_locations:
  in: {host: mover, adapter: file, endpoint: {directory: /in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: mover, adapter: file, endpoint: {directory: /out, name: "{{file.name}}"}}`}); err != nil {
			return err
		}
		return nil
	})
	if err := testcluster.PutFile(filepath.Join(root, "in/order"), []byte("10 pencils"), 0o644); err != nil {
		t.Fatal(err)
	}
	await.Success(t, time.Minute, func() error {
		if content, err := os.ReadFile(filepath.Join(root, "out/order")); err != nil || string(content) != "10 pencils" {
			return errors.New("the file has not moved")
		}
		return nil
	})
	children, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(box.Process.Pid), "task", strconv.Itoa(box.Process.Pid), "children"))
	if err != nil {
		t.Fatal(err)
	}
	first, err := strconv.Atoi(strings.TrimSpace(string(children))) // PID 1 in the container
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(first, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("PID 1 exited with %v", err)
		}
	case <-time.After(time.Minute):
		t.Error("PID 1 did not exit when signaled")
	}
}
