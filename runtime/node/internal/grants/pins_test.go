package grants

import (
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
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

type fixedLedger struct{ state *pb.State }

func (l fixedLedger) View(look func(*pb.State)) { look(l.state) }

func TestPushedAdapterNeedsAGrantUnlessItIsInUse(t *testing.T) {
	pinning := func(sums string) *config.Deployment {
		return &config.Deployment{Adapters: config.Pins{"disk": {SHA256: strings.Fields(sums)}}}
	}
	for _, c := range []struct {
		running, pinned, grant string
		refused                bool
	}{
		{"", "v1", "secret:x", true},
		{"", "installed v1", "adapter:other", true},
		{"installed", "v1", "secret:x", true},
		{"", "v1", "adapter:disk", false},
		{"", "installed", "secret:x", false},
		{"", "copied", "secret:x", false},
		{"v1", "v2", "secret:x", false},
	} {
		state := &pb.State{Grants: map[string]*pb.ApplicationGrants{"shop": {Entries: []string{c.grant}}}}
		for _, sum := range []string{"v1", "v2", "installed"} {
			state.PushedAdapters = append(state.PushedAdapters, &pb.PushedAdapter{Name: "disk", Sha256: sum})
		}
		if c.running != "" {
			d := pinning(c.running)
			d.Application = "shop"
			parsed, err := json.Marshal(d)
			if err != nil {
				t.Fatal(err)
			}
			state.Deployments = []*pb.Deployment{{Version: 1, Application: "shop", Parsed: parsed}}
		}
		version := func(sum string) handler.Binary { return handler.Binary{Name: "disk", SHA256: sum} }
		st := &Store{Adapters: adapters.Of(version("installed")), Deployed: deployed.New(fixedLedger{state}, slog.Default())}
		st.Adapters.SetStored([]handler.Binary{version("v1"), version("v2"), version("copied")})
		if err := st.Authorize(t.Context(), "shop", pinning(c.pinned)); (err != nil) != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
		if list, _ := st.Grants(t.Context(), "shop"); slices.Contains(list.Missing, "adapter:disk") != (c.running == "v1") {
			t.Errorf("%+v: the list has %q as used without a grant", c, list.Missing)
		}
	}
}
