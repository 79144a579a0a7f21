package membership

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// SetKeys replaces the gossip keys. The first key encrypts, and all of them can decrypt. It
// fails if gossip was started without encryption.
func (m *Membership) SetKeys(keys [][]byte) error {
	if m.keyring == nil || len(keys) == 0 {
		return errors.New("enabling or disabling gossip encryption requires restarting all nodes")
	}
	for _, key := range keys {
		if err := m.keyring.AddKey(key); err != nil {
			return fmt.Errorf("gossip key: %w", err)
		}
	}
	if err := m.keyring.UseKey(keys[0]); err != nil {
		return fmt.Errorf("gossip key: %w", err)
	}
	for _, known := range m.keyring.GetKeys() {
		if slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, known) }) {
			continue
		}
		if err := m.keyring.RemoveKey(known); err != nil {
			return fmt.Errorf("gossip key: %w", err)
		}
	}
	return nil
}

// Keys returns the gossip keys, primary key first, or nil if gossip is not encrypted.
func (m *Membership) Keys() [][]byte {
	if m.keyring == nil {
		return nil
	}
	return m.keyring.GetKeys()
}
