// Package cms reads and writes the Cryptographic Message Syntax (RFC 5652) of S/MIME and AS2:
// signed, encrypted and compressed data.
//
// Content is streamed, except with AES-GCM. Input may be BER, and output has definite lengths. Every
// primitive comes from Go's crypto packages. The caller decides which certificates to trust: those
// inside a message are never used to verify it.
package cms

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"io"
	"math/big"
)

// ErrMalformed is returned for data that is not CMS, or that exceeds the limits of the parser.
var ErrMalformed = errors.New("the S/MIME data is truncated, malformed or too complex")

// Kind is the type of a [Message].
type Kind string

// The supported kinds.
const (
	Signed     Kind = "signed"
	Encrypted  Kind = "encrypted"
	Compressed Kind = "compressed"
)

var kinds = map[string]Kind{oidSigned: Signed, oidEnveloped: Encrypted, oidAuthEnveloped: Encrypted, oidCompressed: Compressed}

// Identity is a certificate with its private key.
type Identity struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
}

// Message is parsed CMS data. Its content stays in the reader that it was parsed from.
type Message struct {
	Kind Kind
	// Size is the number of bytes that were parsed. The input may continue after them.
	Size int64
	body element
}

// Parse reads the structure of a message.
func Parse(data *io.SectionReader) (*Message, error) {
	root, err := parseBER(data)
	if err != nil {
		return nil, err
	}
	contentType := root.child(0).oid()
	m := &Message{Kind: kinds[contentType], Size: root.end, body: root.find(tagField0).child(0)}
	if contentType == "" || m.body.tag != tagSequence {
		return nil, ErrMalformed
	}
	if m.Kind == "" {
		return nil, unsupported("content type", contentType)
	}
	return m, nil
}

// ParseBytes is [Parse] for data in memory.
func ParseBytes(data []byte) (*Message, error) {
	return Parse(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
}

// UnknownCertificateError means that a message was signed with, or encrypted for, a certificate that
// the caller did not pass.
type UnknownCertificateError struct {
	// Name describes that certificate, as the message claims.
	Name string
}

func (e *UnknownCertificateError) Error() string { return "unknown certificate (" + e.Name + ")" }

// certificateID names a signer or a recipient, by issuer and serial number or by key identifier.
type certificateID struct{ element }

func (id certificateID) serial() *big.Int {
	// encoding/asn1 would refuse the leading zeros that some programs write.
	digits := id.child(1).bytes()
	n := new(big.Int).SetBytes(digits)
	if len(digits) > 0 && digits[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(digits))))
	}
	return n
}

func (id certificateID) matches(c *x509.Certificate) bool {
	if id.tag != tagSequence {
		return len(c.SubjectKeyId) > 0 && bytes.Equal(id.bytes(), c.SubjectKeyId)
	}
	return id.serial().Cmp(c.SerialNumber) == 0 && bytes.Equal(id.child(0).encoding(), c.RawIssuer)
}

func (id certificateID) unknown() error {
	if id.tag != tagSequence {
		return &UnknownCertificateError{fmt.Sprintf("key identifier %.32X", id.bytes())}
	}
	var issuer pkix.RDNSequence
	if name := id.child(0).encoding(); len(name) <= maxNameBytes {
		_, _ = asn1.Unmarshal(name, &issuer) // the serial number is enough to find it
	}
	return &UnknownCertificateError{fmt.Sprintf("serial number %.32X, issuer %.100q", id.serial().Bytes(), issuer)}
}

func encodeCertificateID(c *x509.Certificate) []byte {
	return encode(tagSequence, c.RawIssuer, marshal(c.SerialNumber))
}
