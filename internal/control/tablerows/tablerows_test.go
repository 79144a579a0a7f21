package tablerows

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestRowsInTroubleAndSilentRowsComeFirst(t *testing.T) {
	ago := func(hours time.Duration) *time.Time { return new(time.Now().Add(-hours * time.Hour)) }
	s := &apitypes.Status{Cluster: apitypes.ClusterStatus{Quorum: true}, SendPorts: []apitypes.PortStatus{{Name: "edi.archive"}}}
	partner := func(key string, in, out *time.Time) *apitypes.PortStatus {
		s.ReceiveLocations = append(s.ReceiveLocations, apitypes.LocationStatus{Name: "edi.from-" + key, NamePattern: "edi.from-*", Table: "edi.partners", State: "idle", LastReceived: in})
		s.SendPorts = append(s.SendPorts, apitypes.PortStatus{Name: "edi.to-" + key + "-sender", NamePattern: "edi.to-*-sender", Table: "edi.partners", State: "ready", LastSent: out})
		return &s.SendPorts[len(s.SendPorts)-1]
	}
	partner("acme", ago(100), ago(1))
	partner("a-quiet-one", ago(80), ago(50))
	partner("new", nil, nil)
	partner("down", nil, nil).Down = true
	partner("refusing", ago(1), nil).Suspended = 2
	traffic := &apitypes.TrafficSummary{
		Locations: map[string]apitypes.RecentTraffic{"edi.from-acme": {Day: 3, Hours: []uint64{1, 2}}},
		Ports:     map[string]apitypes.RecentTraffic{"edi.to-acme-sender": {Day: 4, Hours: []uint64{0, 4}}},
	}
	soon, later := ago(-24), ago(-48)
	tables := Of(s, traffic, []apitypes.Secret{
		{Name: "acme-new", UsedBy: []string{"edi.to-acme-sender"}, CertificateExpires: later},
		{Name: "acme", UsedBy: []string{"edi.from-acme", "edi.listener", "edi.to-acme-sender"}, CertificateExpires: soon},
		{Name: "ours", UsedBy: []string{"edi.to-acme-sender", "edi.to-new-sender"}, CertificateExpires: ago(1)},
	})
	if len(tables) != 1 || tables[0].Failing != 2 || tables[0].Silent != 2 {
		t.Fatalf("got %+v, want one table with two failing and two silent rows", tables)
	}
	var got []string
	for _, r := range tables[0].Rows {
		got = append(got, r.Key+": "+r.State)
	}
	want := []string{"down: unreachable", "refusing: messages suspended", "new: no message yet", "a-quiet-one: silent for 2 days", "acme: healthy"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	acme := tables[0].Rows[4]
	if got := fmt.Sprint(acme.In.Day, acme.Out.Day, acme.Hours, acme.Secrets); got != "3 4 [1 6] [acme-new acme]" || acme.CertificateExpires != soon {
		t.Errorf("acme has %s, and a certificate until %v", got, acme.CertificateExpires)
	}
	if traffic.Locations["edi.from-acme"].Hours[1] != 2 {
		t.Error("the traffic has changed")
	}
}
