// Package oncekey defines the item keys of broker messages that have no ID.
//
// Such a key names one delivery by the broker, so a redelivery gets a new one. The key ends with a
// fingerprint of the content, which tells the runtime which earlier items a redelivery may repeat.
// The format is part of the adapter protocol, and ledgers store it.
package oncekey

import (
	"strings"

	"github.com/google/uuid"
)

const (
	prefix    = "once:"
	separator = "#"
)

// New returns a unique key for a message whose content has the given fingerprint.
func New(fingerprint string) string {
	return prefix + uuid.Must(uuid.NewV7()).String() + separator + fingerprint
}

// Parse returns a key's fingerprint, and false for any other kind of key. The fingerprint is empty
// in keys from adapters before version 0.5.0.
func Parse(key string) (fingerprint string, ok bool) {
	rest, ok := strings.CutPrefix(key, prefix)
	if !ok {
		return "", false
	}
	id, fingerprint, _ := strings.Cut(rest, separator)
	if uuid.Validate(id) != nil {
		return "", false
	}
	return fingerprint, true
}

// Is reports whether a key names one delivery of a message without an ID.
func Is(key string) bool {
	_, ok := Parse(key)
	return ok
}
