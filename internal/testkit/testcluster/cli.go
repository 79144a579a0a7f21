package testcluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// CLI runs fairlead commands, each for at most [Timeout].
type CLI struct {
	// Binary is the program, and Dir its working directory.
	Binary, Dir string
	// Env is added to the test's environment.
	Env []string

	t testing.TB
}

// NewCLI returns a runner for commands that need no node.
func NewCLI(t testing.TB, dir string) CLI {
	t.Helper()
	return CLI{t: t, Binary: Current(t).Binary, Dir: dir}
}

// Command prepares a command, for tests that need its standard streams.
func (c CLI) Command(args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(c.t.Context(), Timeout)
	c.t.Cleanup(cancel)
	return c.command(ctx, args...)
}

func (c CLI) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.Binary, args...)
	cmd.Dir, cmd.Env = c.Dir, append(os.Environ(), c.Env...)
	cmd.WaitDelay = 10 * time.Second // a child process may keep the output open
	return cmd
}

// Try runs a command and returns its combined output.
func (c CLI) Try(args ...string) (string, error) {
	out, err := c.Command(args...).CombinedOutput()
	return string(out), err
}

// Run runs a command that must succeed.
func (c CLI) Run(args ...string) string {
	c.t.Helper()
	out, err := c.Try(args...)
	if err != nil {
		c.t.Fatalf("fairlead %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// AwaitSuccess repeats a command until it succeeds, and returns that run's output.
func (c CLI) AwaitSuccess(args ...string) (out string) {
	c.t.Helper()
	await.Success(c.t, Timeout, func() (err error) {
		if out, err = c.Try(args...); err != nil {
			return fmt.Errorf("fairlead %s: %w\n%s", strings.Join(args, " "), err, out)
		}
		return nil
	})
	return out
}

// AwaitOutput repeats a command until its output contains the text, whatever its exit status. Runs
// of white space in the output count as one space.
func (c CLI) AwaitOutput(text string, args ...string) {
	c.t.Helper()
	await.Success(c.t, Timeout, func() error {
		if out, _ := c.Try(args...); !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			return fmt.Errorf("fairlead %s does not print %q:\n%s", strings.Join(args, " "), text, out)
		}
		return nil
	})
}
