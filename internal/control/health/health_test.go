package health

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestLocationHealthReflectsMoreThanItsState(t *testing.T) {
	for want, change := range map[Health]func(*api.Status, *api.LocationStatus){
		{OK, "healthy"}:                func(*api.Status, *api.LocationStatus) {},
		{Critical, "2 suspended"}:      func(_ *api.Status, l *api.LocationStatus) { l.Suspended = 2 },
		{Critical, "failing"}:          func(_ *api.Status, l *api.LocationStatus) { l.State = "backing-off" },
		{Warning, "items waiting"}:     func(_ *api.Status, l *api.LocationStatus) { l.Left = []api.Left{{Count: 1, Late: true}} },
		{Warning, "items not removed"}: func(_ *api.Status, l *api.LocationStatus) { l.NotRemoved = &api.Left{Count: 1} },
		{Warning, "error reported"}:    func(_ *api.Status, l *api.LocationStatus) { l.LastError = "cannot recall" },
		{Off, "not polled yet"}:        func(_ *api.Status, l *api.LocationStatus) { l.NotPolled = true },
		{Off, "stopped"}:               func(_ *api.Status, l *api.LocationStatus) { l.State, l.Stopped = "stopped", true },
		{Critical, "host unowned"}:     func(s *api.Status, l *api.LocationStatus) { s.Hosts[0].State, l.State = "unowned", "stopped" },
		{Critical, "no quorum"}:        func(s *api.Status, _ *api.LocationStatus) { s.Cluster.Quorum = false },
	} {
		s := &api.Status{
			Cluster: api.ClusterStatus{Quorum: true}, Hosts: []api.HostStatus{{Name: "h", Clustered: true, State: "running"}},
			ReceiveLocations: []api.LocationStatus{{Name: "in", Host: "h", State: "idle"}},
		}
		change(s, &s.ReceiveLocations[0])
		s.Attention = alerts.With(s, alerts.Facts{})
		if got := NewIndex(s).Location(&s.ReceiveLocations[0]); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestPortIsHealthyOnlyAfterADelivery(t *testing.T) {
	x := NewIndex(&api.Status{Cluster: api.ClusterStatus{Quorum: true}})
	for want, port := range map[Health]api.PortStatus{
		{Off, "nothing sent yet"}:   {State: "ready"},
		{Warning, "error reported"}: {State: "ready", Sent: 1, LastError: "refused"},
		{OK, "healthy"}:             {State: "ready", Sent: 1},
	} {
		if got := x.Port(&port); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestFailedAdapterAffectsOnlyItsEndpoints(t *testing.T) {
	handlers := []api.HandlerStatus{{Adapter: "erp", State: "failed"}, {Adapter: "file", State: "running"}}
	x := NewIndex(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, Hosts: []api.HostStatus{{Name: "h", State: "failed", Handlers: handlers}}})
	for adapter, want := range map[string]Level{"erp": Critical, "file": OK} {
		if got := x.Location(&api.LocationStatus{Host: "h", Adapter: adapter, State: "idle"}); got.Level != want {
			t.Errorf("%s: got %v, want level %v", adapter, got, want)
		}
	}
}

func TestNoteIsNotAnError(t *testing.T) {
	x := NewIndex(&api.Status{Cluster: api.ClusterStatus{Quorum: true}})
	location := x.Location(&api.LocationStatus{State: "idle", LastError: "no IDs", Note: "no IDs"})
	port := x.Port(&api.PortStatus{State: "ready", Sent: 1, LastError: "no ACK", Note: "no ACK"})
	if location.Level != OK || port.Level != OK {
		t.Errorf("got %v and %v, want both healthy", location, port)
	}
}
