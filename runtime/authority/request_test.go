package authority_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

func encodeRequest(t *testing.T, key crypto.Signer, names int) []byte {
	t.Helper()
	template := &x509.CertificateRequest{DNSNames: slices.Repeat([]string{"a.example"}, names)}
	der, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	check(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
}

func TestSignedRequestGrantsNoSigningRights(t *testing.T) {
	key, data, err := authority.NewRequest("node-b", "b.example")
	check(t, err)
	request, err := authority.ParseRequest(data)
	check(t, err)
	chain, err := newCA(t, created).Sign(request, created)
	check(t, err)
	if bytes.Contains(chain, []byte("PRIVATE KEY")) {
		t.Error("the chain contains a private key")
	}
	pair, err := tls.X509KeyPair(chain, key)
	check(t, err)
	if pair.Leaf.IsCA || pair.Leaf.KeyUsage&x509.KeyUsageCertSign != 0 {
		t.Error("the node can sign certificates")
	}
	if got := pair.Leaf.Subject.CommonName; got != "node-b" {
		t.Errorf("issued to %q, want node-b", got)
	}
}

func TestDamagedRequestIsRejected(t *testing.T) {
	key, request, err := authority.NewRequest("node-b", "")
	check(t, err)
	block, _ := pem.Decode(request)
	block.Bytes[len(block.Bytes)-1] ^= 1 // part of the signature
	for want, data := range map[string][]byte{"PEM format": key, "verification failure": pem.EncodeToMemory(block)} {
		_, err = authority.ParseRequest(data)
		wantError(t, err, want)
		_, err = authority.Client{Name: "anna", From: created, Until: created.Add(day)}.Issue(data)
		wantError(t, err, want)
	}
}

func TestNodeRequestNeedsECDSAAndAtMost20Names(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	_, err = authority.ParseRequest(encodeRequest(t, key, 20))
	check(t, err)
	_, err = authority.ParseRequest(encodeRequest(t, key, 21))
	wantError(t, err, "the limit is 20")
	_, edKey, err := ed25519.GenerateKey(nil)
	check(t, err)
	_, err = authority.ParseRequest(encodeRequest(t, edKey, 1))
	wantError(t, err, "expected an ECDSA key")
}

func TestClientCertificateTakesOnlyTheKeyFromItsRequest(t *testing.T) {
	key, request, err := authority.NewClientRequest("admin")
	check(t, err)
	client := authority.Client{Cluster: "edi", Name: "anna", From: created, Until: created.Add(day)}
	cert, err := client.Issue(request)
	check(t, err)
	_, err = tls.X509KeyPair(authority.EncodeCertificate(cert), key)
	check(t, err)
	if cert.Subject.CommonName != client.Name || !cert.NotAfter.Equal(client.Until) {
		t.Errorf("issued to %v until %v, want %+v", cert.Subject, cert.NotAfter, client)
	}
	if cert.IsCA || !slices.Equal(cert.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}) {
		t.Errorf("got CA = %t and usages %v, want client authentication only", cert.IsCA, cert.ExtKeyUsage)
	}
}
