package alerts

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// duringMaintenance has two applications with failing endpoints, and a node that is shut down.
func duringMaintenance() *api.Status {
	return &api.Status{
		Cluster: api.ClusterStatus{Name: "edi", Quorum: true},
		Nodes: []api.NodeStatus{{
			Name: "n1", State: "alive",
			Readiness: &api.Readiness{Risks: []api.Risk{
				{Kind: api.RiskQuorum, Cause: "node n2 is shut down", StoppedNode: "n2", Alert: true}, {Cause: "n3 has no adapter", Alert: true},
			}},
		}},
		Hosts:            []api.HostStatus{{Name: "a.main", Group: "a.group", State: "running"}, {Name: "a.slow", State: "starting"}, {Name: "a.slower", State: "starting"}},
		ReceiveLocations: []api.LocationStatus{{Name: "a.bank", Host: "a.main", State: "backing-off"}},
		SendPorts: []api.PortStatus{
			{Name: "a.bank", Host: "a.main", State: "ready", Down: true, PossibleDuplicates: &api.RecentNotices{Messages: 1}},
			{Name: "ab.bank", Host: "ab.main", State: "ready", Down: true},
		},
	}
}

func mutedTypes(s *api.Status, objects string) (types []string) {
	var mutes Mutes
	for object := range strings.SplitSeq(objects, ", ") {
		kind, name, _ := strings.Cut(object, " ")
		mutes = append(mutes, apitypes.Mute{Kind: kind, Name: name})
	}
	mutes.Mark(s)
	for _, a := range s.Attention {
		if strings.HasPrefix(Line(&a), "[muted until ") {
			types = append(types, a.Type)
		}
	}
	slices.Sort(types)
	return types
}

func TestMuteCoversOnlyItsObject(t *testing.T) {
	for objects, want := range map[string][]string{
		"port a.bank":         {typePortFailing},
		"location a.bank":     {typeLocationFailing},
		"host a.main":         {typeLocationFailing, typePortFailing},
		"host a.slow":         nil,
		"application a":       {typeHostStarting, typeLocationFailing, typePortFailing},
		"application default": nil,
		"node n1":             nil,
		"node n2":             {typeFailoverRisk},
	} {
		s := duringMaintenance()
		s.Attention = With(s, Facts{})
		if got := mutedTypes(s, objects); !slices.Equal(got, want) {
			t.Errorf("%s mutes %v, want %v", objects, got, want)
		}
	}
}

func TestTeamCannotMuteSharedAlerts(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Name: "edi"}}
	s.Attention = append(With(s, Facts{}), api.Attention{Kind: "port", Name: "a.bank", Applications: apitypes.AudienceOf("a", "b")})
	s.Attention = append(s.Attention, api.Attention{Kind: "cluster", Type: typeQueueUnread, Applications: apitypes.AudienceOf("a", "b")})
	if got := mutedTypes(s, "cluster edi, node edi, application default, application a, application b, port a.bank"); len(got) > 0 {
		t.Errorf("muted %q, want none", got)
	}
}

func TestScopedOperatorMutesOnlyItsScope(t *testing.T) {
	s := duringMaintenance()
	ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleOperator, Scope: api.Scope{Groups: []string{"a.group"}}})
	for object, want := range map[string]bool{
		"host a.main": true, "port a.bank": true, "location a.bank": true,
		"port ab.bank": false, "application a": false, "node n1": false,
	} {
		kind, name, _ := strings.Cut(object, " ")
		if err := MuteTargetOf(s, kind, name).Authorize(ctx, s); (err == nil) != want {
			t.Errorf("%s: got %v, want allowed = %t", object, err, want)
		}
	}
}
