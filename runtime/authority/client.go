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

// People and programs get certificates that no node's authority has signed. Whatever trusts that
// authority takes its certificates for those of nodes: the cluster port, and the queue servers.
// Each certificate has an issuer of its own, whose key is thrown away, because no signature says
// what the holder may do: the ledger does, which has the certificate's hash. So a certificate can be
// revoked, also after the nodes have got another authority, and a stolen disk issues none.

// clientIssuer is the name of all issuers. Nodes send the name to browsers, which then do not offer
// certificates from elsewhere.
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
		return nil, nil, fmt.Errorf("make an issuer's key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: clientIssuer(cluster), NotBefore: now.Add(-clockSkewAllowance), NotAfter: now.Add(caValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, nil, fmt.Errorf("make an issuer: %w", err)
	}
	issuer, err := x509.ParseCertificate(der)
	return issuer, key, err
}

// Client is a certificate by which somebody uses the API of a cluster.
type Client struct {
	Cluster, Name string
	From, Until   time.Time
}

// Issue returns the certificate for the key of a request, which is in PEM. Everything else in the
// request is left aside.
func (c Client) Issue(request []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(request)
	if block == nil || block.Type != requestBlock {
		return nil, errors.New("want a certificate request in PEM form")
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

// NewClientRequest makes a key and the request for a certificate. Both are in PEM.
func NewClientRequest(name string) (key, request []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("make a key: %w", err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}}, private)
	if err != nil {
		return nil, nil, fmt.Errorf("request a certificate: %w", err)
	}
	key, err = encodeKey(private)
	return key, pem.EncodeToMemory(&pem.Block{Type: requestBlock, Bytes: der}), err
}
