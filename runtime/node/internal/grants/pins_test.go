package grants

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func TestGrantsCoverEveryPinnedVersion(t *testing.T) {
	version := func(sum, property string) handler.Binary {
		return handler.Binary{Name: "disk", SHA256: sum, Send: &handler.Side{Schema: []byte(`{"properties": {"to": ` + property + `}}`)}}
	}
	st := &Store{Adapters: adapters.Of(version("old", `{"type": "string"}`))}
	st.Adapters.SetStored([]handler.Binary{version("new", `{"type": "string", "`+protocol.LocalPathKeyword+`": true}`)})
	for pinned, refused := range map[string]bool{"old": false, "old absent": false, "new": true, "old new": true, "absent": true} {
		d := &config.Deployment{
			Adapters:  config.Pins{"disk": {SHA256: strings.Fields(pinned)}},
			SendPorts: map[string]config.SendPort{"out": {Adapter: "disk", Endpoint: map[string]any{"to": "/etc"}}},
		}
		if unknown, missing := st.unknownPins(d), st.missing(d, nil); (len(unknown)+len(missing) > 0) != refused {
			t.Errorf("pin %q: got %v and %v, want refused: %t", pinned, unknown, missing, refused)
		}
	}
}
