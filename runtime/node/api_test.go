package node

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestMethodsFailBeforeStart(t *testing.T) {
	f := &config.Node{}
	f.Cluster.Profile = "local"
	n, err := New(Config{File: f, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	for m := range reflect.TypeFor[api.Backend]().Methods() {
		name := m.Name
		method := reflect.ValueOf(n).MethodByName(name)
		args := []reflect.Value{reflect.ValueOf(t.Context())}
		for i := 1; i < method.Type().NumIn(); i++ {
			args = append(args, reflect.Zero(method.Type().In(i)))
		}
		results := method.Call(args)
		if err, _ := results[len(results)-1].Interface().(error); err == nil || !strings.Contains(err.Error(), "call Start first") {
			t.Errorf("%s returned %v, want an error that mentions Start", name, err)
		}
	}
}

// After the setup, this test uses only exported methods, as an embedding program does.
func TestEmbeddingProgramOperatesTheCluster(t *testing.T) {
	t.Parallel()
	dir := withAdapter(t, "desk")
	n := startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }, longLease, longLease)[0]
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	check := func(method string, err error, ok func() bool) {
		t.Helper()
		if err != nil || !ok() {
			t.Fatalf("%s: wrong result (error: %v)", method, err)
		}
	}

	until(t, "the node is ready", func() bool { return n.Ready(ctx) == nil })
	adapters, err := n.Adapters(ctx)
	check("Adapters", err, func() bool { return len(adapters) == 1 })
	adapter, err := n.Adapter(ctx, "desk")
	check("Adapter", err, func() bool { return adapter.Version == "1.0.0" })
	deployed, err := n.Deploy(ctx, api.DeployRequest{Name: "app.yaml", Source: `hosts: {intake: {clustered: true}}
receive_locations:
  letters: {host: intake, adapter: desk, endpoint: {}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: intake, adapter: desk, endpoint: {}}
`})
	check("Deploy", err, func() bool { return deployed.Changed })

	var suspended []api.Message
	until(t, "both items are suspended", func() bool {
		if list, err := n.Messages(ctx, api.MessageFilter{State: api.MessageSuspended}); err == nil {
			suspended = list.Messages
		}
		return len(suspended) == 2
	})
	status, err := n.Status(ctx)
	check("Status", err, func() bool { return len(status.Nodes) == 2 && status.Cluster.Deployment == deployed.Version })
	message, err := n.Message(ctx, suspended[0].ID)
	check("Message", err, func() bool { return message.Location == "letters" })
	resumed, err := n.ResumeMessages(ctx, api.MessageCommand{IDs: []string{suspended[0].ID}})
	check("ResumeMessages", err, func() bool { return resumed.Done == 1 })
	discarded, err := n.DiscardMessages(ctx, api.MessageCommand{IDs: []string{suspended[1].ID}})
	check("DiscardMessages", err, func() bool { return discarded.Done == 1 })
	route, err := n.TestRoute(ctx, api.RouteRequest{Location: "letters"})
	check("TestRoute", err, func() bool { return slices.Equal(route.To, []string{"out"}) })

	host, err := n.Host(ctx, "intake")
	check("Host", err, func() bool { return host.Owner != "" })
	reasons, err := n.Explain(ctx, "intake")
	check("Explain", err, func() bool { return len(reasons) >= 2 })
	other := map[string]string{"node-a": "node-b", "node-b": "node-a"}[host.Owner]
	moved, err := n.MoveHost(ctx, "intake", other)
	check("MoveHost", err, func() bool { return moved.To == other })

	_, err = n.SetLocation(ctx, "letters", api.LocationStop)
	check("SetLocation", err, func() bool { l, err := n.Location(ctx, "letters"); return err == nil && l.Stopped })
	_, err = n.SetPort(ctx, "out", api.PortStop)
	check("SetPort", err, func() bool { p, err := n.Port(ctx, "out"); return err == nil && p.Stopped })
	paused, err := n.SetNode(ctx, host.Owner, api.NodePause)
	check("SetNode", err, func() bool { return paused.Node == host.Owner })
	until(t, "the node is paused", func() bool { return n.nodeStatus(t, host.Owner).State == "paused" })
	stopped, err := n.SetHost(ctx, "intake", api.HostStop)
	check("SetHost", err, func() bool { return stopped.State != "running" })

	events, err := n.Events(ctx, 0)
	check("Events", err, func() bool {
		return slices.ContainsFunc(events, func(e api.Event) bool { return e.Kind == "deployed" })
	})
	enough := errors.New("received an event")
	if err := n.FollowEvents(ctx, 0, func(api.Event) error { return enough }); !errors.Is(err, enough) {
		t.Errorf("FollowEvents returned %v, want the callback's error", err)
	}
}
