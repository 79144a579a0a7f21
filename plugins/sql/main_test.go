package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// The go:debug line that accepts a negative serial number applies only to this package's tests.
func TestSQLServerWithItsGeneratedCertificate(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: new(big.Int).SetBytes([]byte("serial")), Subject: pkix.Name{CommonName: "SSL_Self_Signed_Fallback"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	der[bytes.Index(der, []byte("serial"))] |= 0x80
	config := &tls.Config{MaxVersion: tls.VersionTLS12, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	peer := tdstest.StartTLS(t, config, func(tdstest.Request) []tdstest.Token { return nil })
	send := func(skipVerify bool) error {
		properties := peer.Properties(map[string]any{"statement": "EXEC tick", "id_table": "none", "tls": "required", "insecure_skip_verify": skipVerify})
		h := adaptertest.Start(t, adapter, adaptertest.Endpoint{Name: "out", Properties: properties})
		return h.Send("out", adaptertest.Message{ID: "019b4345-0000-7000-8000-000000000000", Parts: []adaptertest.Part{{Content: []byte("{}")}}})
	}
	if err := send(false); err == nil || !strings.Contains(err.Error(), "at each start") {
		t.Errorf("got %v, want advice about the generated certificate", err)
	}
	if err := send(true); err != nil {
		t.Error(err)
	}
	if len(peer.Requests("ISOLATION LEVEL READ COMMITTED")) == 0 {
		t.Error("the session's isolation level was not reset")
	}
}
