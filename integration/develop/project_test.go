//go:build unix

package develop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// project is an application's directory.
type project struct {
	*testing.T
	dir, binary string
}

func newProject(t *testing.T) project {
	t.Parallel()
	return project{t, t.TempDir(), testcluster.Current(t).Binary}
}

func (p project) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p project) write(name, content string) {
	p.must(os.MkdirAll(filepath.Dir(filepath.Join(p.dir, name)), 0o700))
	p.must(testcluster.PutFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func (p project) read(name string) string {
	data, _ := os.ReadFile(filepath.Join(p.dir, name))
	return string(data)
}

func (p project) edit(name, from, to string) {
	p.write(name, strings.ReplaceAll(p.read(name), from, to))
}

func (p project) await(name, want string) {
	p.Helper()
	await.Success(p, testcluster.Timeout, func() error {
		if got := p.read(name); !strings.Contains(got, want) {
			return fmt.Errorf("%s lacks %q:\n%s", name, want, got)
		}
		return nil
	})
}

func (p project) command(args string) *exec.Cmd {
	cmd := exec.CommandContext(p.Context(), p.binary, strings.Fields(args)...)
	cmd.Dir = p.dir
	return cmd
}

func (p project) run(args string, status int, want string) string {
	p.Helper()
	cmd := p.command(args)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), want) {
		p.Fatalf("fairlead %s: %v, want status %d and %q:\n%s", args, err, status, want, out)
	}
	return string(out)
}

// dev starts fairlead dev with its output in dev.log.
func (p project) dev(args string) (stop func()) {
	port, release, err := freeport.Take(1)
	p.must(err)
	p.Cleanup(release)
	log, err := os.Create(filepath.Join(p.dir, "dev.log"))
	p.must(err)
	defer log.Close()
	cmd := p.command(fmt.Sprintf("dev --listen 127.0.0.1:%d %s", port, args))
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = log, log, time.Minute
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	p.must(cmd.Start())
	p.Cleanup(func() { cmd.Wait() })
	p.await("dev.log", fmt.Sprint("http://127.0.0.1:", port))
	return func() {
		p.must(cmd.Cancel())
		p.must(cmd.Wait())
	}
}
