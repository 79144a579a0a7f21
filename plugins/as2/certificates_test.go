package main

import (
	"crypto"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestEitherSideCanSwitchCertificatesFirst(t *testing.T) {
	t.Parallel()
	both := tree{"partner": tree{"id": "SHOP", "certificates": shop().crt, "next_certificates": renewed().crt}}
	for name, s := range map[string]setup{
		"the sender has the old one":  {location: tree{"next_identity": renewed().pem}},
		"the sender has the new one":  {location: tree{"next_identity": renewed().pem}, port: tree{"partner": tree{"id": "SHOP", "certificates": renewed().crt}}},
		"the receiver is about to":    {port: both},
		"the receiver has switched":   {port: both, location: tree{"identity": renewed().pem}},
		"the sender's own expired":    {port: tree{"identity": expired().pem, "next_identity": renewed().pem}, partner: tree{"next_certificates": renewed().crt}},
		"another partner's is broken": {location: tree{"partners": []tree{{"id": "X", "certificates": "x.crt"}, {"id": "ACME Inc", "certificates": acme().crt}}}},
	} {
		if _, err := start(t, s).exchange(document, sdk.Accepted); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestExpiredCertificateStopsThePortWithAnAlert(t *testing.T) {
	t.Parallel()
	for _, port := range []tree{{"identity": expired().pem}, {"partner": tree{"id": "SHOP", "certificates": expired().crt}}} {
		if err := start(t, setup{port: port}).send(document); !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want the message to wait", err)
		}
	}
	report := adaptertest.Examine(t, adapter(), true, locationAt(adaptertest.FreeAddress(t), tree{"next_certificates": expired().crt}))
	if got := fmt.Sprint(report); !strings.Contains(got, "next_certificates of partner ACME Inc expired on") {
		t.Error(got)
	}
}

func TestAllowExpiredKeepsBothDirectionsWorkingWithAnAlert(t *testing.T) {
	t.Parallel()
	old := tree{"id": "SHOP", "certificates": expired().crt, "allow_expired": true}
	if _, err := start(t, setup{location: tree{"identity": expired().pem}, port: tree{"partner": old}}).exchange(document, sdk.Accepted); err != nil {
		t.Errorf("send: %v", err)
	}
	report := adaptertest.Examine(t, adapter(), true, locationAt(adaptertest.FreeAddress(t), old))
	if got := fmt.Sprint(report); !strings.Contains(got, "of partner SHOP expired on") {
		t.Error(got)
	}

	// A port never signs with an expired identity.
	resign := func(h http.Header, body []byte) []byte {
		signed, _, err := smime.Sign(smime.NewEntity("text/plain", "inline", smime.Text(body)), expired().Identity, crypto.SHA256, defaultAlgorithm)
		h.Set("Content-Type", must(signed, err).Header.Get("Content-Type"))
		return read(signed.Body)
	}
	receiving := func(allow bool) *rig {
		return start(t, setup{request: resign, port: tree{"sign": none, "encrypt": none, "mdn": none},
			partner: tree{"certificates": expired().crt, "allow_unencrypted": true, "allow_expired": allow}})
	}
	wantError(t, receiving(false).send(document), true, "has expired")
	if _, err := receiving(true).exchange(document, sdk.Accepted); err != nil {
		t.Errorf("receive: %v", err)
	}
}

func TestPortsShareAParsedIdentity(t *testing.T) {
	text := shop().pem
	if first, second := must(keys.ParseIdentity(text, "")), must(keys.ParseIdentity(text, "")); first.Key != second.Key {
		t.Error("the identity was parsed twice")
	}
}

// shell runs a script that needs OpenSSL.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	if _, err := exec.LookPath("openssl"); err != nil || testing.Short() {
		t.Skip("needs openssl, and does not run with -short")
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

func TestCertificateFormats(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shell(t, dir, `
		openssl req -x509 -nodes -subj /CN=ca -keyout ca.key -out ca
		openssl req -x509 -nodes -subj /CN=leaf -keyout key -out leaf -CA ca -CAkey ca.key
		cat ca leaf >chain
		openssl x509 -in leaf -outform DER -out der
		openssl crl2pkcs7 -nocrl -certfile chain -out p7b-pem
		openssl crl2pkcs7 -nocrl -certfile chain -outform DER -out p7b
		openssl pkcs12 -export -in chain -inkey key -passout pass:pw -out pfx
		openssl pkcs12 -export -in chain -inkey key -passout pass:pw -out old-pfx -legacy
		openssl pkcs12 -in pfx -passin pass:pw -passout pass:word -out encrypted
		openssl rsa -in key -traditional | cat chain - >pkcs1`)
	text := func(name string) string { return certificates.AsText(must(os.ReadFile(filepath.Join(dir, name)))) }
	for _, name := range []string{"chain", "der", "p7b-pem", "p7b"} {
		if got, err := keys.ParseCertificates(text(name)); len(got) != 1 || got[0].Subject.CommonName != "leaf" {
			t.Errorf("%s: got %d certificates and %v, want only the leaf", name, len(got), err)
		}
	}
	for name, password := range map[string]string{"pfx": "pw", "old-pfx": "pw", "encrypted": "word", "pkcs1": ""} {
		if got, err := keys.ParseIdentity(text(name), password); err != nil || got.Certificate.Subject.CommonName != "leaf" {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, want := range map[string]string{"pfx": "password", "encrypted": "password", "leaf": "0 private keys", "key": "no certificate"} {
		_, err := keys.ParseIdentity(text(name), "")
		wantError(t, err, false, want)
	}
}
