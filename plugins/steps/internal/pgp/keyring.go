package pgp

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	openpgp "github.com/ProtonMail/go-crypto/openpgp/v2"
)

// readKeys parses keys and checks that they suit the action. Expired and revoked keys pass, because
// they must not keep the others from working.
func (s settings) readKeys(sources []source) ([]*key, error) {
	var keys []*key
	for _, src := range sources {
		entities, err := parseEntities(src.data)
		if err != nil {
			return nil, src.problem("%v", err)
		}
		for _, e := range entities {
			prepare(e, s.config())
			k := newKey(e, src, s)
			if slices.ContainsFunc(keys, func(other *key) bool { return other.fingerprint == k.fingerprint }) {
				return nil, src.problem("repeats %s; keep only the newest copy", k)
			}
			if err := s.checkKey(k); err != nil {
				return nil, src.problem("%v", err)
			}
			keys = append(keys, k)
		}
	}
	return keys, nil
}

func (s settings) checkKey(k *key) error {
	switch private := k.entity.PrivateKey != nil; {
	case k.source.private && !private:
		return errors.New("is a public key; export the private key with gpg --armor --export-secret-keys")
	case !k.source.private && private:
		return errors.New("is a private key; export the public key with gpg --armor --export")
	}
	if selected, ok := k.selectAt(time.Time{}, s.config()); ok {
		if k.source.private && (selected.PrivateKey == nil || selected.PrivateKey.Dummy()) {
			return fmt.Errorf("has only a stub for %s; export the key from a keyring that has its secret part, not a smart card", k)
		}
		return nil
	}
	worksWith := func(options []string) bool {
		s.AllowLegacy = options
		_, ok := k.selectAt(time.Time{}, s.config())
		return ok
	}
	switch {
	case worksWith(legacyOptions):
		var needed []string
		for i, option := range legacyOptions {
			if !worksWith(slices.Delete(slices.Clone(legacyOptions), i, i+1)) {
				needed = append(needed, option)
			}
		}
		return fmt.Errorf("has %s, which is a legacy key; replace it, or add %s to allow_legacy", k, strings.Join(needed, " and "))
	case k.hasRevocation():
		return nil
	case k.encrypts:
		return fmt.Errorf("has %s, which cannot be used for encryption; use a key with an encryption subkey", k)
	}
	return fmt.Errorf("has %s, which cannot be used for signatures; use a signing key", k)
}

// parseEntities parses binary keys, or any number of armored blocks. Its errors never quote data.
func parseEntities(data []byte) (all []*openpgp.Entity, _ error) {
	data = bytes.TrimPrefix(data, []byte(utf8BOM))
	switch {
	case isUTF16(data):
		return nil, errors.New("is UTF-16 text; export the key again with gpg --output instead of a PowerShell redirection")
	case len(data) > 0 && data[0]&0x80 != 0:
		return parseBinaryEntities(bytes.NewReader(data))
	}
	blocks := bytes.Count(data, []byte(armorStart))
	if blocks == 0 {
		return nil, errors.New("is not a PGP key; expected the output of gpg --armor --export or --export-secret-keys")
	}
	r := bufio.NewReader(bytes.NewReader(data))
	for range blocks {
		block, err := armor.Decode(r)
		if err != nil {
			return nil, errors.New("has damaged armor; check that its line breaks, including the empty line, are intact")
		}
		entities, err := parseBinaryEntities(block.Body)
		if err != nil {
			return nil, err
		}
		all = append(all, entities...)
	}
	return all, nil
}

// parseBinaryEntities is like openpgp.ReadKeyRing, but does not skip keys that it cannot read.
func parseBinaryEntities(r io.Reader) (all []*openpgp.Entity, _ error) {
	packets := packet.NewReader(r)
	for {
		e, err := openpgp.ReadEntity(packets)
		switch {
		case errors.Is(err, io.EOF) && len(all) > 0:
			return all, nil
		case errors.As(err, new(pgperrors.UnsupportedError)):
			return nil, errors.New("has a key with an unsupported version or algorithm; use an RSA or elliptic curve key")
		case err != nil:
			return nil, errors.New("is damaged, incomplete or not a supported PGP key; export the key again")
		}
		all = append(all, e)
	}
}

// prepare adjusts a parsed key. It also checks every self-signature now: the library otherwise
// caches the result on first use, which is a data race between messages.
func prepare(e *openpgp.Entity, c *packet.Config) {
	var anyTime time.Time
	eachSignature(e.Revocations, func(one signatures) { (&openpgp.Entity{PrimaryKey: e.PrimaryKey, Revocations: one}).Revoked(anyTime) })
	eachSignature(e.DirectSignatures, func(one signatures) {
		_, _ = (&openpgp.Entity{PrimaryKey: e.PrimaryKey, DirectSignatures: one}).LatestValidDirectSignature(anyTime, c)
	})
	for _, id := range e.Identities {
		probe := *id
		eachSignature(id.Revocations, func(one signatures) { probe.Revocations = one; probe.Revoked(nil, anyTime, c) })
		eachSignature(id.SelfCertifications, func(one signatures) {
			probe.SelfCertifications = one
			_, _ = probe.LatestValidSelfCertification(anyTime, c)
		})
		backdate(id.SelfCertifications, id.Revocations, e.PrimaryKey)
	}
	for _, sub := range e.Subkeys {
		probe := sub
		eachSignature(sub.Revocations, func(one signatures) { probe.Revocations = one; probe.Revoked(nil, anyTime) })
		eachSignature(sub.Bindings, func(one signatures) {
			probe.Bindings = one
			_, _ = probe.LatestValidBindingSignature(anyTime, c)
		})
		backdate(sub.Bindings, sub.Revocations, sub.PublicKey)
	}
}

type signatures = []*packet.VerifiableSignature

func eachSignature(all signatures, check func(one signatures)) {
	for i, sig := range all {
		check(all[i : i+1])
		// The library uses AEAD whenever the keys advertise it, but many partners cannot read it.
		sig.Packet.SEIPDv2 = false
	}
}

// backdate applies a key's only self-signature from the key's creation. GnuPG replaces the
// self-signature when a key is extended, and the library would then reject all earlier messages.
func backdate(self, revocations signatures, key *packet.PublicKey) {
	if len(self) != 1 || len(revocations) > 0 {
		return
	}
	for _, sig := range []*packet.Signature{self[0].Packet, self[0].Packet.EmbeddedSignature} {
		if sig != nil && (sig.SigLifetimeSecs == nil || *sig.SigLifetimeSecs == 0) {
			sig.CreationTime = key.CreationTime
		}
	}
}
