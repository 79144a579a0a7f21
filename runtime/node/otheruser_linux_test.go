package node

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Environment variables that tell the subprocess where to connect.
const (
	strangerSocket = "FAIRLEAD_TEST_SOCKET"
	strangerHTTP   = "FAIRLEAD_TEST_HTTP"
)

// nobody is the ID of an unprivileged user, which has no name on most machines.
const nobody = 65534

// Another local user can use neither the socket nor the port.
func TestOtherLocalUserIsDenied(t *testing.T) {
	if socket := os.Getenv(strangerSocket); socket != "" {
		checkAccessIsDenied(t, socket, os.Getenv(strangerHTTP))
		return
	}
	if os.Getuid() != 0 {
		t.Skip("needs root to become another user")
	}
	g := startGuarded(t)
	if err := os.Chmod(g.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^TestOtherLocalUserIsDenied$", "-test.v")
	cmd.Dir = "/"
	cmd.Env = []string{strangerSocket + "=" + g.file.Listen.Socket, strangerHTTP + "=" + g.file.Listen.HTTP}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestOtherLocalUserIsDenied") {
		t.Errorf("%v: %s", err, out)
	}
	if _, err := g.socket.Status(t.Context()); err != nil {
		t.Errorf("the owner: %v", err)
	}
}

// checkAccessIsDenied runs in a subprocess as another user.
func checkAccessIsDenied(t *testing.T, socket, address string) {
	if os.Getuid() != nobody {
		t.Fatalf("runs as user %d", os.Getuid())
	}
	c, err := api.Dial("unix:" + socket)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Status(t.Context()); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("the socket: %v", err)
	}
	browser := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	for path, status := range map[string]int{"/v1/status": 401, "/metrics": 401, "/v1/messages": 401, "/": 401, "/healthz": 200} {
		resp, err := browser.Get("https://" + address + path)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != status {
			t.Errorf("%s: got %s, want %d", path, resp.Status, status)
		}
	}
	resp, err := browser.Post("https://"+address+"/v1/hosts/intake/stop", "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("a command: got %s", resp.Status)
	}
}
