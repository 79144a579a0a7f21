package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// eventually waits until missing returns nil.
func eventually(t *testing.T, what string, missing func() error) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Minute); ; <-tick.C {
		err := missing()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("timed out after a minute waiting until %s: %v", what, err)
		}
	}
}

// stop shuts a node down cleanly and waits until all its processes have exited.
func stop(t *testing.T, n *cluster.Node) {
	t.Helper()
	pids, err := n.PIDs()
	if err == nil {
		err = errors.Join(n.Signal(syscall.SIGTERM), cluster.Gone(pids, time.Minute))
	}
	if err != nil {
		t.Fatalf("stop %s: %v", n.Name, err)
	}
}

// order returns the nth test file.
func order(n int) cluster.Item {
	return cluster.Item{Name: fmt.Sprintf("order-%05d.edi", n), Content: fmt.Appendf(nil, "order %d\n%s", n, strings.Repeat("x", n%3000))}
}

// put atomically creates a file.
func put(dir string, item cluster.Item) error {
	staged := filepath.Join(dir, item.Name+".part")
	if err := os.WriteFile(staged, item.Content, 0o600); err != nil {
		return err
	}
	return os.Rename(staged, filepath.Join(dir, item.Name))
}

// putAll creates n files.
func putAll(t *testing.T, dir string, n int) (in []cluster.Item) {
	t.Helper()
	for i := range n {
		in = append(in, order(i))
		if err := put(dir, in[i]); err != nil {
			t.Fatal(err)
		}
	}
	return in
}

// stream writes files to a directory until it is stopped.
type stream struct {
	dir  string
	end  context.CancelFunc
	done chan struct{}
	in   []cluster.Item
	err  error
}

// startStream writes files at short intervals.
func startStream(t *testing.T, dir string) *stream {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	s := &stream{dir: dir, end: cancel, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		tick := time.NewTicker(25 * time.Millisecond)
		defer tick.Stop()
		for n := 0; s.err == nil; n++ {
			item := order(n)
			s.err = put(dir, item)
			s.in = append(s.in, item)
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	}()
	t.Cleanup(func() { cancel(); <-s.done })
	return s
}

// finish stops the stream and returns the items that it wrote.
func (s *stream) finish(t *testing.T) []cluster.Item {
	t.Helper()
	s.end()
	<-s.done
	if s.err != nil {
		t.Fatal(s.err)
	}
	return s.in
}

// files lists the files in dir, excluding temporary ones.
func files(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names
}

// arrived waits until dir has as many files as there were inputs, and verifies them.
func arrived(t *testing.T, dir string, in []cluster.Item) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d messages are in %s", len(in), filepath.Base(dir)), func() error {
		if have := len(files(t, dir)); have < len(in) {
			return fmt.Errorf("there are %d", have)
		}
		return nil
	})
	verify(t, dir, in)
}

// verify compares the contents of dir with the inputs.
func verify(t *testing.T, dir string, in []cluster.Item) {
	t.Helper()
	var out []string
	for _, name := range files(t, dir) {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, cluster.Hash(data))
	}
	v := cluster.Judge(in, out)
	t.Logf("%s: %v", filepath.Base(dir), v)
	if !v.OK() {
		t.Errorf("%s: %v\n%s", dir, v, strings.Join(v.Problems, "\n"))
	}
}

// ask calls the API of a node.
func ask[T any](t *testing.T, n *cluster.Node, what func(context.Context, *api.Client) (T, error)) (T, error) {
	t.Helper()
	var none T
	client, err := n.Client()
	if err != nil {
		return none, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	return what(ctx, client)
}

// deploy deploys through one node.
func deploy(t *testing.T, n *cluster.Node, source string) (*api.DeployReply, error) {
	t.Helper()
	return ask(t, n, func(ctx context.Context, c *api.Client) (*api.DeployReply, error) {
		return c.Deploy(ctx, api.DeployRequest{Name: "app.yaml", Source: source})
	})
}

// owner waits until a host runs, and returns its node.
func owner(t *testing.T, f *fleet, host string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s, err := f.WaitStatus(ctx, host+" runs", cluster.OwnedBy(host, ""))
	if err != nil {
		t.Fatal(err)
	}
	return cluster.Owner(s, host)
}

// ledgerVersion returns the text of the most recent ledger upgrade event.
func ledgerVersion(t *testing.T, n *cluster.Node) (text string, err error) {
	t.Helper()
	events, err := ask(t, n, func(ctx context.Context, c *api.Client) ([]api.Event, error) { return c.Events(ctx, 0) })
	for _, e := range events {
		if e.Kind == "upgraded" {
			text = e.Text
		}
	}
	return text, err
}
