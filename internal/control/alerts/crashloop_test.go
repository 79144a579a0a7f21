package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestCrashLoopAlertLastsBetweenExits(t *testing.T) {
	const want = "host h has failed on a: exit status 2; adapter erp restarts automatically, without stopping the host's other adapters"
	for _, state := range []string{"failed", "running"} {
		h := api.HostStatus{Name: "h", State: state, Owner: "a", Handlers: []api.HandlerStatus{
			{Adapter: "erp", Node: "a", State: state, Error: "exit status 2"}, {Adapter: "file", Node: "a", State: "running"},
		}}
		got := With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, Hosts: []api.HostStatus{h}}, Facts{})
		if len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("while %s: got %+v, want one alert with %q", state, got, want)
		}
	}
}
