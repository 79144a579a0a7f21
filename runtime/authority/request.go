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
	"math/big"
	"strings"
	"time"
)

// Request is a node's request for a certificate.
type Request struct {
	// Node is the node's name.
	Node string
	csr  *x509.CertificateRequest
}

// maxNames is the maximum number of names and addresses in a certificate.
const maxNames = 20

// NewRequest generates a key and a certificate request, both in PEM format, for a node that is
// reachable at the hosts.
func NewRequest(node string, hosts ...string) (key, request []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate node key: %w", err)
	}
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: node}}
	template.DNSNames, template.IPAddresses = subjectAltNames(node, hosts)
	der, err := x509.CreateCertificateRequest(rand.Reader, template, private)
	if err != nil {
		return nil, nil, fmt.Errorf("create certificate request for %s at %s: %w", node, strings.Join(hosts, ", "), err)
	}
	key, err = encodeKey(private)
	return key, pem.EncodeToMemory(&pem.Block{Type: requestBlock, Bytes: der}), err
}

// ParseRequest decodes a request and verifies that its sender has the private key.
func ParseRequest(data []byte) (*Request, error) {
	block, _ := pem.Decode(data)
	if block == nil || block.Type != requestBlock {
		return nil, errors.New("expected a certificate request in PEM format")
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	if _, ok := csr.PublicKey.(*ecdsa.PublicKey); !ok {
		return nil, errors.New("certificate request: expected an ECDSA key")
	}
	if n := len(csr.DNSNames) + len(csr.IPAddresses); n > maxNames {
		return nil, fmt.Errorf("certificate request has %d names; the limit is %d", n, maxNames)
	}
	return &Request{Node: csr.Subject.CommonName, csr: csr}, nil
}

// Issue generates a key and a certificate for a node. They are returned as one PEM bundle, so
// that both can be replaced atomically.
func (a *Authority) Issue(node string, hosts []string, at time.Time) ([]byte, error) {
	key, request, err := NewRequest(node, hosts...)
	if err != nil {
		return nil, err
	}
	r, err := ParseRequest(request)
	if err != nil {
		return nil, err
	}
	cert, err := a.Sign(r, at)
	return append(cert, key...), err
}

// serial returns a random 127-bit serial number.
func serial() *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		panic("authority: " + err.Error()) // rand.Reader never fails
	}
	return n.Add(n, big.NewInt(1))
}
