package windows

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// mixedDeployment prefers the wrong system for both clustered hosts. Host everywhere is not
// clustered, so the Windows owner must pass its copies to the Linux node.
const mixedDeployment = `
hosts:
  windows: {clustered: true, preferred_owners: [lin, win1, win2]}
  unix: {clustered: true, preferred_owners: [win1, win2]}
  everywhere: {}
receive_locations:
  in: {host: windows, adapter: file, endpoint: {directory: 'C:\in', stable_for: 0s}, schedule: {every: 200ms}, to: [share, unix, copy]}
send_ports:
  share: {host: windows, adapter: file, endpoint: {directory: '\\localhost\C$\share'}}
  unix: {host: unix, adapter: file, endpoint: {directory: DRIVE/unix}}
  copy: {host: everywhere, adapter: file, endpoint: {directory: DRIVE/copy}}
`

// startMixedCluster starts two Windows nodes and a Linux node, and connects to the Linux node.
func startMixedCluster(t *testing.T, w *wine) (map[string]*exec.Cmd, *api.Client) {
	t.Helper()
	ports := map[string]int{"lin": takePorts(t), "win1": takePorts(t), "win2": takePorts(t)}
	adapters := t.TempDir() // with all adapters, the node starts more slowly
	must(t, os.Symlink(filepath.Join(testcluster.BinDir(t), "adapters", "fairlead-adapter-file"), filepath.Join(adapters, "fairlead-adapter-file")))
	nodes := map[string]*exec.Cmd{}
	for name, port := range ports {
		text := fmt.Sprintf("node: {name: %[1]s, data_dir: %[1]s}\nlisten: {socket: %[1]s/s, %[2]s}\n"+
			"cluster: {name: mixed, gossip_key: shared-by-both-systems-1, bootstrap_expect: 3, profile: wan, join: ['127.0.0.1:%[3]d']}\n", name, listenOn(port), ports["lin"])
		must(t, os.WriteFile(filepath.Join(w.drive, name+".yaml"), []byte(text), 0o644))
		cmd := w.command(t, "wine", `C:\fairlead\fairlead.exe`, "run", "-c", name+".yaml")
		if name == "lin" {
			cmd = w.command(t, filepath.Join(testcluster.BinDir(t), "fairlead"), "run", "--no-guardian", "-c", name+".yaml", "--node.adapter-dirs", adapters)
		}
		testcluster.LogOnFailure(t, logTo(t, cmd))
		must(t, cmd.Start())
		t.Cleanup(func() {
			cmd.Process.Kill()
			cmd.Wait()
		})
		nodes[name] = cmd
	}
	return nodes, dial(t, ports["lin"])
}

// awaitOwner returns the owner of a running host, other than the node in except.
func awaitOwner(t *testing.T, client *api.Client, host, except string) (owner string) {
	t.Helper()
	await.Success(t, timeout, func() error {
		h, err := client.Host(t.Context(), host)
		if err != nil {
			return err
		}
		if owner = h.Owner; h.State != "running" || owner == except {
			return fmt.Errorf("host %s is %s on %q: %s", host, h.State, h.Owner, h.Reason)
		}
		return nil
	})
	return owner
}

// delivered counts the files in a send port's directory by content.
func delivered(dir string) map[string]int {
	counts := map[string]int{}
	paths, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
	for _, path := range paths {
		content, _ := os.ReadFile(path)
		counts[string(content)]++
	}
	return counts
}

func testMixedFailover(t *testing.T, w *wine) {
	const files = 60
	at := func(dir string) string { return filepath.Join(w.drive, dir) }
	for _, dir := range []string{"in", "share", "unix", "copy"} {
		must(t, os.Mkdir(at(dir), 0o755))
	}
	nodes, client := startMixedCluster(t, w)
	deploy(t, client, strings.ReplaceAll(mixedDeployment, "DRIVE", w.drive))
	owner := awaitOwner(t, client, "windows", "")
	if unix := awaitOwner(t, client, "unix", ""); owner == "lin" || unix != "lin" {
		t.Fatalf("the Windows paths are on %s and the Unix paths on %s", owner, unix)
	}
	if _, err := client.MoveHost(t.Context(), "windows", "lin"); err == nil || !strings.Contains(err.Error(), "cannot use the Windows paths") {
		t.Errorf("move to the Linux node: %v, want a refusal", err)
	}

	for i := range files {
		if i == files-1 { // so that the successor has work, however fast the owner was
			await.Success(t, timeout, func() error {
				if len(delivered(at("share"))) == 0 {
					return fmt.Errorf("%s has delivered nothing", owner)
				}
				return nil
			})
			must(t, nodes[owner].Process.Kill())
		}
		put(t, at("in"), fmt.Sprintf("%02d.txt", i))
	}
	if next := awaitOwner(t, client, "windows", owner); next == "lin" {
		t.Fatal("the Windows paths failed over to the Linux node")
	}
	awaitEmpty(t, at("in"))
	for _, port := range []string{"share", "unix", "copy"} {
		counts := delivered(at(port))
		for i := range files {
			if name := fmt.Sprintf("%02d.txt", i); counts[name] != 1 {
				t.Errorf("port %s delivered %s %d times, want once", port, name, counts[name])
			}
		}
	}
}
