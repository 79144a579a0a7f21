package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// Client certificates for users and programs are not signed by the nodes' CA, because the
// cluster port and the queue servers treat every certificate from that CA as a node. Instead,
// each client certificate has its own issuer, whose key is discarded. Permissions do not come
// from the signature but from the ledger, which stores the certificate's hash. As a result, a
// certificate can be revoked, even after the nodes' CA was replaced, and a stolen disk cannot be
// used to issue one.

// clientIssuer returns the name shared by all issuers. Nodes send it to browsers, so that they
// do not offer unrelated certificates.
func clientIssuer(cluster string) pkix.Name {
	return pkix.Name{CommonName: "Fairlead users of " + cluster}
}

// ClientIssuers returns the issuers for a server's certificate requests.
func ClientIssuers(cluster string) (*x509.CertPool, error) {
	issuer, _, err := newIssuer(cluster, time.Now())
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AddCert(issuer)
	return pool, nil
}

func newIssuer(cluster string, now time.Time) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate issuer key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: clientIssuer(cluster), NotBefore: now.Add(-clockSkewAllowance), NotAfter: now.Add(caValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, nil, fmt.Errorf("create issuer certificate: %w", err)
	}
	issuer, err := x509.ParseCertificate(der)
	return issuer, key, err
}

// Client describes a client certificate for a cluster's API.
type Client struct {
	Cluster, Name string
	From, Until   time.Time
}

// Issue returns a certificate for the public key in a PEM-encoded request. The rest of the
// request is ignored.
func (c Client) Issue(request []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(request)
	if block == nil || block.Type != requestBlock {
		return nil, errors.New("expected a certificate request in PEM format")
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err == nil {
		err = csr.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	issuer, key, err := newIssuer(c.Cluster, c.From)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: c.Name}, NotBefore: c.From.Add(-clockSkewAllowance), NotAfter: c.Until,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, csr.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", c.Name, err)
	}
	return x509.ParseCertificate(der)
}

// NewClientRequest generates a key and a certificate request, both in PEM format.
func NewClientRequest(name string) (key, request []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate key: %w", err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}}, private)
	if err != nil {
		return nil, nil, fmt.Errorf("create certificate request: %w", err)
	}
	key, err = encodeKey(private)
	return key, pem.EncodeToMemory(&pem.Block{Type: requestBlock, Bytes: der}), err
}
