package node

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func desksWithEventAt(at time.Time) string {
	return fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  letters: {host: intake, adapter: desk, source: letters, endpoint: {warning: %[1]q}, to: [out]}
send_ports:
  out: {host: intake, adapter: desk, endpoint: {warning: %[1]q}}
`, pastevent.Warning(at, "a letter was torn"))
}

func TestAcknowledgmentHoldsOnEveryNodeUntilTheNextEvent(t *testing.T) {
	t.Parallel()
	const location, port = "location/letters/warning", "port/out/warning"
	ctx := t.Context()
	nodes, c := deployOnDesks(t, desksWithEventAt(time.Now()), longLease, longLease)
	everyNodeShows := func(key string, want int) func() bool {
		return func() bool {
			return len(alertKeys(t, nodes[0], key)) == want && len(alertKeys(t, nodes[1], key)) == want
		}
	}
	until(t, "the location's alert is raised", everyNodeShows(location, 1))
	until(t, "the port's alert is raised", everyNodeShows(port, 1))

	acknowledged, err := c.Acknowledge(ctx, apitypes.AcknowledgeRequest{Kind: "location", Name: "letters"})
	if err != nil || len(acknowledged) != 1 {
		t.Fatalf("acknowledged %v: %v", acknowledged, err)
	}
	until(t, "the location's alert has ended", everyNodeShows(location, 0))
	until(t, "the port's alert remains", everyNodeShows(port, 1))
	if _, err := c.SetPort(ctx, "out", api.PortAcknowledge); err != nil {
		t.Fatal(err)
	}
	until(t, "the port's alert has ended", everyNodeShows(port, 0))
	if list, err := c.ListMutes(ctx); err != nil || len(list.Mutes) > 0 {
		t.Errorf("got the mutes %v: %v", list, err)
	}

	before, err := c.Location(ctx, "letters")
	if err != nil {
		t.Fatal(err)
	}
	until(t, "the host moves", func() bool {
		_, err := c.MoveHost(ctx, "intake", "")
		return err == nil
	})
	until(t, "the new owner reports the same event", func() bool {
		l, err := c.Location(ctx, "letters")
		return err == nil && l.Node != before.Node && l.Warning == before.Warning
	})
	if !everyNodeShows(location, 0)() {
		t.Error("the alert has returned after a move")
	}

	if _, err := c.Deploy(ctx, api.DeployRequest{Source: desksWithEventAt(time.Now().Add(time.Second))}); err != nil {
		t.Fatal(err)
	}
	until(t, "a new event raises the alert", everyNodeShows(location, 1))
}
