package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The owner of the unfinished deliveries never returns, and blocks the upgrade until it is removed.
func TestStoppedClusterUpgradesWithoutItsDeadVoter(t *testing.T) {
	eachRelease(t, only(released.Third), workloadAdapters, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 3, before)
		a, b, dead := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		w := startWorkload(t, f)
		f.moveTo(t, dead.Name)
		w.inFlightDuring(t, "upgrade", func() {
			must(t, dead.Kill())
			f.replaceAll(t, now, a, b)
			awaitBlocked(t, a, "waits for "+dead.Name)
			f.AwaitStatus(t, "a new owner", func(s *api.Status) bool { return s.Hosts[0].Owner == a.Name || s.Hosts[0].Owner == b.Name })
			if out, err := f.CLI(t, b).Try("location", "stop", "files"); err == nil || !strings.Contains(out, "fairlead node remove") {
				t.Errorf("a command before the upgrade: got %q, %v, want a refusal with the remedy", out, err)
			}
			f.AwaitStatus(t, "no running host", func(s *api.Status) bool { return s.Hosts[0].State != "running" })
			f.CLI(t, a).AwaitSuccess("node", "remove", dead.Name)
			f.AwaitOwner(t, "edi", dead.Name)
		})
		wantCurrentLedger(t, a)
	})
}

// Release 0.7.0 has the current ledger version, so only its reported version keeps it out.
func TestNodeOfAnOldReleaseIsRefused(t *testing.T) {
	t.Parallel()
	before, now := builds(t, released.Seventh, "file")
	in, out := t.TempDir(), t.TempDir()
	f := startFleet(t, 3, before, testcluster.Failover)
	a, b, old := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	f.MustDeploy(t, application(in, out, t.TempDir(), t.TempDir(), ""), "edi")
	orders := startStream(t, in, out)
	f.deliverThrough(t, old.Name, out)

	// An upgraded node takes no work while the others run the old release.
	f.Stop(t, a)
	f.SetBuild(t, a, now)
	must(t, a.Start())
	awaitBlocked(t, a, "still runs on "+b.Name+", "+old.Name)
	if _, err := deploy(t, a, "hosts: {}"); err == nil || !strings.Contains(err.Error(), "stop these nodes") {
		t.Errorf("a deployment beside old nodes: got %v, want a refusal with the remedy", err)
	}
	f.deliverThrough(t, old.Name, out)

	// An upgraded leader ends the lease of the old owner, and refuses its next registration.
	f.Stop(t, b)
	f.SetBuild(t, b, now)
	must(t, b.Start())
	await.Success(t, testcluster.Timeout, func() error {
		log, err := os.ReadFile(old.LogFile())
		if err != nil || strings.Contains(string(log), "runs a release before 0.8.0") {
			return err
		}
		if s, err := status(t, a); err == nil && s.Cluster.Leader == old.Name {
			f.Stop(t, old)
			f.AwaitOwner(t, "edi", old.Name)
			must(t, old.Start())
		}
		return errors.New("the old node has not logged its refusal")
	})
	f.AwaitOwner(t, "edi", old.Name)

	f.replace(t, old, now)
	f.deliverThrough(t, old.Name, out)
	arrived(t, out, orders.finish(t))
}

func status(t *testing.T, n *cluster.Node) (*api.Status, error) {
	t.Helper()
	return ask(t, n, func(ctx context.Context, c *api.Client) (*api.Status, error) { return c.Status(ctx) })
}

// awaitBlocked waits until a node has an alert about the upgrade with the given cause.
func awaitBlocked(t *testing.T, n *cluster.Node, cause string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		s, err := status(t, n)
		if err != nil {
			return err
		}
		for _, a := range s.Attention {
			if a.Type == "upgrade-blocked" && strings.Contains(a.Cause, cause) {
				return nil
			}
		}
		return fmt.Errorf("%s has the alerts %+v, want one with the cause %q", n.Name, s.Attention, cause)
	})
}
