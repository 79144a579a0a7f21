package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
)

// tokensNode is a fake node that issues client certificates.
type tokensNode struct{ *fakeNode }

func (tokensNode) Tokens(context.Context) ([]api.Token, error) {
	end, past := time.Date(2126, 3, 1, 8, 0, 0, 0, time.Local), time.Now().Add(-time.Hour)
	return []api.Token{
		{Name: "anna", Role: api.RoleAdmin, Made: *at(1763812800), Expires: &end, Certificate: true},
		{Name: "grafana", Role: api.RoleViewer, Made: *at(1763812800)},
		{Name: "night-shift", Role: api.RoleOperator, Made: *at(1763812800), Expires: &past, Scope: api.Scope{Hosts: []string{"intake"}, Groups: []string{"mail"}}},
	}, nil
}

func (tokensNode) MakeToken(_ context.Context, name string, r api.TokenRequest) (*api.NewToken, error) {
	if name == "taken" {
		return nil, api.Conflict("there is a token taken already")
	}
	end := time.Now().Add(time.Duration(r.ValidForMS) * time.Millisecond)
	cert, err := authority.Client{Cluster: "edi", Name: name, From: time.Now(), Until: end}.Issue([]byte(r.CertificateRequest))
	if err != nil {
		return nil, err
	}
	return &api.NewToken{Token: api.Token{Name: name, Role: r.Role, Expires: &end, Certificate: true}, PEM: string(authority.EncodeCertificate(cert))}, nil
}

func (tokensNode) RemoveToken(context.Context, string) error         { return nil }
func (tokensNode) TokenOf(string) *api.Token                         { return nil }
func (tokensNode) CertificateOf(*x509.Certificate) (none *api.Token) { return none }

func TestTokenCreateWritesCertificateAndKey(t *testing.T) {
	address := serve(t, tokensNode{healthyNode()})
	file := filepath.Join(t.TempDir(), "anna.pem")
	r := fairlead(t, "--address", address, "token", "create", "anna", "--role", "operator", "--certificate", file)
	if r.code != 0 || !strings.Contains(r.out, "--cert "+file) {
		t.Fatalf("%d %q %q", r.code, r.out, r.err)
	}
	pair, err := tls.LoadX509KeyPair(file, file)
	if err != nil {
		t.Fatal(err)
	}
	if left := time.Until(pair.Leaf.NotAfter); pair.Leaf.Subject.CommonName != "anna" || left < 80*24*time.Hour || left > 100*24*time.Hour {
		t.Errorf("it is for %s, for %s", pair.Leaf.Subject, left)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the key is readable by others: %v, %v", info, err)
	}
	if r := fairlead(t, "--address", address, "token", "create", "bo", "--certificate", file); r.code != exitInvalid || !strings.Contains(r.err, "already exists") {
		t.Errorf("existing file: %d %q", r.code, r.err)
	}
	other := file + "-of-nobody"
	if r := fairlead(t, "--address", address, "token", "create", "taken", "--certificate", other); r.code != exitFailed {
		t.Errorf("name in use: %d %q", r.code, r.err)
	}
	if _, err := os.Stat(other); err == nil {
		t.Error("a refused certificate leaves a file")
	}
	if r := fairlead(t, "--address", "http://"+refusingAddress(t), "--cert", file, "status"); r.code != exitInvalid || !strings.Contains(r.err, "https://") {
		t.Errorf("without https: %d %q", r.code, r.err)
	}
	if r := fairlead(t, "--address", "https://"+refusingAddress(t), "--cert", file, "status"); r.code != exitUnreachable {
		t.Errorf("unreachable node: %d %q", r.code, r.err)
	}
}

func TestHTTPSErrorsExplainTheFix(t *testing.T) {
	node := httptest.NewUnstartedServer(http.NotFoundHandler())
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	node.StartTLS()
	defer node.Close()
	if r := fairlead(t, "--address", node.URL, "status"); r.code != exitUnreachable || !strings.Contains(r.err, "--ca or $FAIRLEAD_CA") {
		t.Errorf("unknown CA: %d %q", r.code, r.err)
	}
	if r := fairlead(t, "--address", node.Listener.Addr().String(), "status"); r.code != exitFailed || !strings.Contains(r.err, "use an https:// address") {
		t.Errorf("without https: %d %q", r.code, r.err)
	}
}

// A script's variable may be empty, and an empty scope would give the operator access to
// everything.
func TestTokenCreateRejectsEmptyScope(t *testing.T) {
	address := serve(t, tokensNode{healthyNode()})
	for _, flag := range []string{"--hosts=", "--groups=", "--locations=", "--hosts=a,,b"} {
		r := fairlead(t, "--address", address, "token", "create", "night", "--role", "operator", flag)
		if name, _, _ := strings.Cut(flag, "="); r.code != exitInvalid || !strings.Contains(r.err, name) {
			t.Errorf("%s: %d %q %q", flag, r.code, r.out, r.err)
		}
	}
}

// The API counts in milliseconds, and 0 means that the token never expires.
func TestTokenCreateRejectsSubsecondLifetime(t *testing.T) {
	address := serve(t, tokensNode{healthyNode()})
	for _, value := range []string{"500us", "-500us"} {
		if r := fairlead(t, "--address", address, "token", "create", "night", "--valid-for", value); r.code != exitInvalid || !strings.Contains(r.err, "at least 1s") {
			t.Errorf("%s: %d %q %q", value, r.code, r.out, r.err)
		}
	}
}

func TestTokenListShowsExpiry(t *testing.T) {
	r := fairlead(t, "--address", serve(t, tokensNode{healthyNode()}), "token", "list")
	for _, want := range []string{"anna", "certificate", "2126-03-01 08:00", "never", "expired", "the hosts intake and the groups mail"} {
		if !strings.Contains(r.out, want) {
			t.Errorf("%q is missing in\n%s", want, r.out)
		}
	}
	for line := range strings.Lines(r.out) {
		if len(line) > 110 {
			t.Errorf("%d characters: %s", len(line), line)
		}
	}
}
