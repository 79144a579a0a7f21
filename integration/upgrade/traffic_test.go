package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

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

// startStream writes files to dir at short intervals. It stays at most maxBacklog files ahead of
// their destination, out, so that a busy machine can catch up at the end.
func startStream(t *testing.T, dir, out string) *stream {
	t.Helper()
	const maxBacklog = 100
	ctx, cancel := context.WithCancel(t.Context())
	s := &stream{dir: dir, end: cancel, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		tick := time.NewTicker(25 * time.Millisecond)
		defer tick.Stop()
		var delivered []os.DirEntry
		for s.err == nil {
			if len(s.in) < len(delivered)+maxBacklog {
				item := order(len(s.in))
				s.err = put(dir, item)
				s.in = append(s.in, item)
			} else {
				delivered, s.err = os.ReadDir(out)
			}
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
	await.Success(t, testcluster.Timeout, func() error {
		if have := len(files(t, dir)); have < len(in) {
			return fmt.Errorf("%s has %d messages, want %d", dir, have, len(in))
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
	if !v.OK() {
		t.Errorf("%s: %v\n%s", dir, v, strings.Join(v.Problems, "\n"))
	}
}

// ask calls the API of a node.
func ask[T any](t *testing.T, n *cluster.Node, what func(context.Context, *api.Client) (T, error)) (T, error) {
	t.Helper()
	var result T
	err := testcluster.Call(t.Context(), n, func(ctx context.Context, c *api.Client) (err error) {
		result, err = what(ctx, c)
		return err
	})
	return result, err
}

// deploy deploys through one node.
func deploy(t *testing.T, n *cluster.Node, source string) (*api.DeployReply, error) {
	t.Helper()
	return ask(t, n, func(ctx context.Context, c *api.Client) (*api.DeployReply, error) {
		return c.Deploy(ctx, api.DeployRequest{Name: "app.yaml", Source: source})
	})
}

// wantCurrentLedger checks the most recent upgrade event.
func wantCurrentLedger(t *testing.T, n *cluster.Node) {
	t.Helper()
	events, err := ask(t, n, func(ctx context.Context, c *api.Client) ([]api.Event, error) { return c.Events(ctx, 0) })
	must(t, err)
	text := ""
	for _, e := range events {
		if e.Kind == "upgraded" {
			text = e.Text
		}
	}
	if want := fmt.Sprint("version ", ledger.MachineVersion); !strings.Contains(text, want) {
		t.Errorf("the last upgrade of the ledger: got %q, want %s", text, want)
	}
}
