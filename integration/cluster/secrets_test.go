package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Secret values, which must never appear in plain text.
const (
	wrongCanary = "canary-of-yesterday-7f3a"
	rightCanary = "canary-of-today-91bc"
)

// Every node can log in to the partner's server with a password stored in the cluster. Changing
// the password needs no deployment, and neither value appears anywhere in plain text.
func TestClusterSecretsWorkAndDoNotLeak(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	partner, out := t.TempDir(), t.TempDir()
	server, err := ftpd.Start(ftpd.Config{Root: partner, User: "tester", Password: rightCanary})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
	}()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "ftp"), testcluster.Failover)
	set := func(value string) {
		t.Helper()
		await.Success(t, time.Minute, func() error { // the nodes are starting
			if err := c.CallAny(ctx, func(ctx context.Context, n *api.Client) error { return n.SetSecret(ctx, "partner", value) }); err != nil {
				return err
			}
			return nil
		})
	}
	set(wrongCanary)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  files:
    host: intake
    adapter: ftp
    endpoint: {address: %q, user: tester, password: "${secret:partner}", stable_for: 0s}
    schedule: {every: 100ms}
    to: [disk]
send_ports:
  disk: {host: intake, adapter: file, endpoint: {directory: %q, name: "{{ftp.name}}", if_exists: replace}}
`, server.Addr(), out), "intake")
	if _, err := c.WaitStatus(ctx, "the partner refuses the wrong password", func(s *api.Status) bool {
		return len(s.ReceiveLocations) == 1 && strings.Contains(s.ReceiveLocations[0].LastError, "530")
	}); err != nil {
		t.Fatal(err)
	}
	set(rightCanary)
	arrives := func(name string) {
		t.Helper()
		if err := testcluster.PutFile(filepath.Join(partner, name), []byte(name), 0o644); err != nil {
			t.Fatal(err)
		}
		await.Success(t, time.Minute, func() error {
			if _, err := os.Stat(filepath.Join(out, name)); err != nil {
				return err
			}
			return nil
		})
	}
	arrives("first")
	was := c.AwaitOwner(t, "intake", "")
	if err := c.Node(was).Kill(); err != nil {
		t.Fatal(err)
	}
	arrives("second") // the new owner decrypts the secret itself
	now := c.Node(c.AwaitOwner(t, "intake", was))
	checkAPIForLeaks(t, now)
	crash(t, now)
	arrives("third")
	for _, n := range c.Nodes {
		if n.Name != was {
			checkProcessesForLeaks(t, n)
		}
		checkFilesForLeaks(t, n.Dir)
	}
}

// crash crashes a node's runtime as a bug would, which dumps its goroutines to stderr, the
// node's log.
func crash(t *testing.T, n *cluster.Node) {
	t.Helper()
	if _, err := n.SignalParts(syscall.SIGABRT, cluster.Runtime); err != nil {
		t.Fatal(err)
	}
	await.Success(t, time.Minute, func() error {
		data, err := os.ReadFile(n.LogFile())
		if err != nil || !bytes.Contains(data, []byte("goroutine ")) {
			return errors.New("the log has no crash output")
		}
		return nil
	})
}

// checkAPIForLeaks searches the responses of the API's GET routes, except those that need an ID.
func checkAPIForLeaks(t *testing.T, n *cluster.Node) {
	t.Helper()
	client := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", n.Socket())
		},
	}}
	names := strings.NewReplacer("/locations/{name}", "/locations/files", "/ports/{name}", "/ports/disk", "/hosts/{name}", "/hosts/intake",
		"/adapters/{name}", "/adapters/ftp", "{version}", "newest")
	asked := 0
	for route := range api.Rights() {
		path, reads := strings.CutPrefix(names.Replace(route), "GET ")
		if !reads || strings.Contains(path, "{") {
			continue
		}
		resp, err := client.Get("http://node" + path)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || bytes.Contains(data, []byte("canary")) {
			t.Errorf("GET %s leaks a secret or was cut short: %v", path, err)
		}
		if resp.StatusCode == http.StatusOK {
			asked++
		}
	}
	if asked < 15 {
		t.Errorf("only %d responses were checked", asked)
	}
}

// checkProcessesForLeaks searches the process information that any local user can read.
func checkProcessesForLeaks(t *testing.T, n *cluster.Node) {
	t.Helper()
	pids, err := n.PIDs(cluster.Guardian, cluster.Runtime, cluster.Plugin)
	if err != nil || len(pids) == 0 {
		t.Fatalf("processes of %s: %v, %v", n.Name, pids, err)
	}
	for _, pid := range pids {
		for _, file := range []string{"cmdline", "environ"} {
			data, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
			if err == nil && bytes.Contains(data, []byte("canary")) {
				t.Errorf("/proc/%d/%s of %s holds a secret", pid, file, n.Name)
			}
		}
	}
}

// checkFilesForLeaks searches a node's ledger, history, spool and log.
func checkFilesForLeaks(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil // the running node may remove files
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return nil
		}
		files++
		if bytes.Contains(data, []byte("canary-of")) {
			t.Errorf("%s holds a secret", path)
		}
		return nil
	})
	if err != nil || files < 5 {
		t.Errorf("only %d files were checked, %v", files, err)
	}
}
