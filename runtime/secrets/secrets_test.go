package secrets

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func newKey(t *testing.T) *Key {
	t.Helper()
	k, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func identity(t *testing.T, dir, passphrase string) *Identity {
	t.Helper()
	i, err := OpenIdentity(dir, passphrase)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// A share decrypts every secret, but only with the identity of its own node.
func TestShareWorksOnlyForItsNode(t *testing.T) {
	k, node, other := newKey(t), identity(t, t.TempDir(), ""), identity(t, t.TempDir(), "")
	sealed, err := Seal(k.Recipient(), "ftp", "s3cret\nof two lines")
	if err != nil {
		t.Fatal(err)
	}
	share, err := k.ShareWith(node.Recipient())
	if err != nil {
		t.Fatal(err)
	}
	opened, err := node.OpenKey(share)
	if err != nil {
		t.Fatal(err)
	}
	if value, err := opened.Open("ftp", sealed); err != nil || value != "s3cret\nof two lines" {
		t.Errorf("got %q, %v", value, err)
	}
	if _, err := other.OpenKey(share); err == nil {
		t.Error("another node opens the share")
	}
	if _, err := newKey(t).Open("ftp", sealed); err == nil {
		t.Error("another key opens the secret")
	}
	if bytes.Contains(sealed, []byte("s3cret")) {
		t.Error("the secret is stored in plain text")
	}
}

func TestSecretIsBoundToItsName(t *testing.T) {
	k := newKey(t)
	sealed, err := Seal(k.Recipient(), "test-server", "x")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := k.Open("bank", sealed); err == nil {
		t.Error("the secret test-server opens as bank")
	}
	sealed[len(sealed)-1] ^= 1
	if _, err := k.Open("test-server", sealed); err == nil {
		t.Error("a tampered secret decrypts")
	}
}

func TestValueSizeLimit(t *testing.T) {
	k := newKey(t)
	for _, value := range []string{"", strings.Repeat("x", MaxValue+1)} {
		if _, err := Seal(k.Recipient(), "a", value); err == nil {
			t.Errorf("%d bytes were accepted", len(value))
		}
	}
	longest := strings.Repeat("x", MaxValue)
	sealed, err := Seal(k.Recipient(), strings.Repeat("n", 100), longest)
	if err != nil {
		t.Fatal(err)
	}
	if value, err := k.Open(strings.Repeat("n", 100), sealed); err != nil || value != longest {
		t.Errorf("%d bytes were returned, %v", len(value), err)
	}
}

func TestIdentityPersistsAndUsesPassphrase(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, identityFile)
	made := identity(t, dir, "").Recipient()
	if again := identity(t, dir, "").Recipient(); again != made {
		t.Fatal("the identity changes with a restart")
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v; want 0600", info.Mode(), err)
	}
	if sealed := identity(t, dir, "correct horse").Recipient(); sealed != made {
		t.Fatal("the identity changes with a passphrase")
	}
	if data, err := os.ReadFile(path); err != nil || bytes.Contains(data, []byte("AGE-SECRET-KEY")) {
		t.Errorf("the identity file is unencrypted or missing: %v", err)
	}
	if again := identity(t, dir, "correct horse").Recipient(); again != made {
		t.Fatal("the identity changed after reopening")
	}
	for _, wrong := range []string{"", "battery staple"} {
		if _, err := OpenIdentity(dir, wrong); !errors.Is(err, ErrSealed) {
			t.Errorf("with passphrase %q: %v", wrong, err)
		}
	}
}

func TestDamagedIdentityIsNotLeakedInError(t *testing.T) {
	dir := t.TempDir()
	identity(t, dir, "")
	path := filepath.Join(dir, identityFile)
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data[:40], 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = OpenIdentity(dir, "")
	if err == nil || strings.Contains(err.Error(), string(data[15:30])) {
		t.Errorf("got %v", err)
	}
}
