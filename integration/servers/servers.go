// Package servers starts real FTP, SFTP, mail, queue and SMB servers for tests, using the
// scripts in this directory. README.md describes each server and its settings. `make servers`
// installs the ones that tests use.
package servers

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// SessionUID is the user ID of the servers' sessions when root starts them.
const SessionUID = 20021

// portsEach is the number of consecutive ports reserved per server.
const portsEach = 6

const (
	// startTimeout exceeds the START_TIMEOUT that tests give to the scripts, which report more detail.
	startTimeout = 6 * time.Minute
	// commandTimeout limits the other scripts.
	commandTimeout = 2 * time.Minute
)

// exitTimeout is the exit status of a start script whose server did not become ready in time.
const exitTimeout = 124

// Server is a running server.
type Server struct {
	// Port is the first of its ports, on 127.0.0.1.
	Port int
	// Dir holds all of the server's state. Data holds its users' files.
	Dir, Data string
	// Info holds the values that the start script prints, such as user, password and cert.
	Info map[string]string

	name, scripts string
	settings      []string
	disk          *disks.Disk // nil until MoveToDisk
}

// Start starts a server, such as vsftpd, and stops it when the test ends. The settings, such as
// FTPS=explicit, are passed to the start script. The test is skipped if the server is not
// installed.
func Start(t testing.TB, name string, settings ...string) *Server {
	t.Helper()
	return StartAt(t, name, reservePorts(t, name), settings...)
}

// reservePorts returns the first port for a server. It skips the test under -short.
func reservePorts(t testing.TB, name string) int {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a real " + name)
	}
	port, release, err := freeport.Take(portsEach)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return port
}

// StartAt is like Start but uses the given port.
func StartAt(t testing.TB, name string, port int, settings ...string) *Server {
	t.Helper()
	// Avoid t.TempDir, which the session user cannot enter.
	dir, err := os.MkdirTemp("", "fl-srv-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	s := &Server{Port: port, Dir: dir, Data: filepath.Join(dir, "data"), name: name, scripts: scripts(t), settings: settings}
	t.Cleanup(func() { s.Stop(t) })
	s.Restart(t)
	return s
}

// scripts finds the folder of this file from any package of the module.
func scripts(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return filepath.Join(dir, "integration", "servers")
}

// Restart starts a stopped server with its existing files.
func (s *Server) Restart(t testing.TB) {
	t.Helper()
	env := append([]string{fmt.Sprintf("OWNER_PID=%d", os.Getpid())}, s.settings...)
	said, err := s.run(startTimeout, env, "start-"+s.name, strconv.Itoa(s.Port))
	if err != nil {
		if strings.Contains(said, "run ./install first") || strings.Contains(said, "needs root") {
			t.Skipf("%s cannot be started here: %s", s.name, said)
		}
		var exit *exec.ExitError
		if errors.As(err, &exit) && exit.ExitCode() == exitTimeout {
			solo.Retry(t, fmt.Errorf("start %s: %s", s.name, said))
		}
		t.Fatalf("start %s: %v\n%s", s.name, err, said)
	}
	s.Info = map[string]string{}
	for _, field := range strings.Fields(said) {
		if name, value, ok := strings.Cut(field, "="); ok {
			s.Info[name] = value
		}
	}
}

// ChangePassword restarts the server with another password for its user.
func (s *Server) ChangePassword(t testing.TB, password string) {
	t.Helper()
	s.Stop(t)
	s.settings = append(slices.Clip(s.settings), "SERVER_PASSWORD="+password)
	s.Restart(t)
}

// Stop stops the server. It does nothing if the server is not running.
func (s *Server) Stop(t testing.TB) {
	t.Helper()
	if out, err := s.run(commandTimeout, nil, "stop"); err != nil {
		t.Errorf("stop %s: %v\n%s", s.name, err, out)
	}
}

// Kill kills the server to simulate a crash.
func (s *Server) Kill(t testing.TB) {
	t.Helper()
	if out, err := s.run(commandTimeout, nil, "stop", "KILL"); err != nil {
		t.Errorf("kill %s: %v\n%s", s.name, err, out)
	}
}

// Control runs the server's admin tool, such as rabbitmqctl, and returns its output.
func (s *Server) Control(t testing.TB, tool string, args ...string) string {
	t.Helper()
	out, err := s.run(commandTimeout, nil, tool, args...)
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", tool, strings.Join(args, " "), err, out)
	}
	return out
}

// run runs a script on the server's directory. It ignores the test's context, which has already
// ended during cleanup.
func (s *Server) run(timeout time.Duration, env []string, script string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(s.scripts, script), append([]string{s.Dir}, args...)...)
	cmd.Env = append(os.Environ(), env...)
	cmd.WaitDelay = 10 * time.Second // a child of the script may keep the output open
	out, err := cmd.CombinedOutput()
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("timed out after %v: %w", timeout, err)
	}
	return string(out), err
}

// Address returns the address of the port at the given offset from Port.
func (s *Server) Address(offset int) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port+offset))
}
