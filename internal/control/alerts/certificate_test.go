package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestExpiringCertificateRaisesAlert(t *testing.T) {
	end := time.Now().AddDate(0, 0, 9)
	s := &api.Status{Cluster: api.ClusterStatus{Name: "edi", Quorum: true}, Nodes: []api.NodeStatus{
		{Name: "node-a", State: "alive", CertificateExpires: &end, CertificateLate: true},
		{Name: "node-b", State: "alive", CertificateExpires: &end},
	}}
	lines := With(s, Facts{DueCertificates: map[string][]nodecerts.Expiry{"node-a": {{Period: expiry.Period{End: end}, Source: nodecerts.External}}}})
	if len(lines) != 1 || !strings.Contains(lines[0].Text, "certificate of node node-a expires on "+Local(&end)) {
		t.Errorf("got %+v, want one alert, for node-a", lines)
	}
}

func TestExpiringCARaisesOneAlert(t *testing.T) {
	node := api.NodeStatus{Name: "a", State: "alive"}
	due := map[string][]nodecerts.Expiry{"a": {{Period: expiry.Period{End: time.Now()}, Source: nodecerts.BuiltIn, CA: "built-in"}}}
	lines := With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, Nodes: []api.NodeStatus{node, node}}, Facts{DueCertificates: due})
	if len(lines) != 1 || lines[0].Order != "fairlead cluster rotate-keys" {
		t.Errorf("got %+v, want one alert that names rotate-keys", lines)
	}
}

func TestExpiredCertificateExplainsMissingQuorum(t *testing.T) {
	e := nodecerts.Expiry{Period: expiry.Period{End: time.Now().Add(-time.Hour)}, Source: nodecerts.BuiltIn, CA: "CN=edi"}
	s := &api.Status{Cluster: api.ClusterStatus{Refused: true}}
	s.Attention = With(s, Facts{ExpiredCertificate: &e})
	for _, a := range append(s.Attention, NoQuorum(s)) {
		if !strings.Contains(a.Cause, "the cluster's CA expired on") || !strings.Contains(a.Action, "fairlead cluster recover") {
			t.Errorf("got %q", a.Text)
		}
	}
}

func TestPartnerCertificateRaisesOneAlertPerApplication(t *testing.T) {
	port := func(name, warning, moreCodes string) fault {
		return func(s *site) {
			s.SendPorts = append(s.SendPorts, api.PortStatus{Name: name, State: "ready", Warning: warning, WarningCodes: codePartnerCertificate + moreCodes})
		}
	}
	a, b := port("hr.a", "bank", ""), port("hr.b", "bank", "")
	recorded := func(s *site) { s.facts.Recorded = alertsAfter(b) }
	for want, faults := range map[string][]fault{
		"hr.a":        {a, b},
		"hr.b":        {a, b, recorded},
		"hr.a shop.a": {a, port("shop.a", "bank", "")},
		"hr.a hr.c":   {a, port("hr.c", "carrier", "")},
		"hr.d hr.a":   {a, port("hr.d", "bank", ",other")},
	} {
		var names []string
		for _, raised := range alertsAfter(faults...) {
			names = append(names, raised.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("got alerts for %q, want %q", got, want)
		}
	}
	one := alertsAfter(a, b)[0]
	if got := Recovery(one.Type, one.Kind, one.Name, one.Key); !strings.Contains(got, "no longer reports an expiring partner certificate") {
		t.Errorf("got the recovery %q", got)
	}
}
