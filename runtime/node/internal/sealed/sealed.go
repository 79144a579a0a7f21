// Package sealed encrypts the credentials among the properties of stored items. A stored item has the
// masked values, as in the history, and one more property with the real ones. Content is not encrypted.
package sealed

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/kept"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// property holds a key's name, a space, and the encrypted credentials in base64.
const property = "fairlead.sealed"

// Keys provides the keys that all members share.
type Keys interface {
	// CurrentStorageKey returns the name of the key to encrypt with.
	CurrentStorageKey(ctx context.Context) (string, error)
	// StorageKey returns [fs.ErrNotExist] if waiting will not help.
	StorageKey(name string) (string, error)
}

// Sealer encrypts for all of a node's stores. It is safe for concurrent use.
type Sealer struct {
	Keys Keys
	// Hide returns properties with their credentials masked.
	Hide func(map[string]string) map[string]string
	Log  *slog.Logger

	ciphers sync.Map // by key name
}

// Wrap returns a store that encrypts credentials. A nil Sealer returns plain.
func (s *Sealer) Wrap(plain exchange.ContentStore) exchange.ContentStore {
	if s == nil {
		return plain
	}
	return store{plain, s}
}

type store struct {
	exchange.ContentStore
	sealer *Sealer
}

// Put implements [exchange.ContentStore].
func (s store) Put(ctx context.Context, c kept.Copy) error {
	encrypted, err := s.sealer.sealCopy(ctx, c)
	switch {
	case err == nil:
		return s.ContentStore.Put(ctx, encrypted)
	case c.Only:
		s.sealer.Log.Warn("cannot encrypt the credentials of an item's only copy; storing them unencrypted", "message", c.Message, "error", err)
		return s.ContentStore.Put(ctx, c)
	}
	return fmt.Errorf("encrypt the item's credentials: %w", err)
}

// Find implements [exchange.ContentStore].
func (s store) Find(ctx context.Context, record, key string) (string, *adapterpb.Content, error) {
	message, content, err := s.ContentStore.Find(ctx, record, key)
	if err != nil || content == nil {
		return message, content, err
	}
	if err := s.sealer.open(content.GetContext()); err != nil {
		return "", nil, fmt.Errorf("decrypt the item's credentials: %w", err)
	}
	return message, content, nil
}

// Items implements [exchange.ContentStore].
func (s store) Items(record string) []kept.Item {
	items := s.ContentStore.Items(record)
	for i, stored := range items {
		if stored.Item.GetContext()[property] != "" {
			items[i].Item = proto.CloneOf(stored.Item)
			_ = s.sealer.open(items[i].Item.GetContext()) // Find returns the same values, or the error
		}
	}
	return items
}

func (s *Sealer) sealCopy(ctx context.Context, c kept.Copy) (_ kept.Copy, err error) {
	ofItem := s.credentials(c.Item.GetContext())
	properties := map[string]string{}
	if c.Content.GetDigest() == 0 { // otherwise the content's properties replace the item's
		maps.Copy(properties, ofItem)
	}
	maps.Copy(properties, c.Content.GetContext())
	if len(ofItem) == 0 && len(s.credentials(properties)) == 0 {
		return c, nil
	}
	key, err := s.Keys.CurrentStorageKey(ctx)
	if err != nil {
		return c, err
	}
	c.Item = proto.CloneOf(c.Item)
	if c.Item.Context, err = s.seal(key, c.Item.GetContext()); err != nil {
		return c, err
	}
	c.Content = proto.CloneOf(c.Content)
	c.Content.Context, err = s.seal(key, properties)
	return c, err
}

func (s *Sealer) credentials(properties map[string]string) map[string]string {
	masked := s.Hide(properties)
	found := maps.Clone(properties)
	maps.DeleteFunc(found, func(name, value string) bool { return masked[name] == value })
	return found
}

// seal returns the form in which properties are stored.
func (s *Sealer) seal(key string, properties map[string]string) (map[string]string, error) {
	aead, err := s.cipher(key)
	if err != nil {
		return nil, err
	}
	plain, err := proto.Marshal(&adapterpb.Content{Context: s.credentials(properties)})
	if err != nil {
		return nil, err
	}
	stored := map[string]string{}
	maps.Copy(stored, s.Hide(properties))
	stored[property] = key + " " + base64.StdEncoding.EncodeToString(aead.Seal(nil, nil, plain, nil))
	return stored, nil
}

// open reverses seal in place.
func (s *Sealer) open(properties map[string]string) error {
	key, text, isSealed := strings.Cut(properties[property], " ")
	if !isSealed {
		return nil
	}
	delete(properties, property)
	aead, err := s.cipher(key)
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("the cluster no longer has their key; restore a later backup, or save the content with `fairlead message content`")
	} else if err != nil {
		return fmt.Errorf("%w: %w", kept.ErrUnavailable, err)
	}
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return err
	}
	if data, err = aead.Open(nil, nil, data, nil); err != nil {
		return err
	}
	credentials := &adapterpb.Content{}
	if err := proto.Unmarshal(data, credentials); err != nil {
		return err
	}
	maps.Copy(properties, credentials.GetContext())
	return nil
}

func (s *Sealer) cipher(name string) (cipher.AEAD, error) {
	if cached, ok := s.ciphers.Load(name); ok {
		return cached.(cipher.AEAD), nil
	}
	value, err := s.Keys.StorageKey(name)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256([]byte(value))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err == nil {
		s.ciphers.Store(name, aead)
	}
	return aead, err
}
