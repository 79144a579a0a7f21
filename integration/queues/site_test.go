package queues

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// limit is the longest wait for a condition.
const limit = 3 * time.Minute

// site is a cluster with queue servers, and the directories of its endpoints.
type site struct {
	*cluster.Cluster
	t           *testing.T
	dir, binary string
	// via is the node that commands go to.
	via *cluster.Node
}

// newSite starts a cluster. Of three nodes, the last is a witness.
func newSite(t *testing.T, nodes int, directories ...string) *site {
	t.Helper()
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	bin, err := filepath.Abs("../../bin")
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "fl-q-") // short, because of the sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	for _, name := range directories {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	s := &site{t: t, dir: dir, binary: filepath.Join(bin, "fairlead")}
	s.Cluster, err = cluster.Start(cluster.Config{
		Binary: s.binary, Adapters: filepath.Join(bin, "adapters"), Dir: dir, Nodes: nodes,
		Profile: "lan", Join: true, Witness: nodes == 3, QueueServers: true,
	})
	if err != nil {
		t.Fatalf("%v (run `make` first)", err)
	}
	t.Cleanup(func() {
		_ = s.Close()
		for _, n := range s.Nodes {
			if log, _ := os.ReadFile(n.LogFile()); t.Failed() {
				t.Logf("log of %s:\n%s", n.Name, log[max(0, len(log)-12000):])
			}
		}
	})
	s.via = s.Nodes[0]
	return s
}

// try runs a fairlead command, whose arguments contain no spaces.
func (s *site) try(command string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.binary, append(strings.Fields(command), "--address", "unix:"+s.via.Socket())...)
	cmd.Dir = s.dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run repeats a command until it succeeds.
func (s *site) run(command string) (out string) {
	s.t.Helper()
	s.until(func() (err error) {
		if out, err = s.try(command); err != nil {
			return fmt.Errorf("fairlead %s: %w\n%s", command, err, out)
		}
		return nil
	})
	return out
}

// prints repeats a command until its output contains the text. Runs of white space count as one space.
func (s *site) prints(command, text string) {
	s.t.Helper()
	s.until(func() error {
		if out, _ := s.try(command); !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			return fmt.Errorf("fairlead %s does not print %q:\n%s", command, text, out)
		}
		return nil
	})
}

func (s *site) until(check func() error) {
	s.t.Helper()
	await.Success(s.t, limit, check)
}

// write makes a complete file appear. It may be called from any goroutine.
func (s *site) write(name, content string) {
	path := filepath.Join(s.dir, name)
	hidden := filepath.Join(filepath.Dir(path), "."+filepath.Base(path))
	if err := os.WriteFile(hidden, []byte(content), 0o600); err != nil {
		s.t.Error(err)
	} else if err := os.Rename(hidden, path); err != nil {
		s.t.Error(err)
	}
}

// contents returns the contents of the complete files in a directory.
func (s *site) contents(directory string) (all []string) {
	files, _ := filepath.Glob(filepath.Join(s.dir, directory, "[^.]*"))
	for _, file := range files {
		if content, err := os.ReadFile(file); err == nil {
			all = append(all, string(content))
		}
	}
	return all
}

// deploy returns the command's output. DIR in the source stands for the site's directory.
func (s *site) deploy(source string) string {
	s.t.Helper()
	s.write("app.yaml", strings.ReplaceAll(source, "DIR", s.dir))
	return s.run("deploy app.yaml")
}

// awaitRedundancy waits until all nodes vote and run queue servers, the named queues have three
// current replicas, and there are no alerts.
func (s *site) awaitRedundancy(queues ...string) {
	s.t.Helper()
	s.until(func() error {
		status, err := s.via.Status(s.t.Context())
		if err != nil {
			return err
		}
		running, reported := 0, map[string]api.Queue{}
		for _, n := range status.Nodes {
			if n.QueueServer != nil && n.QueueServer.State == "running" {
				running++
				for _, q := range n.QueueServer.Queues {
					reported[q.Name] = q
				}
			}
		}
		for _, name := range queues {
			if q := reported[name]; len(q.Holders) != 3 || len(q.Missing) > 0 {
				return fmt.Errorf("queue %s is not fully replicated: %+v", name, q)
			}
		}
		if running != len(s.Nodes) || len(status.Cluster.Voters) != len(s.Nodes) || len(status.Attention) > 0 {
			return fmt.Errorf("%d queue servers, voters %v, alerts %+v", running, status.Cluster.Voters, status.Attention)
		}
		return nil
	})
}
