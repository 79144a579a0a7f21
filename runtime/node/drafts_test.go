package node

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestADraftIsTestedOnANodeThatMayRunIt(t *testing.T) {
	ftp := []api.AdapterStatus{{Name: "ftp"}}
	st := &api.Status{
		Hosts: []api.HostStatus{{Name: "edi", Owner: "owner"}, {Name: "hr.edi", Owner: "hr-owner"}},
		Nodes: []api.NodeStatus{
			{Name: "dead", State: "dead", Adapters: ftp}, {Name: "witness", Role: "witness", Adapters: ftp}, {Name: "bare"},
			{Name: "other", Adapters: ftp}, {Name: "self", Adapters: ftp}, {Name: "owner", Adapters: ftp}, {Name: "hr-owner", Adapters: ftp},
		},
	}
	for want, e := range map[string]config.DraftEndpoint{
		"owner":    {Host: "edi"},
		"hr-owner": {Application: "hr", Host: "edi"},
		"self":     {Host: "new"},
		"other":    {Host: "edi", PossibleOwners: []string{"dead", "other"}},
		"":         {Host: "edi", PossibleOwners: []string{"dead", "witness", "bare"}},
	} {
		e.Adapter = "ftp"
		if got := testingNode(st, &e, "self"); got != want {
			t.Errorf("%+v: got node %q, want %q", e, got, want)
		}
	}
}
