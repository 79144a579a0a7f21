package deployed

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestAdapterDefaultsAreSharedUntilASchemaChanges(t *testing.T) {
	const source = "hosts: {h: {clustered: true}}\nsend_ports: {out: {host: h, adapter: fast, endpoint: {stream: a}}}"
	d, err := config.ParseDeployment("a.yaml", []byte(source), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	v := union(1, map[string]*Version{appname.Of("h"): {Deployment: d}})
	withSchema := func(schema string) *config.Deployment {
		return v.ForGroup("h").WithAdapterDefaults(map[string]config.AdapterFacts{"fast": {SendSchema: []byte(schema)}})
	}
	first := withSchema(`{}`)
	if withSchema(`{}`) != first {
		t.Error("the defaults were computed again for the same adapters")
	}
	upgraded := withSchema(`{"properties": {"stream": {"x-fairlead-in-flight": 200}}}`)
	if got := upgraded.SendPorts["out"].MaxInFlight; got != 200 {
		t.Errorf("max_in_flight is %d after the adapter was upgraded, want 200", got)
	}
}
