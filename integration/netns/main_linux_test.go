package netns

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

const (
	// insideEnv marks the process in the new namespaces, and names the tests that they are for.
	insideEnv = "FAIRLEAD_NETNS_INSIDE"
	// requireEnv turns a skip into a failure.
	requireEnv = "FAIRLEAD_REQUIRE_NETNS"
)

// errUnavailable explains why namespaces are unavailable. It is nil inside them.
var errUnavailable = errors.New("not in a private namespace")

func TestMain(m *testing.M) {
	flag.Parse()
	if testing.Short() {
		os.Exit(m.Run())
	}
	if os.Getenv(insideEnv) != "" {
		errUnavailable = setupMounts()
		os.Exit(m.Run())
	}
	code, err := reexec(os.Stdout, os.Stderr, "all", os.Args[1:]...)
	if err != nil {
		errUnavailable = err
		code = m.Run()
	}
	os.Exit(code)
}

// reexec runs this test binary in new namespaces and returns its exit status. An error means
// that it could not be started.
func reexec(stdout, stderr io.Writer, tests string, args ...string) (int, error) {
	if os.Getuid() != 0 {
		return 0, errors.New("network namespaces need root")
	}
	for _, program := range []string{"ip", "tc", "bridge"} {
		if _, err := exec.LookPath(program); err != nil {
			return 0, fmt.Errorf("%w; install iproute2", err)
		}
	}
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, stdout, stderr
	cmd.WaitDelay = toolTimeout
	cmd.Env = append(os.Environ(), insideEnv+"="+tests)
	if tests == "all" {
		cmd.Env = append(cmd.Env, solo.Inherit())
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	runtime.LockOSThread() // Pdeathsig is tied to the parent thread
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		return 0, fmt.Errorf("new network and mount namespaces: %w", err)
	}
	err := cmd.Wait()
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit) && exit.ExitCode() >= 0:
		return exit.ExitCode(), nil
	case err != nil: // it was killed, which is a failure and not a skip
		fmt.Fprintln(os.Stderr, "the test process in the namespaces:", err)
		return 1, nil
	}
	return 0, nil
}

// setupMounts makes the new mount namespace private and gives ip a private directory for named
// namespaces.
func setupMounts() error {
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}
	if err := os.MkdirAll("/run/netns", 0o755); err != nil {
		return fmt.Errorf("directory for namespaces: %w", err)
	}
	if err := syscall.Mount("fairlead", "/run/netns", "tmpfs", 0, "size=1m"); err != nil {
		return fmt.Errorf("mount a file system for named namespaces: %w", err)
	}
	return nil
}

// needNamespaces skips the test if namespaces are unavailable, or fails it if they are required.
func needNamespaces(t testing.TB) {
	t.Helper()
	switch {
	case testing.Short():
		t.Skip("needs root, namespaces and several minutes")
	case errUnavailable == nil:
	case os.Getenv(requireEnv) == "1":
		t.Fatalf("network namespaces are required (%s=1) but unavailable: %v", requireEnv, errUnavailable)
	default:
		line := fmt.Sprintf("*** NOT TESTED: the cluster under network faults. No namespaces: %v", errUnavailable)
		fmt.Fprintln(os.Stderr, line)
		t.Skip(line)
	}
}

// inOwnNamespaces runs the calling test again in separate namespaces, so that its bridge and
// addresses do not collide with those of a parallel test. It reports whether the caller is that run.
func inOwnNamespaces(t *testing.T) bool {
	t.Helper()
	needNamespaces(t)
	if os.Getenv(insideEnv) == t.Name() {
		return true
	}
	var out strings.Builder
	code, err := reexec(&out, &out, t.Name(), "-test.v", "-test.timeout=15m", "-test.run=^"+t.Name()+"$")
	t.Log(strings.ReplaceAll("\n"+out.String(), "\n", "\n| "))
	must(t, err)
	if code != 0 || !strings.Contains(out.String(), "--- PASS: "+t.Name()) {
		t.Errorf("the test did not pass in its namespaces: exit status %d", code)
	}
	return false
}
