package secrets

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

const (
	// identityFile is in the data directory. With a passphrase it is an age file, which the age
	// tool can also decrypt.
	identityFile = "identity"
	// sealedPrefix is the start of every age file.
	sealedPrefix = "age-encryption.org/"
	// passphraseWork is the scrypt work factor. One guess costs about 0.1 seconds and 32 MiB.
	passphraseWork = 15
)

// Identity is a node's own key pair. It is safe for concurrent use.
type Identity struct{ x *age.X25519Identity }

// ErrSealed is returned if the given passphrase cannot decrypt the node's identity.
var ErrSealed = errors.New("the node's identity is encrypted with a different passphrase")

// OpenIdentity loads the identity from a data directory, or creates one. If a passphrase is
// given, the file is encrypted, even if it was stored unencrypted before.
func OpenIdentity(dataDir, passphrase string) (*Identity, error) {
	path := filepath.Join(dataDir, identityFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		x, err := age.GenerateX25519Identity() //nolint:staticcheck // stored keys are X25519, and nodes of 0.8.0 can use no others
		if err != nil {
			return nil, fmt.Errorf("generate the node's identity: %w", err)
		}
		return &Identity{x}, write(path, x, passphrase)
	}
	if err != nil {
		return nil, fmt.Errorf("read the node's identity: %w", err)
	}
	sealed := bytes.HasPrefix(data, []byte(sealedPrefix))
	if sealed {
		if data, err = unseal(data, passphrase); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	x, err := age.ParseX25519Identity(strings.TrimSpace(string(data)))
	if err != nil { // do not wrap err, which quotes part of the file
		return nil, fmt.Errorf("%s is damaged; delete the file, and the node creates a new identity and gets the cluster's key from another member", path)
	}
	if sealed || passphrase == "" {
		return &Identity{x}, nil
	}
	return &Identity{x}, write(path, x, passphrase)
}

func unseal(data []byte, passphrase string) ([]byte, error) {
	if passphrase == "" {
		return nil, ErrSealed
	}
	with, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return nil, fmt.Errorf("passphrase: %w", err)
	}
	with.SetMaxWorkFactor(passphraseWork)
	text, err := decrypt(with, data)
	var wrong *age.NoIdentityMatchError
	if errors.As(err, &wrong) {
		return nil, ErrSealed
	}
	return text, err
}

func write(path string, x *age.X25519Identity, passphrase string) error {
	data := []byte(x.String() + "\n")
	if passphrase != "" {
		to, err := age.NewScryptRecipient(passphrase)
		if err != nil {
			return fmt.Errorf("passphrase: %w", err)
		}
		to.SetWorkFactor(passphraseWork)
		var out bytes.Buffer
		w, err := age.Encrypt(&out, to)
		if err == nil {
			_, err = w.Write(data)
		}
		if err == nil {
			err = w.Close()
		}
		if err != nil {
			return fmt.Errorf("encrypt the node's identity: %w", err)
		}
		data = out.Bytes()
	}
	if err := durable.Replace(path, data); err != nil {
		return fmt.Errorf("write the node's identity: %w", err)
	}
	return nil
}

// Recipient returns the public key, for [Key.ShareWith].
func (i *Identity) Recipient() string { return i.x.Recipient().String() }

// Open decrypts a secret that was sealed for this identity under the name.
func (i *Identity) Open(name string, sealed []byte) (string, error) {
	return (&Key{i.x}).Open(name, sealed)
}

// OpenKey decrypts this node's share of the cluster's key.
func (i *Identity) OpenKey(share []byte) (*Key, error) {
	text, err := decrypt(i.x, share)
	if err != nil {
		return nil, fmt.Errorf("this node's share of the cluster's key: %w", err)
	}
	x, err := age.ParseX25519Identity(string(text))
	if err != nil {
		return nil, errors.New("this node's share of the cluster's key is not a valid key")
	}
	return &Key{x}, nil
}
