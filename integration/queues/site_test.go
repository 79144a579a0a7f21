package queues

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// site is a cluster with queue servers, and the directories of its endpoints.
type site struct {
	*testcluster.Cluster
	t *testing.T
	// via is the node that commands go to.
	via *cluster.Node
}

// newSite creates the directories.
func newSite(t *testing.T, c *testcluster.Cluster, directories ...string) *site {
	t.Helper()
	for _, name := range directories {
		if err := os.Mkdir(filepath.Join(c.Dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return &site{Cluster: c, t: t, via: c.Nodes[0]}
}

// run repeats a command, whose arguments contain no spaces, until it succeeds.
func (s *site) run(command string) string {
	s.t.Helper()
	return s.CLI(s.t, s.via).AwaitSuccess(strings.Fields(command)...)
}

// prints repeats a command until its output contains the text.
func (s *site) prints(command, text string) {
	s.t.Helper()
	s.CLI(s.t, s.via).AwaitOutput(text, strings.Fields(command)...)
}

// write makes a complete file appear. It may be called from any goroutine.
func (s *site) write(name, content string) {
	if err := testcluster.PutFile(filepath.Join(s.Dir, name), []byte(content), 0o600); err != nil {
		s.t.Error(err)
	}
}

// contents returns the contents of the complete files in a directory.
func (s *site) contents(directory string) (all []string) {
	files, _ := filepath.Glob(filepath.Join(s.Dir, directory, "[^.]*"))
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
	s.write("app.yaml", strings.ReplaceAll(source, "DIR", s.Dir))
	return s.run("deploy app.yaml")
}

// awaitRedundancy waits until all nodes vote and run queue servers, the named queues have three
// current replicas, and there are no alerts.
func (s *site) awaitRedundancy(queues ...string) {
	s.t.Helper()
	await.Success(s.t, testcluster.Timeout, func() error {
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
