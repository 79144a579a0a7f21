package pgp

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/ProtonMail/go-crypto/openpgp/s2k"
	openpgp "github.com/ProtonMail/go-crypto/openpgp/v2"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func protectedKey(passphrase string) testKey {
	k := newTestKey("acme", 0)
	must(0, k.EncryptPrivateKeys([]byte(passphrase), &packet.Config{S2KConfig: &s2k.Config{S2KMode: s2k.IteratedSaltedS2K, S2KCount: 65536}}))
	return k
}

func TestInvalidSettings(t *testing.T) {
	private, locked, signOnly := acme.private(), protectedKey("correct horse"), newTestKey("bank", 0)
	signOnly.Subkeys = nil
	decryptWith := func(key string) with { return with{"action": decrypt, "private_keys": []string{key}} }
	for _, c := range []struct {
		settings with
		files    map[string][]byte
		want     string
	}{
		{with{"action": decrypt}, nil, "private_keys: is required"},
		{with{"action": verify}, nil, "public_keys: is required"},
		{settingsFor(sign, keys(acme), keys(bank)), nil, "to sign and encrypt, use encrypt"},
		{settingsFor(verify, keys(acme), keys(bank)), nil, "use decrypt"},
		{settingsFor(encrypt, nil, keys(bank), "passphrases", []string{"correct horse"}), nil, "no private_keys"},
		{settingsFor(verify, nil, keys(bank), "allow_legacy", []string{"md5"}), nil, "unknown value"},
		{settingsFor(verify, nil, keys(bank, bank)), nil, "entry 2 repeats key"},
		{settingsFor(encrypt, nil, keys(signOnly)), nil, "cannot be used for encryption"},
		{settingsFor(encrypt, nil, keys(newTestKey("bank", 0, rsaBits(1024)))), nil, "add rsa-1024 to allow_legacy"},
		{settingsFor(decrypt, keys(locked), nil), nil, "add its passphrase"},
		{settingsFor(decrypt, keys(locked), nil, "passphrases", []string{"wrong horse"}), nil, "none of the passphrases"},
		{decryptWith(acme.public()), nil, "is a public key"},
		{decryptWith("correct horse"), nil, "is not a PGP key"},
		{decryptWith(strings.ReplaceAll(private, "\n", " ")), nil, "line breaks"},
		{decryptWith(strings.Replace(private, "\n\n", "\n", 1)), nil, "line breaks"},
		{decryptWith(private[:200]), nil, "damaged"},
		{with{"action": verify, "public_keys": []string{private}}, nil, "is a private key"},
		{with{"action": verify, "public_key_files": []string{"k.asc"}}, nil, "not in the step's files"},
		{with{"action": verify, "public_key_files": []string{"k.asc"}}, map[string][]byte{"k.asc": []byte("\xff\xfe-\x00")}, "k.asc is UTF-16"},
		{with{"action": verify, "public_key_files": []string{"k"}}, map[string][]byte{"k": slices.Concat(bank.binary(), stranger.binary()[:60])}, "damaged"},
		{decryptWith(private), map[string][]byte{"k.asc": bank.binary()}, "does not list k.asc"},
	} {
		_, err := steptest.Open(t, Step(), steptest.Config{With: c.settings, Files: c.files})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
			continue
		}
		for _, secret := range append(strings.Fields(private), "horse") {
			if (len(secret) > 20 || secret == "horse") && strings.Contains(err.Error(), secret) {
				t.Errorf("%q reveals a secret", err)
			}
		}
	}
}

func TestValidationAcceptsReferences(t *testing.T) {
	s, err := sdk.DecodeProperties[settings](must(json.Marshal(with{
		"action": decrypt, "private_keys": []string{"${secret:a}", protectedKey("x").private()}, "passphrases": []string{"${env:B}"}, "public_keys": []string{"${file:/c}"},
	})))
	if err == nil {
		err = s.ValidateFiles(nil)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestKeyFormats(t *testing.T) {
	locked := protectedKey("two ${words}")
	content := message{to: keys(locked), by: keys(bank)}.bytes()
	settings := settingsFor(decrypt, keys(locked), nil, "passphrases", []string{"other", "two ${words}"}, "public_key_files", []string{"k"})
	for name, file := range map[string]string{
		"binary":        string(slices.Concat(stranger.binary(), bank.binary())),
		"one block":     armored(openpgp.PublicKeyType, slices.Concat(stranger.binary(), bank.binary())),
		"two blocks":    stranger.public() + bank.public(),
		"from an email": utf8BOM + strings.ReplaceAll("Our key:\n\n"+bank.public()+"Regards", "\n", "\r\n"),
	} {
		s, err := steptest.Open(t, Step(), steptest.Config{With: settings, Files: map[string][]byte{"k": []byte(file)}})
		if err == nil {
			_, err = s.Run(t.Context(), steptest.Input{Content: content})
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestKeyWithoutUsageFlags(t *testing.T) {
	k := newTestKey("bank", 0)
	k.Subkeys[0].Bindings[0].Packet.FlagsValid = false
	must(0, k.Subkeys[0].ReSign(nil))
	if _, err := steptest.Open(t, Step(), steptest.Config{With: settingsFor(encrypt, nil, keys(k))}); err == nil || !strings.Contains(err.Error(), "add key-flags to") {
		t.Errorf("got %v, want a hint at key-flags", err)
	}
	legacy := []any{"allow_legacy", []string{legacyKeyFlags}}
	wantResult(t, settingsFor(decrypt, keys(k), nil, legacy...), mustProcess(t, settingsFor(encrypt, nil, keys(k), legacy...), payments).Content, "")
}
