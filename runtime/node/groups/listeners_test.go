package groups

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
)

func TestListenPathsFollowTheAdapter(t *testing.T) {
	receiver := func(name, schema string) handler.Binary {
		return handler.Binary{Name: name, Receive: &handler.Side{Schema: []byte(schema)}}
	}
	gs := New(Config{Adapters: adapters.Of(
		receiver("declaring", `{"x-fairlead-listens": true, "properties": {
			"bind": {"x-fairlead-listener": "address"}, "route": {"x-fairlead-listener": "path"}}}`),
		receiver("released", `{"x-fairlead-listens": true}`),
		receiver("polling", `{}`),
	)})
	endpoint := map[string]any{"bind": ":1", "route": "/a", "listen": ":2", "path": "/b"}
	for adapter, want := range map[string][]processes.ListenPath{
		"declaring": {{Location: "in", Listen: ":1", Path: "/a"}},
		"released":  {{Location: "in", Listen: ":2", Path: "/b"}},
		"missing":   {{Location: "in", Listen: ":2", Path: "/b"}},
		"polling":   nil,
	} {
		d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
			"in": {Host: "web", Adapter: adapter, Endpoint: endpoint},
		}}
		paths, _ := listenPathsOf(d, gs.cfg.Adapters)
		if got := paths[handlerID{"web", adapter}]; !slices.Equal(got, want) {
			t.Errorf("%s adapter: got %v, want %v", adapter, got, want)
		}
	}
}
