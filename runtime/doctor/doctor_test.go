package doctor

import (
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

var today = time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)

// signed writes a certificate and its key, signed by a CA or self-signed.
func signed(t *testing.T, dir, name string, change func(*x509.Certificate), issuer *certificates.Certificate) *certificates.Certificate {
	t.Helper()
	made, err := certificates.New(issuer, func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter, c.IPAddresses = today.AddDate(-1, 0, 0), today.AddDate(1, 0, 0), []net.IP{net.IPv4(10, 0, 0, 1)}
		change(c)
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := made.Write(filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key")); err != nil {
		t.Fatal(err)
	}
	return made
}

func TestCertificateFindings(t *testing.T) {
	dir := t.TempDir()
	unchanged := func(*x509.Certificate) {}
	ca, foreign := signed(t, dir, "ca", unchanged, nil), signed(t, dir, "foreign", unchanged, nil)
	for name, tt := range map[string]struct {
		change func(*x509.Certificate)
		signer *certificates.Certificate
		state  State
		remedy string
	}{
		"good":     {unchanged, ca, Fine, ""},
		"soon":     {func(c *x509.Certificate) { c.NotAfter = today.AddDate(0, 0, 9) }, ca, Warning, "new certificate"},
		"expired":  {func(c *x509.Certificate) { c.NotAfter = today.AddDate(0, 0, -1) }, ca, Wrong, "new certificate"},
		"address":  {func(c *x509.Certificate) { c.IPAddresses = []net.IP{net.IPv4(10, 0, 0, 2)} }, ca, Wrong, "alternative name 10.0.0.1"},
		"stranger": {unchanged, foreign, Wrong, "tls.ca"},
		"server":   {func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[:1] }, ca, Wrong, "both serverAuth and clientAuth"},
	} {
		signed(t, dir, name, tt.change, tt.signer)
		files := config.TLSSection{CA: filepath.Join(dir, "ca.pem"), Cert: filepath.Join(dir, name+".pem"), Key: filepath.Join(dir, name+".key")}
		got := Certificates(files, "10.0.0.1:7947", today)
		if len(got) != 1 || got[0].State != tt.state || !strings.Contains(got[0].Remedy, tt.remedy) || tt.state != Fine && got[0].Remedy == "" {
			t.Errorf("%s: %+v, want %s and %q", name, got, tt.state, tt.remedy)
		}
	}
	if got := Certificates(config.TLSSection{CA: "none", Cert: "none", Key: "none"}, "10.0.0.1:7947", today); got[0].State != Wrong {
		t.Errorf("without files: %+v", got)
	}
}

func TestDiskCheckLeavesNoFiles(t *testing.T) {
	dir := t.TempDir()
	if got := Disk(dir, time.Hour); Worst(got) == Wrong && got[0].State != Fine {
		t.Errorf("got %+v", got)
	}
	if got := Disk(dir, 0); got[0].State != Wrong || !strings.Contains(got[0].Remedy, "leases") {
		t.Errorf("a disk that is too slow: %+v", got)
	}
	if got := Disk(filepath.Join(dir, "none"), time.Hour); got[0].State != Warning {
		t.Errorf("without the directory: %+v", got)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("leftover files: %v, %v", left, err)
	}
}

func TestClusterFindings(t *testing.T) {
	node := func(name, state, version string, adapters ...string) api.NodeStatus {
		n := api.NodeStatus{Name: name, Role: "member", State: state, Version: version, Voter: true, Readiness: &api.Readiness{}}
		for _, a := range adapters {
			n.Adapters = append(n.Adapters, api.AdapterStatus{Name: a, Version: version})
		}
		return n
	}
	status := func(quorum bool, nodes ...api.NodeStatus) *api.Status {
		s := &api.Status{Nodes: nodes}
		for _, n := range nodes {
			s.Cluster.Voters = append(s.Cluster.Voters, n.Name)
		}
		s.Cluster.Quorum = quorum
		s.Attention = alerts.With(s, alerts.Facts{})
		return s
	}
	critical := func(n api.NodeStatus, alert bool) api.NodeStatus {
		n.Readiness.Risks = []api.Risk{{Kind: api.RiskQuorum, Cause: "the cause", Alert: alert}}
		return n
	}
	removed := status(false, node("a", "alive", "1"), node("b", "suspect", "1"))
	removed.Cluster.Refused, removed.Cluster.QuorumText = true, "this node's certificate is refused by b"
	for name, tt := range map[string]struct {
		s     *api.Status
		state State
		says  string
	}{
		"well":        {status(true, node("a", "alive", "1", "ftp"), node("b", "alive", "1", "ftp"), node("c", "alive", "1", "ftp")), Fine, "survives the loss of any one node"},
		"one":         {status(true, critical(node("a", "alive", "1", "ftp"), false)), Warning, "does not survive the loss of a"},
		"two":         {status(true, critical(node("a", "alive", "1", "ftp"), true), node("b", "alive", "1", "ftp")), Warning, "the cause: if a fails"},
		"dead":        {status(true, node("a", "alive", "1", "ftp"), node("b", "alive", "1", "ftp"), node("c", "dead", "1")), Warning, "node c is dead"},
		"no quorum":   {status(false, node("a", "alive", "1"), node("b", "dead", "1"), node("c", "dead", "1")), Wrong, "no quorum"},
		"removed":     {removed, Wrong, "is refused by b"},
		"upgrade":     {status(true, node("a", "alive", "1"), node("b", "alive", "2"), node("c", "alive", "1")), Warning, "a, c (1); b (2)"},
		"no adapters": {status(true, node("a", "alive", "1", "ftp"), node("b", "alive", "1"), node("c", "alive", "1", "ftp")), Warning, "node b has no adapters"},
	} {
		got := Cluster(tt.s)
		var text strings.Builder
		for _, f := range got {
			text.WriteString(f.Text + "\n")
			if strings.Contains(f.Remedy, "cluster recover") {
				t.Errorf("%s: %+v: a majority may be running", name, f)
			}
			if (f.State == Fine) != (f.Remedy == "") {
				t.Errorf("%s: %+v: want a remedy exactly if the state is not ok", name, f)
			}
		}
		if Worst(got) != tt.state || !strings.Contains(text.String(), tt.says) {
			t.Errorf("%s: %+v, want %s with %q", name, got, tt.state, tt.says)
		}
	}
}

func TestExpiringCAIsNamed(t *testing.T) {
	dir := t.TempDir()
	soon := func(c *x509.Certificate) { c.NotAfter = today.AddDate(0, 0, 9) }
	signed(t, dir, "node", soon, signed(t, dir, "ca", soon, nil))
	files := config.TLSSection{CA: filepath.Join(dir, "ca.pem"), Cert: filepath.Join(dir, "node.pem"), Key: filepath.Join(dir, "node.key")}
	if got := Certificates(files, "10.0.0.1:7947", today); !strings.Contains(got[0].Remedy, "add the new CA to tls.ca") {
		t.Errorf("got %+v", got)
	}
}

func TestBuiltInCertificateRemedies(t *testing.T) {
	const tenYears = 3650
	for want, age := range map[string]struct{ ca, node int }{
		"renews it automatically":         {100, 80},
		"`fairlead cluster token create`": {100, 100},
		"while all nodes are running":     {tenYears - 9, 1},
		"`fairlead cluster recover`":      {tenYears + 1, 9},
	} {
		ca, err := authority.New("edi", today.AddDate(0, 0, -age.ca))
		if err != nil {
			t.Fatal(err)
		}
		files := authority.FilesIn(t.TempDir())
		node, err := ca.Issue("a", []string{"10.0.0.1"}, today.AddDate(0, 0, -age.node))
		if err == nil {
			err = files.Write(authority.Credentials{CA: ca.PEM(), Node: node})
		}
		if err != nil {
			t.Fatal(err)
		}
		got := Certificates(config.TLSSection{CA: files.CA(), Cert: files.Node(), Key: files.Node()}, "10.0.0.1:7947", today)
		if !strings.Contains(got[0].Remedy, want) {
			t.Errorf("%+v: got %+v, want %q", age, got, want)
		}
	}
}

func TestNodeNeedsNoCertificateBeforeItJoins(t *testing.T) {
	n := &config.Node{
		Node:    config.NodeSection{DataDir: t.TempDir()},
		Cluster: config.ClusterSection{Secret: "shared"},
		TLS:     config.TLSSection{CA: "ca.pem", Cert: "node.pem", Key: "node.pem"},
	}
	for _, f := range Machine(t.Context(), n, today) {
		if f.About == "certificate" && f.State == Warning {
			return
		}
	}
	t.Error("want a warning that the node has not joined yet")
}
