package brokers

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// flow is a cluster with a deployment, and the folder of its file port.
type flow struct {
	*testcluster.Cluster
	folder string
}

const host = "main"

const preamble = `
hosts:
  main: {clustered: true}
  everywhere: {clustered: false}`

// startFlow deploys a file in which BROKER stands for the broker's properties, and FOLDER for those of
// a file port.
func startFlow(t *testing.T, nodes int, broker map[string]any, deployment string) flow {
	t.Helper()
	c := testcluster.Start(t, nodes, testcluster.Adapters(t, "file", "queue"))
	return deployFlow(t, c, broker, deployment)
}

func deployFlow(t *testing.T, c *testcluster.Cluster, broker map[string]any, deployment string) flow {
	t.Helper()
	f := flow{c, t.TempDir()}
	properties, err := json.Marshal(broker)
	if err != nil {
		t.Fatal(err)
	}
	placeholders := strings.NewReplacer(
		"BROKER", strings.Trim(string(properties), "{}"),
		"FOLDER", fmt.Sprintf(`directory: %q, name: "{{fairlead.id}}"`, f.folder),
	)
	c.MustDeploy(t, preamble+placeholders.Replace(deployment), host)
	return f
}

// lines returns the lines of the files in the folder.
func (f flow) lines(t *testing.T) (all []string) {
	t.Helper()
	for _, name := range testcluster.FinalNames(t, f.folder) {
		content, err := os.ReadFile(filepath.Join(f.folder, name))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, strings.Fields(string(content))...)
	}
	return all
}

// feedUntilBusy calls feed until a location has messages in flight, so that a fault interrupts them.
func (f flow) feedUntilBusy(t *testing.T, location string, feed func()) {
	t.Helper()
	isBusy := func(l api.LocationStatus) bool { return l.Name == location && l.InFlight > 0 }
	await.Success(t, testcluster.Timeout, func() error {
		feed()
		s, err := f.Status(t.Context())
		if err == nil && !slices.ContainsFunc(s.ReceiveLocations, isBusy) {
			return errors.New("no message is in flight")
		}
		return err
	})
}

// killOwner kills the host's node, and starts it again once another node has taken over.
func (f flow) killOwner(t *testing.T) {
	t.Helper()
	owner := f.Node(f.AwaitOwner(t, host, ""))
	if err := owner.Kill(); err != nil {
		t.Fatal(err)
	}
	f.AwaitOwner(t, host, owner.Name)
	f.Restart(t, owner)
	f.AwaitVoters(t)
}

// reportedDuplicates returns the number of a port's possible duplicates.
func (f flow) reportedDuplicates(t *testing.T, port string) int {
	t.Helper()
	s := f.AwaitStatus(t, "the cluster has a quorum", func(s *api.Status) bool { return s.Cluster.Quorum })
	for _, p := range s.SendPorts {
		if p.Name == port && p.PossibleDuplicates != nil {
			return p.PossibleDuplicates.Messages
		}
	}
	return 0
}

// numbered returns message bodies that sort in their order.
func numbered(first, count int) (bodies []string) {
	for i := range count {
		bodies = append(bodies, fmt.Sprintf("order-%06d", first+i))
	}
	return bodies
}

// awaitAll waits until a destination has all sent messages and no others. It returns the number of
// duplicates.
func awaitAll(t *testing.T, destination string, sent int, read func() []string) (duplicates int) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		bodies := read()
		duplicates = len(bodies) - sent
		slices.Sort(bodies)
		if distinct := slices.Compact(bodies); !slices.Equal(distinct, numbered(0, sent)) {
			return fmt.Errorf("%s has %d distinct messages, which are not the %d that were sent", destination, len(distinct), sent)
		}
		return nil
	})
	t.Logf("%s has all %d messages, and %d duplicates", destination, sent, duplicates)
	return duplicates
}

// awaitOnce is like awaitAll, for a destination that must have no duplicates.
func awaitOnce(t *testing.T, destination string, sent int, read func() []string) {
	t.Helper()
	if duplicates := awaitAll(t, destination, sent, read); duplicates != 0 {
		t.Errorf("%s has %d duplicates", destination, duplicates)
	}
}
