package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestOneRefusingWebhookIsOneAlert(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}, Nodes: []api.NodeStatus{
		{Name: "a", State: "alive", NotifyError: "status 422"},
		{Name: "b", State: "alive", NotifyError: "no route to host"},
		{Name: "c", State: "alive", NotifyError: "status 422"},
	}}
	raised, symptoms := WithSymptoms(s, Facts{})
	if len(raised) != 2 || len(symptoms) != 1 || !strings.HasSuffix(raised[0].Cause, "also on c") {
		t.Errorf("got %+v and %+v", raised, symptoms)
	}
}

func TestFinishedDrainSaysSo(t *testing.T) {
	for owner, want := range map[string]string{"a": "node a is draining", "b": "node a is drained"} {
		got := With(&api.Status{
			Cluster: api.ClusterStatus{Quorum: true},
			Nodes:   []api.NodeStatus{{Name: "a", State: "draining"}},
			Hosts:   []api.HostStatus{{Name: "main", State: "running", Owner: owner}},
		}, Facts{})
		if len(got) != 1 || got[0].Title != want {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
