package cms

import (
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"    //nolint:gosec // partners still use it
	_ "crypto/sha1" //nolint:gosec // partners still use it
	_ "crypto/sha256"
	_ "crypto/sha512"
	"fmt"
	"io"
)

const (
	oidData          = "1.2.840.113549.1.7.1"
	oidSigned        = "1.2.840.113549.1.7.2"
	oidEnveloped     = "1.2.840.113549.1.7.3"
	oidCompressed    = "1.2.840.113549.1.9.16.1.9"
	oidAuthEnveloped = "1.2.840.113549.1.9.16.1.23"

	oidContentType   = "1.2.840.113549.1.9.3"
	oidMessageDigest = "1.2.840.113549.1.9.4"
	oidSigningTime   = "1.2.840.113549.1.9.5"

	oidRSA  = "1.2.840.113549.1.1.1"
	oidOAEP = "1.2.840.113549.1.1.7"
	oidPSS  = "1.2.840.113549.1.1.10"
	oidZlib = "1.2.840.113549.1.9.16.3.8"
)

// hashOIDs has the identifier of each hash, and those of the signatures that use it.
var hashOIDs = map[crypto.Hash]struct{ alone, rsa, ecdsa string }{
	crypto.SHA1:   {"1.3.14.3.2.26", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1"},
	crypto.SHA224: {"2.16.840.1.101.3.4.2.4", "1.2.840.113549.1.1.14", "1.2.840.10045.4.3.1"},
	crypto.SHA256: {"2.16.840.1.101.3.4.2.1", "1.2.840.113549.1.1.11", "1.2.840.10045.4.3.2"},
	crypto.SHA384: {"2.16.840.1.101.3.4.2.2", "1.2.840.113549.1.1.12", "1.2.840.10045.4.3.3"},
	crypto.SHA512: {"2.16.840.1.101.3.4.2.3", "1.2.840.113549.1.1.13", "1.2.840.10045.4.3.4"},
}

// hashOf reads a digest algorithm. Some programs write the signature's algorithm in its place.
func hashOf(algorithm element) (crypto.Hash, error) {
	oid := algorithm.child(0).oid()
	for hash, known := range hashOIDs {
		if oid == known.alone || oid == known.rsa || oid == known.ecdsa {
			return hash, nil
		}
	}
	return 0, unsupported("digest algorithm", oid)
}

// Digest returns the hash of content.
func Digest(hash crypto.Hash, content io.Reader) ([]byte, error) {
	h := hash.New()
	_, err := io.Copy(h, content)
	return h.Sum(nil), err
}

func digestOf(hash crypto.Hash, data []byte) []byte {
	h := hash.New()
	h.Write(data)
	return h.Sum(nil)
}

// Cipher is an algorithm that encrypts content.
type Cipher string

// The ciphers for [Cipher.Encrypt].
const (
	AES128CBC Cipher = "2.16.840.1.101.3.4.1.2"
	AES192CBC Cipher = "2.16.840.1.101.3.4.1.22"
	AES256CBC Cipher = "2.16.840.1.101.3.4.1.42"
	TripleDES Cipher = "1.2.840.113549.3.7"
)

// These ciphers are only read.
const (
	aes128GCM Cipher = "2.16.840.1.101.3.4.1.6"
	aes192GCM Cipher = "2.16.840.1.101.3.4.1.26"
	aes256GCM Cipher = "2.16.840.1.101.3.4.1.46"
	singleDES Cipher = "1.3.14.3.2.7"
)

var ciphers = map[Cipher]struct {
	keyBytes int
	newBlock func(key []byte) (cipher.Block, error)
	gcm      bool
}{
	AES128CBC: {16, aes.NewCipher, false},
	AES192CBC: {24, aes.NewCipher, false},
	AES256CBC: {32, aes.NewCipher, false},
	aes128GCM: {16, aes.NewCipher, true},
	aes192GCM: {24, aes.NewCipher, true},
	aes256GCM: {32, aes.NewCipher, true},
	TripleDES: {24, des.NewTripleDESCipher, false},
	singleDES: {8, des.NewCipher, false},
}

func unsupported(what, oid string) error {
	if oid == "" {
		return ErrMalformed
	}
	return fmt.Errorf("the %s %s is not supported", what, oid)
}
