package adaptercase

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const (
	// Timeouts for each case command, for the server to become ready, and for the server to stop
	// before it is killed.
	commandTimeout = 30 * time.Second
	readyTimeout   = 30 * time.Second
	stopTimeout    = 5 * time.Second
)

// sandbox is the environment of one check.
type sandbox struct {
	t      testing.TB
	c      *Case
	dir    string // DIR
	staged string // scratch directory next to DIR
	port   int
	// proxy sits between the adapter and the server.
	proxy *adaptertest.Proxy

	stop func() // stops the server; nil if it is not running
}

// newSandbox creates the directories, including folder, and starts the server.
func (c *Case) newSandbox(t testing.TB, folder string) *sandbox {
	t.Helper()
	root := t.TempDir()
	p := &sandbox{t: t, c: c, dir: filepath.Join(root, "place"), staged: filepath.Join(root, "staged")}
	for _, dir := range []string{p.dir, p.staged, filepath.Join(p.dir, folder)} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	port, release, err := freeport.Take(2) // one for the server, one for the proxy
	if err != nil {
		t.Fatal(err)
	}
	p.port = port
	t.Cleanup(release)
	if c.Server != "" {
		p.startServer()
		t.Cleanup(p.stopServer)
		if c.listens() {
			p.proxy = adaptertest.NewProxyAt(t, address(port+1), address(port))
		}
	}
	return p
}

// endpoint returns the properties with ${DIR} and ${PORT} expanded.
func (p *sandbox) endpoint(v any) any {
	switch v := v.(type) {
	case string:
		port := p.port
		if p.proxy != nil {
			port++
		}
		return strings.NewReplacer("${DIR}", p.dir, "${PORT}", strconv.Itoa(port)).Replace(v)
	case map[string]any:
		out := map[string]any{}
		for key, value := range v {
			out[key] = p.endpoint(value)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, value := range v {
			out[i] = p.endpoint(value)
		}
		return out
	}
	return v
}

// command builds a shell command with DIR, PORT and more in its environment.
func (p *sandbox) command(ctx context.Context, text string, more ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", text)
	cmd.Dir = p.dir
	cmd.Env = append(append(os.Environ(), "DIR="+p.dir, fmt.Sprintf("PORT=%d", p.port)), more...)
	cmd.WaitDelay = time.Second
	inGroup(cmd)
	return cmd
}

// run runs a command and returns its output. It fails the check on error.
func (p *sandbox) run(text string, more ...string) []byte {
	p.t.Helper()
	out, err := p.try(text, more...)
	if err != nil {
		p.t.Fatalf("case command %q failed: %v", text, err)
	}
	return out
}

func (p *sandbox) try(text string, more ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := p.command(ctx, text, more...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}

// startServer returns when the server is ready.
func (p *sandbox) startServer() {
	p.t.Helper()
	cmd := p.command(context.Background(), p.c.Server)
	var out bytes.Buffer // written until the process has been waited for
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		p.t.Fatalf("start the case's server: %v", err)
	}
	ended := make(chan struct{})
	var err error
	go func() {
		defer close(ended)
		err = cmd.Wait()
	}()
	p.stop = func() {
		select {
		case <-ended:
			return // the process group ID may have been reused
		default:
		}
		_ = endGroup(cmd.Process)
		t := time.NewTimer(stopTimeout)
		defer t.Stop()
		select {
		case <-ended:
		case <-t.C:
			_ = killGroup(cmd.Process)
			<-ended
		}
	}
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(readyTimeout); !p.ready(); {
		select {
		case <-ended:
			p.t.Fatalf("the case's server exited before it was ready: %v: %s", err, bytes.TrimSpace(out.Bytes()))
		case <-tick.C:
		}
		if time.Now().After(end) {
			p.t.Fatalf("the case's server did not become ready within %s", readyTimeout)
		}
	}
}

// listens reports whether the server has a port.
func (c *Case) listens() bool { return strings.Contains(c.Server, "PORT") }

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

func (p *sandbox) ready() bool {
	if p.c.listens() {
		conn, err := net.Dial("tcp", address(p.port))
		if err != nil {
			return false
		}
		conn.Close()
	}
	if p.c.Ready == "" {
		return true
	}
	_, err := p.try(p.c.Ready)
	return err == nil
}

func (p *sandbox) stopServer() {
	if p.stop != nil {
		p.stop()
		p.stop = nil
	}
}

// outage returns the functions that take the external system down and bring it back up.
func (p *sandbox) outage(folder, down, up string) (func(testing.TB), func(testing.TB)) {
	switch {
	case down != "":
		return func(testing.TB) { p.run(down) }, func(testing.TB) { p.run(up) }
	case p.c.Server != "":
		return func(t testing.TB) {
				if p.proxy != nil {
					p.proxy.Down(t)
				}
				p.stopServer()
			}, func(t testing.TB) {
				p.startServer()
				if p.proxy != nil {
					p.proxy.Up(t)
				}
			}
	case folder == "":
		return nil, nil
	}
	here, away := filepath.Join(p.dir, folder), filepath.Join(p.staged, "away")
	move := func(from, to string) func(testing.TB) {
		return func(t testing.TB) {
			t.Helper()
			if err := os.Rename(from, to); err != nil {
				t.Fatal(err)
			}
		}
	}
	return move(here, away), move(away, here)
}
