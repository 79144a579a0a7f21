package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"github.com/youmark/pkcs8"
	"golang.org/x/crypto/ssh"
)

func TestPastedPrivateKeys(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, _ := ssh.NewPublicKey(&key.PublicKey)
	block, _ := ssh.MarshalPrivateKey(key, "")
	plain := string(pem.EncodeToMemory(block))
	der, _ := pkcs8.MarshalPrivateKey(key, []byte("open"), nil)
	encrypted := string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: der}))
	damaged := string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: der[:50]}))
	der, _ = x509.MarshalECPrivateKey(key)
	block, _ = x509.EncryptPEMBlock(rand.Reader, "EC PRIVATE KEY", der, []byte("open"), x509.PEMCipherAES128) //nolint:staticcheck // old tools write this format
	for name, c := range map[string]struct{ key, passphrase, problem string }{
		"BOM and CRLF":          {key: "\ufeff" + strings.ReplaceAll(plain, "\n", "\r\n")},
		"UTF-16":                {key: "\ufffd\ufffd" + strings.Join(strings.Split(plain, ""), "\x00")},
		"one line":              {key: strings.ReplaceAll(plain, "\n", " ")},
		"escaped newlines":      {key: strings.ReplaceAll(plain, "\n", `\n`)},
		"needless passphrase":   {key: plain, passphrase: "open"},
		"encrypted PEM":         {key: string(pem.EncodeToMemory(block)), passphrase: "open"},
		"encrypted PKCS#8":      {key: "\ufeff" + encrypted, passphrase: "open"},
		"PKCS#8, no passphrase": {key: encrypted, problem: "set passphrase"},
		"PKCS#8, wrong one":     {key: encrypted, passphrase: "shut", problem: "does not decrypt"},
		"PKCS#8, damaged":       {key: damaged, passphrase: "open", problem: "openssl pkcs8"},
		"public key":            {key: string(ssh.MarshalAuthorizedKey(public)), problem: "is a public key"},
		"path":                  {key: "/etc/fairlead/key", problem: "${file:"},
	} {
		signer, err := decodeLoosely(t, map[string]any{"private_key": c.key, "passphrase": c.passphrase}).signer()
		switch {
		case c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)):
			t.Errorf("%s: got %v, want %q", name, err, c.problem)
		case c.problem == "" && (err != nil || ssh.FingerprintSHA256(signer.PublicKey()) != ssh.FingerprintSHA256(public)):
			t.Errorf("%s: got %v, want the key", name, err)
		}
	}
}

func TestPastedHostKeys(t *testing.T) {
	signer, _ := newSigner(t)
	other, _ := newSigner(t)
	key := signer.PublicKey()
	sum, line := ssh.FingerprintSHA256(key), string(ssh.MarshalAuthorizedKey(key))
	bare, blob := strings.TrimPrefix(sum, "SHA256:"), strings.Fields(line)[1]
	for name, text := range map[string]string{
		"ssh-keygen -l": "3072 SHA256:" + strings.Repeat("A", 43) + " host (RSA)\r\n256 " + sum + " [host]:22 (ED25519)\r\n",
		"ssh":           "ED25519 key fingerprint is " + sum + ".",
		"ssh-keyscan":   "# host:22 SSH-2.0-OpenSSH_9.2\nhost " + line,
		"PuTTY":         "ssh-ed25519 255 " + sum,
		"WinSCP":        "ssh-rsa 2048 " + strings.Repeat("A", 43) + "=;ssh-ed25519 255 " + bare + "=",
		"PuTTYgen":      "---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"host\"\r\n" + blob[:64] + "\r\n" + blob[64:] + "\r\n---- END SSH2 PUBLIC KEY ----",
	} {
		keys, err := parseHostKeys(text)
		accepts := func(key ssh.PublicKey) bool {
			return slices.ContainsFunc(keys, func(h hostKey) bool { return h.is(key) })
		}
		if err != nil || !accepts(key) || accepts(other.PublicKey()) {
			t.Errorf("%s: got %v, %v; want only the server's key to match", name, keys, err)
		}
	}
	for text, want := range map[string]string{
		"ssh-ed25519 255 " + ssh.FingerprintLegacyMD5(key): "is an MD5 fingerprint",
		"@revoked host " + line:                            "known_hosts",
		"# nothing":                                        "is empty",
	} {
		if _, err := parseHostKeys(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzPastedKeys(f *testing.F) {
	f.Add("256 SHA256:" + strings.Repeat("A", 43) + " host (ED25519)")
	f.Add("-----BEGIN RSA PRIVATE KEY----- Proc-Type: 4,ENCRYPTED AAAA -----END RSA PRIVATE KEY-----")
	f.Fuzz(func(t *testing.T, text string) {
		if keys, err := parseHostKeys(text); (err == nil) == (len(keys) == 0) {
			t.Errorf("got %v and %v", keys, err)
		}
		if key := normalizeKey(text); key != nil && !pemBlock.Match(key) {
			t.Errorf("normalized to %q", key)
		}
	})
}
