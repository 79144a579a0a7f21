package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

type testCertificate struct {
	tls.Certificate
	file string
}

// selfSigned makes a certificate for 127.0.0.1 that outlives a server's restart.
func selfSigned(t testing.TB) testCertificate { return selfSignedFor(t) }

// selfSignedForClient creates a client certificate.
func selfSignedForClient(t testing.TB) testCertificate {
	return selfSignedFor(t, x509.ExtKeyUsageClientAuth)
}

func selfSignedFor(t testing.TB, usage ...x509.ExtKeyUsage) testCertificate {
	t.Helper()
	made, err := certificates.New(nil, func(c *x509.Certificate) { c.ExtKeyUsage = usage })
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cert.pem")
	if err := os.WriteFile(file, made.PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	return testCertificate{made.Certificate, file}
}
