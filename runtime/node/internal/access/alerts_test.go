package access

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// alertSource has a dead node, and a queue alert for two applications.
type alertSource struct{ queueSource }

func (*alertSource) Status(context.Context) (*api.Status, error) {
	return &api.Status{
		Nodes:     []api.NodeStatus{{State: "dead"}},
		Attention: []api.Attention{{Kind: "node"}, {Kind: "cluster", Applications: apitypes.AudienceOf("billing", "payroll")}},
	}, nil
}

func (*alertSource) Events(context.Context, uint64) ([]api.Event, error) {
	return []api.Event{{Kind: "attention-needed"}, {Kind: "attention-needed", Applications: apitypes.AudienceOf("billing", "payroll")}}, nil
}

func TestTeamSeesItsAlertsButNotWhoSharesThem(t *testing.T) {
	source := &alertSource{}
	f := New(source, source, slog.New(slog.DiscardHandler))
	for team, want := range map[string]int{"billing": 1, "tax": 0} {
		ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleLimited, Applications: []string{team + ":view"}})
		status, _ := f.Status(ctx)
		events, _ := f.Events(ctx, 0)
		shown, _ := json.Marshal([]any{status, events})
		if len(status.Attention) != want || len(events) != want || strings.Contains(string(shown), "payroll") {
			t.Errorf("%s got %s, want %d alerts and events", team, shown, want)
		}
	}
}

func TestWordingDoesNotDecideWhoSeesAnEvent(t *testing.T) {
	e := &api.Event{Kind: "item-suspended", Text: "location tax.in, message a: refused"}
	for subject, owner := range map[apitypes.EventSubject]string{
		{Kind: "location", Name: "billing.in"}: "billing",
		{Kind: "cluster", Name: "edi"}:         "",
		{}:                                     "",
	} {
		e.Subject = subject
		for _, team := range []string{"billing", "tax", "default"} {
			if got := ownsEvent(api.ApplicationSet{Names: []string{team}}, e); got != (team == owner) {
				t.Errorf("%s sees an event about %+v: %v", team, subject, got)
			}
		}
	}
}
