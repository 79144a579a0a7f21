package cms

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// ErrSignature means that a signature does not match its content or its certificate.
var ErrSignature = errors.New("the signature is invalid")

// ExpiredError comes with a correct signature that was made after its certificate had expired.
type ExpiredError struct{ error }

// Signature describes a verified signature.
type Signature struct {
	Signer *x509.Certificate
	Hash   crypto.Hash
}

// Content returns the unverified content of a signed message. It is empty if the signature is detached.
func (m *Message) Content() io.Reader { return m.body.child(2).find(tagField0).open() }

// Certificates returns the certificates that a signed message carries, as in a .p7b file.
func (m *Message) Certificates() (all []*x509.Certificate, _ error) {
	for _, e := range m.body.find(tagField0).children {
		c, err := x509.ParseCertificate(e.encoding())
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// Verify checks that one of the trusted certificates has signed content. It does not check whether
// that certificate is still valid.
func (m *Message) Verify(content io.Reader, trusted []*x509.Certificate) (Signature, error) {
	s, err := m.onlySigner()
	if err != nil {
		return Signature{}, err
	}
	if !slices.ContainsFunc(trusted, s.id.matches) {
		return Signature{}, s.id.unknown()
	}
	digest, err := Digest(s.hash, content)
	if err != nil {
		return Signature{}, err
	}
	for _, signed := range s.signedDigests(digest) {
		for _, c := range trusted {
			if s.id.matches(c) && s.verifies(c, signed) {
				return Signature{Signer: c, Hash: s.hash}, s.checkTime(c)
			}
		}
	}
	return Signature{}, ErrSignature
}

// signerInfo is one signature of a message (RFC 5652, 5.3).
type signerInfo struct {
	id         certificateID
	hash       crypto.Hash
	attributes element
	algorithm  string
	signature  []byte
}

func (m *Message) onlySigner() (s signerInfo, err error) {
	signers := m.body.child(len(m.body.children) - 1)
	if m.Kind != Signed || signers.tag != tagSet {
		return s, ErrMalformed
	}
	if n := len(signers.children); n != 1 {
		return s, fmt.Errorf("the message has %d signers instead of one", n)
	}
	info := signers.child(0)
	next := 3
	if info.child(next).tag == tagField0 {
		s.attributes = info.child(next)
		next++
	}
	s.id = certificateID{info.child(1)}
	s.algorithm = info.child(next).child(0).oid()
	s.signature = info.child(next + 1).bytes()
	s.hash, err = hashOf(info.child(2))
	return s, err
}

func (s signerInfo) attribute(oid string) element {
	for _, a := range s.attributes.children {
		if a.child(0).oid() == oid {
			return a.child(1).child(0)
		}
	}
	return element{}
}

// signedDigests returns what the key may have signed, if the content has the given digest.
func (s signerInfo) signedDigests(content []byte) [][]byte {
	if !s.attributes.exists() {
		return [][]byte{content}
	}
	asSent := retag(tagSet, s.attributes.encoding())
	if asSent == nil || !bytes.Equal(s.attribute(oidMessageDigest).bytes(), content) {
		return nil
	}
	// Programs that send unsorted attributes sign them either as sent or sorted.
	var members [][]byte
	for _, a := range s.attributes.children {
		members = append(members, a.encoding())
	}
	return [][]byte{digestOf(s.hash, asSent), digestOf(s.hash, encodeSet(members...))}
}

func (s signerInfo) verifies(c *x509.Certificate, digest []byte) bool {
	switch key := c.PublicKey.(type) {
	case *rsa.PublicKey:
		if s.algorithm == oidPSS {
			return rsa.VerifyPSS(key, s.hash, digest, s.signature, nil) == nil
		}
		return rsa.VerifyPKCS1v15(key, s.hash, digest, s.signature) == nil
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(key, digest, s.signature)
	}
	return false
}

func (s signerInfo) checkTime(c *x509.Certificate) error {
	var at time.Time
	_, err := asn1.Unmarshal(s.attribute(oidSigningTime).encoding(), &at)
	outside := at.Before(c.NotBefore) || at.After(c.NotAfter)
	if err != nil || !outside {
		return nil
	}
	err = fmt.Errorf("certificate %q was not valid at the signing time, %s", c.Subject, at.UTC().Format(time.RFC3339))
	if at.After(c.NotAfter) {
		return ExpiredError{err}
	}
	return err
}
