package authority

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"time"
)

const (
	// caValidity is how long an authority's certificate is valid, nodeLasts a node's.
	caValidity       = 10 * 365 * 24 * time.Hour
	nodeCertValidity = 90 * 24 * time.Hour
	// clockSkewAllowance lets nodes whose clocks are behind accept a new certificate.
	clockSkewAllowance = 10 * time.Minute

	certificateBlock = "CERTIFICATE"
	keyBlock         = "PRIVATE KEY"
	requestBlock     = "CERTIFICATE REQUEST"
)

// Authority signs the certificates of a cluster's nodes. Safe for concurrent use.
type Authority struct {
	cert *x509.Certificate
	key  crypto.Signer
}

// New makes an authority for the cluster.
func New(cluster string, now time.Time) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make the authority's key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: "Fairlead cluster " + cluster},
		NotBefore: now.Add(-clockSkewAllowance), NotAfter: now.Add(caValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("make the authority's certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("make the authority's certificate: %w", err)
	}
	return &Authority{cert: cert, key: key}, nil
}

// Parse reads what Encode has written.
func Parse(data []byte) (*Authority, error) {
	certs, key := Certificates(data), privateKey(data)
	if len(certs) == 0 || key == nil {
		return nil, errors.New("the cluster's authority is damaged: it lacks the certificate or the key")
	}
	if public, ok := certs[0].PublicKey.(*ecdsa.PublicKey); !ok || !public.Equal(key.Public()) {
		return nil, errors.New("the cluster's authority is damaged: key and certificate do not belong together")
	}
	return &Authority{cert: certs[0], key: key}, nil
}

// Encode returns the authority with its private key, in PEM.
func (a *Authority) Encode() ([]byte, error) {
	key, err := encodeKey(a.key)
	return append(a.PEM(), key...), err
}

// PEM returns the authority's certificate, which is no secret.
func (a *Authority) PEM() []byte {
	return EncodeCertificate(a.cert)
}

// EncodeCertificate returns a certificate in PEM.
func EncodeCertificate(cert *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: cert.Raw})
}

// Pin is the hash by which a token names the authority.
func (a *Authority) Pin() Pin { return pinOf(a.cert) }

// Pin is the SHA-256 of an authority's certificate.
type Pin [sha256.Size]byte

func pinOf(cert *x509.Certificate) Pin { return sha256.Sum256(cert.Raw) }

// Issued reports whether the authority has signed the certificate.
func (a *Authority) Issued(cert *x509.Certificate) bool {
	return cert.CheckSignatureFrom(a.cert) == nil
}

// Sign returns a certificate in PEM for the node that has made the request, and the authority's
// behind it, by which a node that joins knows the authority. It counts as issued at the time given.
func (a *Authority) Sign(r *Request, at time.Time) ([]byte, error) {
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: r.Node},
		DNSNames: r.csr.DNSNames, IPAddresses: r.csr.IPAddresses,
		NotBefore: at.Add(-clockSkewAllowance), NotAfter: earlier(at.Add(nodeCertValidity), a.cert.NotAfter),
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, r.csr.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", r.Node, err)
	}
	return append(EncodeCertificate(&x509.Certificate{Raw: der}), a.PEM()...), nil
}

// IssuedAt is the time that Sign was given for a certificate.
func IssuedAt(cert *x509.Certificate) time.Time { return cert.NotBefore.Add(clockSkewAllowance) }

// Due reports whether a certificate should be renewed: a third of its time is left.
func Due(cert *x509.Certificate, now time.Time) bool {
	return cert.NotAfter.Sub(now) < cert.NotAfter.Sub(cert.NotBefore)/3
}

// Certificates returns the certificates in PEM data, in their order.
func Certificates(data []byte) (certs []*x509.Certificate) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != certificateBlock {
			continue
		}
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			certs = append(certs, cert)
		}
	}
	return certs
}

func privateKey(data []byte) *ecdsa.PrivateKey {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != keyBlock {
			continue
		}
		if key, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
			if key, ok := key.(*ecdsa.PrivateKey); ok {
				return key
			}
		}
	}
	return nil
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode a private key: %w", err)
	}
	var out bytes.Buffer
	err = pem.Encode(&out, &pem.Block{Type: keyBlock, Bytes: der})
	return out.Bytes(), err
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// subjectAltNames are the subjectAltNames and addresses in a certificate for a node at host. Programs on the same
// machine reach listen.http by the loopback's.
func subjectAltNames(host string) (dns []string, ips []net.IP) {
	dns, ips = []string{"localhost"}, []net.IP{net.IPv4(127, 0, 0, 1).To4(), net.IPv6loopback}
	if ip := net.ParseIP(host); ip == nil {
		dns = append(dns, host)
	} else if !ip.IsLoopback() {
		ips = append(ips, ip)
	}
	return dns, ips
}
