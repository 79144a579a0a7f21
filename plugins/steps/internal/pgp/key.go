package pgp

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
	openpgp "github.com/ProtonMail/go-crypto/openpgp/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

// key is a configured primary key with its subkeys.
type key struct {
	entity              *openpgp.Entity
	source              source
	fingerprint, userID string
	// encrypts is true if the step uses the key for encryption, and false for signatures.
	encrypts bool
}

func newKey(e *openpgp.Entity, src source, s settings) *key {
	src.data = nil
	k := &key{entity: e, source: src, fingerprint: fingerprintOf(e), encrypts: src.private == s.reads()}
	if _, id := e.PrimaryIdentity(time.Time{}, s.config()); id != nil {
		k.userID = id.Name
	}
	return k
}

func fingerprintOf(e *openpgp.Entity) string { return fmt.Sprintf("%X", e.PrimaryKey.Fingerprint) }

func (k *key) String() string { return fmt.Sprintf("key %s %.100q", k.fingerprint, k.userID) }

// selectAt returns the primary key or subkey to use at a time. The zero time ignores expiry.
func (k *key) selectAt(t time.Time, c *packet.Config) (openpgp.Key, bool) {
	if k.encrypts {
		return k.entity.EncryptionKey(t, c)
	}
	return k.entity.SigningKey(t, c)
}

func (k *key) validAt(t time.Time, c *packet.Config) bool {
	_, ok := k.selectAt(t, c)
	return ok
}

func (k *key) hasRevocation() bool {
	return len(k.entity.Revocations) > 0 ||
		slices.ContainsFunc(k.entity.Subkeys, func(s openpgp.Subkey) bool { return len(s.Revocations) > 0 })
}

// invalidity explains why a key is not valid at a time.
func (k *key) invalidity(t time.Time, c *packet.Config) string {
	selected, ok := k.selectAt(time.Time{}, c)
	if !ok || k.entity.Revoked(t) {
		return "is revoked"
	}
	if end := expiry(selected); !end.IsZero() && end.Before(t) {
		return "expired on " + formatTime(end)
	}
	if start := selected.PublicKey.CreationTime; start.After(t) {
		return "is not valid until " + formatTime(start)
	}
	return "is expired or revoked"
}

// expiry returns when a key or its primary key expires, or the zero time if neither does.
func expiry(k openpgp.Key) (end time.Time) {
	limit := func(created time.Time, self *packet.Signature) {
		if self.KeyLifetimeSecs == nil || *self.KeyLifetimeSecs == 0 {
			return
		}
		if t := created.Add(time.Duration(*self.KeyLifetimeSecs) * time.Second); end.IsZero() || t.Before(end) {
			end = t
		}
	}
	limit(k.Entity.PrimaryKey.CreationTime, k.PrimarySelfSignature)
	limit(k.PublicKey.CreationTime, k.SelfSignature)
	return end
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// sameOwner reports whether two keys belong to the same party, so that one can replace the other.
func (k *key) sameOwner(other *key) bool {
	if k.source.private {
		return true
	}
	for _, a := range k.entity.Identities {
		for _, b := range other.entity.Identities {
			if a.Name == b.Name || a.UserId.Email != "" && strings.EqualFold(a.UserId.Email, b.UserId.Email) {
				return true
			}
		}
	}
	return false
}

// replacedAt reports whether one of keys has the same owner as k and is valid at a time.
func (k *key) replacedAt(t time.Time, keys []*key, c *packet.Config) bool {
	return slices.ContainsFunc(keys, func(other *key) bool { return other != k && k.sameOwner(other) && other.validAt(t, c) })
}

// unlock decrypts the private key and its subkeys.
func (k *key) unlock(passphrases []sdk.Secret) error {
	private := []*packet.PrivateKey{k.entity.PrivateKey}
	for _, sub := range k.entity.Subkeys {
		private = append(private, sub.PrivateKey)
	}
	for _, p := range private {
		if p == nil || p.Dummy() || !p.Encrypted {
			continue
		}
		if len(passphrases) == 0 {
			return k.source.problem("has %s, which is protected; add its passphrase to passphrases", k)
		}
		if !slices.ContainsFunc(passphrases, func(s sdk.Secret) bool { return p.Decrypt([]byte(s.Reveal())) == nil }) {
			return k.source.problem("has %s, which none of the passphrases unlocks; check passphrases", k)
		}
	}
	return nil
}
