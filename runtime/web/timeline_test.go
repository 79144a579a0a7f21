package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestOwnershipShowsEveryInterruption(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	events := []api.Event{
		{Kind: "group-owned", Group: "edi", To: "a", At: at(0)},
		{Kind: "group-unowned", Group: "edi", From: "a", At: at(103)},
		{Kind: "group-owned", Group: "edi", From: "a", To: "b", At: at(105), GapMS: new(int64(5000))},
		{Kind: apitypes.EventQuorumRestored, At: at(270), GapMS: new(int64(70_000))},
	}
	var got []string
	for _, p := range historyOf(events, new(at(300)), at(400)).Groups[0].Spans {
		got = append(got, fmt.Sprintf("%s %d-%d", p.Label(), p.From.Unix(), p.To.Unix()))
	}
	const want = "a 0-100, unowned 100-105, b 105-200, no quorum 200-270, b 270-300, no quorum 300-400"
	if strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestMoveAndDrainNameTheirEffects(t *testing.T) {
	e := newEstate(0)
	edi, erp := &e.status.Hosts[0], &e.status.Hosts[1]
	erp.Group = edi.Group
	edi.MoveTargets = []string{"node-c"}
	edi.Standby = ""
	h := handlerOf(t, e, api.Options{})
	page := browse(t, h, "anna", "/hosts/edi").Body.String()
	if !strings.Contains(page, "Move host edi and the rest of its group (erp) to") || !strings.Contains(page, "Choose a node<option>node-c</select>") {
		t.Errorf("the move does not name the group, or offers other nodes than node-c:\n%s", page)
	}
	if page := browse(t, h, "anna", "/nodes/node-a").Body.String(); !strings.Contains(page, "The drain cannot finish until another node can own edi.") {
		t.Errorf("the drain does not name the host that cannot move:\n%s", page)
	}
}

func TestTimesOfOutagesAreInTheUsersZone(t *testing.T) {
	for _, text := range []string{"lease expired at ", "the cluster had no quorum for 1m10s, from "} {
		if got := readable(text+"2026-03-01T12:00:00Z", time.FixedZone("CET", 3600)); got != text+"2026-03-01 13:00:00 CET" {
			t.Errorf("got %q", got)
		}
	}
}
