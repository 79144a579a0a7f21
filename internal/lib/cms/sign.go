package cms

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"io"
	"slices"
	"time"
)

// Sign returns a detached signature of content. The hash must be SHA-1 or one of SHA-2.
func (id Identity) Sign(hash crypto.Hash, content io.Reader) ([]byte, error) {
	digest, err := Digest(hash, content)
	if err != nil {
		return nil, err
	}
	return id.sign(hash, digest, nil)
}

// SignAttached returns a signed message that includes content.
func (id Identity) SignAttached(hash crypto.Hash, content []byte) ([]byte, error) {
	size := int64(len(content))
	field := encodeStart(tagField0, size, encodeStart(tagOctets, size))
	return id.sign(hash, digestOf(hash, content), append(field, content...))
}

func (id Identity) sign(hash crypto.Hash, digest, contentField []byte) ([]byte, error) {
	var algorithm []byte
	switch id.Key.Public().(type) {
	case *rsa.PublicKey:
		algorithm = encodeAlgorithm(hashOIDs[hash].rsa, null)
	case *ecdsa.PublicKey:
		algorithm = encodeAlgorithm(hashOIDs[hash].ecdsa, nil)
	default:
		return nil, errors.New("signing needs an RSA or ECDSA key")
	}
	attributes := encodeSet(
		encodeAttribute(oidContentType, encodeOID(oidData)),
		encodeAttribute(oidSigningTime, marshal(time.Now().UTC())),
		encodeAttribute(oidMessageDigest, encode(tagOctets, digest)),
	)
	signature, err := id.Key.Sign(rand.Reader, digestOf(hash, attributes), hash)
	if err != nil {
		return nil, err
	}
	version := marshal(1)
	hashAlgorithm := encodeAlgorithm(hashOIDs[hash].alone, nil)
	signer := encode(tagSequence, version, encodeCertificateID(id.Certificate), hashAlgorithm,
		retag(tagField0, attributes), algorithm, encode(tagOctets, signature))

	// The content is copied only once, because it may be large.
	trailer := append(encode(tagField0, id.Certificate.Raw), encodeSet(signer)...)
	contentStart := encodeStart(tagSequence, int64(len(contentField)), encodeOID(oidData))
	start := encodeMessage(oidSigned, int64(len(contentField)+len(trailer)), version, encodeSet(hashAlgorithm), contentStart)
	return slices.Concat(start, contentField, trailer), nil
}

func encodeAttribute(oid string, value []byte) []byte {
	return encode(tagSequence, encodeOID(oid), encodeSet(value))
}
