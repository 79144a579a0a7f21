package secrets

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
)

// MaxValue is the maximum size of a secret, in bytes. It is enough for private keys and
// certificates.
const MaxValue = 64 << 10

// maxSealed is enough for a secret of MaxValue bytes, its name and the age header.
const maxSealed = MaxValue + 8<<10

// Key is the key of a cluster. It is safe for concurrent use.
type Key struct{ identity *age.X25519Identity }

// NewKey generates a random key.
func NewKey() (*Key, error) {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // stored keys are X25519, and nodes of 0.8.0 can use no others
	if err != nil {
		return nil, fmt.Errorf("generate the cluster's key: %w", err)
	}
	return &Key{identity}, nil
}

// Recipient returns the public key, for [Seal]. It also identifies the key.
func (k *Key) Recipient() string { return k.identity.Recipient().String() }

// Encode returns the private key, for a backup that is encrypted as a whole.
func (k *Key) Encode() string { return k.identity.String() }

// ParseKey is the inverse of Encode.
func ParseKey(text string) (*Key, error) {
	identity, err := age.ParseX25519Identity(text)
	if err != nil { // do not wrap err, which quotes part of the key
		return nil, errors.New("the cluster's key is damaged")
	}
	return &Key{identity}, nil
}

// ShareWith encrypts the key for a node's identity.
func (k *Key) ShareWith(recipient string) ([]byte, error) {
	return encrypt(recipient, []byte(k.identity.String()))
}

// Open decrypts a secret that was sealed under the name.
func (k *Key) Open(name string, sealed []byte) (string, error) {
	text, err := decrypt(k.identity, sealed)
	if err != nil {
		return "", fmt.Errorf("secret %s: %w", name, err)
	}
	was, value, ok := strings.Cut(string(text), "\x00")
	if !ok || was != name {
		return "", fmt.Errorf("secret %s: it was encrypted under another name", name)
	}
	return value, nil
}

// Seal encrypts a secret for the cluster's key. The name is encrypted with the value, so that
// one secret cannot be passed off as another.
func Seal(recipient, name, value string) ([]byte, error) {
	switch {
	case value == "":
		return nil, errors.New("the value is empty")
	case len(value) > MaxValue:
		return nil, fmt.Errorf("the value is %d bytes long; the limit is %d", len(value), MaxValue)
	}
	return encrypt(recipient, []byte(name+"\x00"+value))
}

func encrypt(recipient string, text []byte) ([]byte, error) {
	to, err := age.ParseX25519Recipient(recipient) //nolint:staticcheck // stored keys are X25519, and nodes of 0.8.0 can use no others
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	var out bytes.Buffer
	w, err := age.Encrypt(&out, to)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	if _, err := w.Write(text); err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	return out.Bytes(), nil
}

// decrypt returns the plaintext. Its errors never contain any of it.
func decrypt(with age.Identity, sealed []byte) ([]byte, error) {
	if len(sealed) > maxSealed {
		return nil, fmt.Errorf("decrypt: %d bytes is too large for a secret", len(sealed))
	}
	r, err := age.Decrypt(bytes.NewReader(sealed), with)
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	text, err := io.ReadAll(io.LimitReader(r, maxSealed))
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	return text, nil
}
