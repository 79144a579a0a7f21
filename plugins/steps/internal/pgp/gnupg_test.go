package pgp

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// GnuPG 1.4 has no elliptic curves.
var rsaKeys = sync.OnceValues(func() (ours, theirs testKey) {
	return newTestKey("acme", 0, rsaBits(2048)), newTestKey("bank", 0, rsaBits(2048))
})

// gnupg is gpg or gpg1 with a keyring of its own.
type gnupg struct{ program, home string }

func newGnuPG(t testing.TB, program string) gnupg {
	tooltest.Require(t, program)
	// t.TempDir can be too long for the agent's socket.
	g := gnupg{program, must(os.MkdirTemp("", "gpg"))}
	t.Cleanup(func() {
		if program == "gpg" {
			exec.Command("gpgconf", "--homedir", g.home, "--kill", "gpg-agent").Run()
		}
		os.RemoveAll(g.home)
	})
	tooltest.WriteFile(t, g.home, "gpg.conf", []byte("batch\nquiet\ntrust-model always\nno-auto-key-locate\n"))
	tooltest.WriteFile(t, g.home, "gpg-agent.conf", []byte("s2k-count 65536\ndisable-scdaemon\n"))
	return g
}

func (g gnupg) run(t testing.TB, stdin []byte, args string) []byte {
	t.Helper()
	return tooltest.Run(t, g.home, stdin, g.program, append([]string{"--homedir", g.home}, strings.Fields(args)...)...)
}

// wantReadable checks that GnuPG gets payments from a message, and reports each status.
func (g gnupg) wantReadable(t *testing.T, content []byte, status ...string) {
	t.Helper()
	if got := g.run(t, content, "--status-file status --decrypt"); !bytes.Equal(got, payments) {
		t.Errorf("GnuPG got %d bytes, want the original %d", len(got), len(payments))
	}
	for _, want := range status {
		if got := must(os.ReadFile(g.home + "/status")); !bytes.Contains(got, []byte(want)) {
			t.Errorf("GnuPG did not report %s:\n%s", want, got)
		}
	}
}

func TestGnuPG(t *testing.T) {
	for _, program := range []string{"gpg1", "gpg"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			g := newGnuPG(t, program)
			ours, theirs := rsaKeys()
			g.run(t, []byte(ours.public()), "--import")
			g.run(t, []byte(theirs.private()), "--import")
			t.Run("receive", func(t *testing.T) { testFromGnuPG(t, g, ours, theirs) })
			t.Run("line endings", func(t *testing.T) { testLineEndings(t, g, theirs) })
			for _, armor := range []bool{false, true} {
				valid := "VALIDSIG " + ours.fingerprint()
				send := func(action string, own, partners []testKey) []byte {
					return mustProcess(t, settingsFor(action, own, partners, "armor", armor, "compress", armor), payments).Content
				}
				g.wantReadable(t, send(encrypt, keys(ours), keys(theirs)), "GOODMDC", valid, "pay.csv")
				g.wantReadable(t, send(encrypt, nil, keys(theirs)), "GOODMDC")
				g.wantReadable(t, send(sign, keys(ours), nil), valid)
			}
		})
	}
}

func testFromGnuPG(t *testing.T, g gnupg, ours, theirs testKey) {
	decrypting, both, verifying := settingsFor(decrypt, keys(ours), nil), settingsFor(decrypt, keys(ours), keys(theirs)), settingsFor(verify, nil, keys(theirs))
	for _, c := range []struct {
		args     string
		settings with
		failure  string
		only     string
	}{
		{args: "-e -r acme", settings: decrypting},
		{args: "-e -r bank -R acme", settings: decrypting},
		{args: "-se -r acme --compress-algo zip", settings: both},
		{args: "-sea -r acme --compress-algo bzip2", settings: both},
		{args: "-se -r acme -z0 --cipher-algo 3DES --force-mdc", settings: both, only: "gpg1"},
		{args: "-se -r acme --compress-algo zlib --cipher-algo CAST5 --force-mdc", settings: both, only: "gpg1"},
		{args: "-s --compress-algo zip", settings: verifying},
		{args: "-sa --compress-algo zlib", settings: verifying},
		{args: "-s --compress-algo bzip2", settings: verifying},
		{args: "--clearsign", settings: verifying},
		{args: "--store", settings: decrypting, failure: "not encrypted"},
		{args: "-e -r acme", settings: both, failure: "not signed"},
		{args: "-ba", settings: verifying, failure: "detached"},
		{args: "-c --passphrase x --s2k-count 65536", settings: decrypting, failure: "with a passphrase", only: "gpg1"},
		{args: "-s --digest-algo SHA1", settings: verifying, failure: "add sha1 to allow_legacy"},
		{args: "-s --digest-algo SHA1", settings: plus(verifying, "allow_legacy", []string{legacySHA1})},
		{args: "-e -r acme --disable-mdc", settings: decrypting, failure: "add no-mdc to allow_legacy", only: "gpg1"},
		{args: "-se -r acme --disable-mdc", settings: plus(both, "allow_legacy", []string{legacyNoMDC}), only: "gpg1"},
		{args: "-s --pgp6", settings: verifying, failure: "version 3", only: "gpg1"},
		{args: "-se -r acme --force-v3-sigs", settings: both, failure: "version 3", only: "gpg1"},
		{args: "--clearsign --force-v3-sigs", settings: verifying, failure: "version 3", only: "gpg1"},
		{args: "-e -r acme --cipher-algo IDEA", settings: decrypting, failure: "with IDEA", only: "gpg1"},
		{args: "-e -r acme --cipher-algo BLOWFISH", settings: decrypting, failure: "with Blowfish", only: "gpg1"},
		{args: "-e -r acme --cipher-algo TWOFISH", settings: decrypting, failure: "with Twofish"},
	} {
		if c.only == "" || c.only == g.program {
			t.Run(c.args, func(t *testing.T) { wantResult(t, c.settings, g.run(t, payments, c.args), c.failure) })
		}
	}
	for args, settings := range map[string]with{"-s --compress-algo zip": verifying, "-s --compress-algo zlib": verifying, "-e -r acme -z0": decrypting} {
		content := g.run(t, payments, args)
		wantResult(t, settings, slices.Concat(content, content), "one message per file")
		wantResult(t, settings, flip(content, len(content)-5), "sender")
	}
}

func testLineEndings(t *testing.T, g gnupg, theirs testKey) {
	for _, c := range []struct{ args, text, want string }{
		{"-s --textmode", "a\nb\n", "a\r\nb\r\n"},
		{"--clearsign", "a  \n- b\n\n", "a\n- b\n\n"},
		{"--clearsign", "a\r\nb\r\n", "a\r\nb\r\n"},
	} {
		out := mustProcess(t, settingsFor(verify, nil, keys(theirs)), g.run(t, []byte(c.text), c.args))
		if string(out.Content) != c.want || out.Context[modeProperty] != "text" {
			t.Errorf("%s: got %q in mode %q, want %q as text", c.args, out.Content, out.Context[modeProperty], c.want)
		}
	}
}

// The keys here come from GnuPG, protected and exported as users would do it.
func TestKeysFromGnuPG(t *testing.T) {
	for _, c := range []struct {
		program, parameters, options string
		legacy                       []string
	}{
		{"gpg1", "Key-Type: DSA\nKey-Length: 1024\nSubkey-Type: ELG-E\nSubkey-Length: 1024", "s2k-count 65536", []string{legacyDSA, legacySHA1}},
		{"gpg", "Key-Type: EDDSA\nKey-Curve: ed25519\nSubkey-Type: ECDH\nSubkey-Curve: cv25519", "pinentry-mode loopback", nil},
	} {
		t.Run(c.program, func(t *testing.T) {
			t.Parallel()
			g := newGnuPG(t, c.program)
			tooltest.WriteFile(t, g.home, "gpg.conf", append(must(os.ReadFile(g.home+"/gpg.conf")), c.options+"\npassphrase sesame\n"...))
			g.run(t, nil, "--trust-model pgp --check-trustdb") // creates the file, which GnuPG 1.4 needs
			g.run(t, []byte(c.parameters+"\nName-Real: carrier\nPassphrase: sesame\n"), "--gen-key")
			settings := with{
				"action": decrypt, "passphrases": []string{"sesame"},
				"private_keys": []string{string(g.run(t, nil, "-a --export-secret-keys"))}, "public_keys": []string{string(g.run(t, nil, "-a --export"))},
			}
			if c.legacy != nil {
				if _, err := steptest.Open(t, Step(), steptest.Config{With: settings}); err == nil || !strings.Contains(err.Error(), "add dsa-elgamal to allow_legacy") {
					t.Errorf("got %v, want a hint at dsa-elgamal", err)
				}
				settings["allow_legacy"] = c.legacy
			}
			wantResult(t, settings, g.run(t, payments, "-se -r carrier"), "")
			g.wantReadable(t, mustProcess(t, plus(settings, "action", encrypt), payments).Content, "GOODMDC", "VALIDSIG")
		})
	}
}

func BenchmarkDecryptAgainstGPG(b *testing.B) {
	g, content := newGnuPG(b, "gpg"), tooltest.Payments(64<<20)
	ours, theirs := rsaKeys()
	g.run(b, []byte(ours.private()+theirs.private()), "--import")
	// GnuPG uses zlib for the keys that it creates, but these keys prefer no compression.
	for _, c := range []struct {
		name, args string
		signers    []testKey
	}{
		{"default", "-e --compress-algo zlib", nil},
		{"signed", "-se -u bank --compress-algo zlib", keys(theirs)},
		{"armored", "-ea --compress-algo zlib", nil},
		{"uncompressed", "-e -z0", nil},
	} {
		b.Run(c.name, func(b *testing.B) {
			input := tooltest.WriteFile(b, b.TempDir(), "pay.csv.pgp", g.run(b, content, c.args+" -r acme"))
			tooltest.Compare(b, openStep(b, settingsFor(decrypt, keys(ours), c.signers)), input, len(content), "gpg", "--homedir", g.home, "--decrypt")
		})
	}
}
