package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk"
)

// stampsAdapter has a step that appends a word to the property custom.stamps.
var stampsAdapter = sdk.Adapter{
	Name: "stamps", Version: "1.0.0", Summary: "Stamps messages.",
	Steps: []sdk.StepType{sdk.NewStep(sdk.StepInfo{Name: "stamp", Summary: "Stamps a message."}, openStamp)},
}

type stamp struct {
	Word string `json:"word"`
}

func openStamp(_ context.Context, s stamp, _ sdk.StepEnv) (sdk.Step, error) {
	if s.Word == "broken" {
		return nil, errors.New("out of ink")
	}
	return s, nil
}

func (s stamp) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	out.Set("custom.stamps", in.Context["custom.stamps"]+"+"+s.Word+os.Getenv(buildVariable))
	return nil
}

func (s stamp) Warnings(time.Time) []string {
	if s.Word == "fading" {
		return []string{"the ink is running low"}
	}
	return nil
}

// startStamps starts a cluster in which only the last node has the step.
func startStamps(t *testing.T, nodes int) *trays {
	t.Helper()
	t.Parallel()
	dirs, left := []string{withAdapter(t, "tray"), withAdapter(t, "stamps")}, nodes
	c := &trays{t: t, root: t.TempDir()}
	c.nodes = startPrepared(t, func(n *Node) {
		if left--; left == 0 {
			n.cfg.File.Node.AdapterDirs = dirs
		} else {
			n.cfg.File.Node.AdapterDirs = dirs[:1]
		}
	}, slices.Repeat([]string{longLease}, nodes)...)
	slices.Reverse(c.nodes) // deployments go to the first node, which must know the step
	until(t, "the cluster is ready", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *Node) bool {
			return !n.leaseHolder.Lease().Valid() || !n.peers.Upgraded()
		})
	})
	return c
}

// stamped sends an item from tray a to tray out, and waits until it arrives with the stamps.
func (c *trays) stamped(stamps string) {
	c.t.Helper()
	name := c.put("a", 1)[0]
	until(c.t, name+" arrives with "+stamps, func() bool { return slices.Contains(c.lines("out"), name+stamps) })
}

// stepAlerts waits until the alerts about steps have exactly the given keys.
func (c *trays) stepAlerts(want ...string) (alerts []api.Attention) {
	c.t.Helper()
	until(c.t, fmt.Sprintf("the alerts are %q", want), func() bool {
		s, err := c.nodes[len(c.nodes)-1].backend.Status(c.t.Context())
		if err != nil {
			return false
		}
		alerts = slices.DeleteFunc(s.Attention, func(a api.Attention) bool { return !strings.HasPrefix(a.Type, "step-") })
		return slices.EqualFunc(alerts, want, func(a api.Attention, key string) bool { return a.Key == key })
	})
	return alerts
}

const stampedTrays = `
hosts: {intake: {clustered: true}, outbound: {}}
receive_locations:
  a: {host: intake, @a}, schedule: {every: 100ms}, to: [out], steps: [{step: stamp, with: {word: '${secret:word}'}}]}
  b: {host: intake, @b}, schedule: {every: 100ms}, to: [plain]}
send_ports:
  out: {host: outbound, @out}, steps: [{step: stamp, when: 'location == "a" && adapter == "tray"', with: {word: PORT}}]}
  plain: {host: outbound, @plain}}
`

func TestStepsFollowDeploymentsAndSecrets(t *testing.T) {
	c := startStamps(t, 2)
	c.setSecret("first")
	c.deploy(strings.Replace(stampedTrays, "PORT", "port", 1))
	c.stamped("+first+port")
	if !slices.Contains(c.nodes[0].groups.Names(), "intake") {
		t.Error("the group does not run on the only node that has the step")
	}
	if err := c.nodes[0].backend.RemoveSecret(t.Context(), "word"); err == nil {
		t.Error("a secret that a step uses was removed")
	}

	c.setSecret("broken")
	if a := c.stepAlerts("location/a/steps")[0]; !strings.Contains(a.Cause, "step 1 (stamp): out of ink") {
		t.Errorf("got alert %+v, want the step's error", a)
	}
	waiting := c.put("a", 1)[0]
	c.passes("b", "plain")
	c.setSecret("second")
	until(t, "the waiting item arrives", func() bool { return slices.Contains(c.lines("out"), waiting+"+second+port") })

	c.deploy(strings.Replace(stampedTrays, "PORT", "fading", 1))
	c.stamped("+second+fading")
	c.stepAlerts("port/out/step 1 (stamp) warning 1")
	if opened := c.lines("opened"); len(slices.DeleteFunc(opened, func(name string) bool { return name != "b" })) != 1 {
		t.Errorf("location b was reopened: %v", c.lines("opened"))
	}

	c.deploy(strings.Replace(stampedTrays, "PORT", "broken", 1))
	c.stepAlerts("port/out/steps")
	checked, err := c.nodes[0].launcher.Examine(t.Context(), []string{"intake"}, 1)
	if err != nil || !strings.Contains(checked[0].Problem, "out of ink") || checked[1].Problem != "" {
		t.Errorf("a drill got %+v, %v; want a problem with location a only", checked, err)
	}
}
