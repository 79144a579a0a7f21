// Package plugincert creates the self-signed certificates for mutual TLS between the runtime and
// an adapter. It uses P-256, because the P-521 keys of go-plugin's AutoMTLS would double the CPU
// time of an adapter's start.
package plugincert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"time"
)

const (
	// Name is the name in every certificate, as in go-plugin's own. Each side trusts only the other
	// side's certificate, so the name has no meaning.
	Name = "localhost"
	// ClientEnv is go-plugin's variable for the runtime's certificate, in PEM.
	ClientEnv = "PLUGIN_CLIENT_CERT"
	// AnnounceEnv is set by a runtime that accepts the adapter's certificate on a line of its own
	// before the handshake. plugin.Serve leaves a certificate out of the handshake unless it has
	// generated the key itself.
	AnnounceEnv = "FAIRLEAD_ANNOUNCE_CERT"
	// AnnouncePrefix starts that line. The DER follows, in base64 without padding.
	AnnouncePrefix = "certificate|"
)

// New returns a new key with a self-signed certificate for the given side of a connection.
func New(usage x509.ExtKeyUsage) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: Name}, DNSNames: []string{Name},
		// A node may run for years, and its clock may be set back meanwhile.
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().AddDate(30, 0, 0),
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{usage}, BasicConstraintsValid: true, IsCA: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}
