package alerts

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestStalledSendHasItsOwnAlert(t *testing.T) {
	for codes, want := range map[string][]string{
		reasons.SendStalled:              {typeSendStalled},
		"renewal," + reasons.SendStalled: {typeSendStalled, typeEndpointWarning},
	} {
		var got []string
		port := api.PortStatus{Name: "out", State: "ready", Warning: "no progress", WarningCodes: codes}
		for _, a := range With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, SendPorts: []api.PortStatus{port}}, Facts{}) {
			got = append(got, a.Type)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", codes, got, want)
		}
	}
}
