package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/sdk"
)

const fingerprintPrefix = "SHA256:"

// hostKey is one of the server's configured keys.
type hostKey struct {
	// fingerprint is empty if the key itself is known.
	fingerprint string
	key         []byte
}

func (h hostKey) is(key ssh.PublicKey) bool {
	if h.fingerprint != "" {
		return h.fingerprint == ssh.FingerprintSHA256(key)
	}
	return bytes.Equal(h.key, key.Marshal())
}

var (
	// md5Fingerprint is the older format of all three tools.
	md5Fingerprint = regexp.MustCompile(`(?i)([0-9a-f]{2}[:-]){15}[0-9a-f]{2}`)
	// ssh2PublicKey is the format of RFC 4716, which PuTTYgen and many commercial servers export.
	ssh2PublicKey = regexp.MustCompile(`(?s)---- BEGIN SSH2 PUBLIC KEY ----.*?\s(AAAA[A-Za-z0-9+/=\s]+)---- END`)
)

// parseHostKeys reads one entry of host_keys. It has a key or fingerprint on each line, or several
// separated by semicolons, as in WinSCP.
func parseHostKeys(text string) ([]hostKey, error) {
	if match := ssh2PublicKey.FindStringSubmatch(text); match != nil {
		if key, ok := findPublicKey([]string{strings.Join(strings.Fields(match[1]), "")}); ok {
			return []hostKey{key}, nil
		}
	}
	var keys []hostKey
	for line := range strings.Lines(string(bom.Strip([]byte(text)))) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		found, err := parseHostKeyLine(line)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	if len(keys) == 0 {
		return nil, errors.New("is empty; use a fingerprint (SHA256:...) or a public key (ssh-ed25519 AAAA...)")
	}
	return keys, nil
}

func parseHostKeyLine(line string) ([]hostKey, error) {
	switch {
	case strings.Contains(line, "PRIVATE KEY"), strings.HasPrefix(line, "PuTTY-User-Key-File"):
		return nil, errors.New("is a private key; use the server's public key or its fingerprint")
	case strings.HasPrefix(line, "@"):
		return nil, errors.New("starts with a marker such as @cert-authority or @revoked, which works only in the known_hosts file")
	}
	if key, ok := findPublicKey(strings.Fields(line)); ok {
		return []hostKey{key}, nil
	}
	var keys []hostKey
	for part := range strings.SplitSeq(strings.TrimSuffix(line, ";"), ";") {
		key, err := findFingerprint(part)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// findPublicKey finds the key among the words of a line from a .pub file or ssh-keyscan.
func findPublicKey(words []string) (hostKey, bool) {
	for _, word := range words {
		if blob, err := base64.StdEncoding.DecodeString(word); err == nil {
			if key, err := ssh.ParsePublicKey(blob); err == nil {
				return hostKey{key: key.Marshal()}, true
			}
		}
	}
	return hostKey{}, false
}

// findFingerprint finds a SHA-256 fingerprint among the key type, length and comment that tools
// print around it. WinSCP omits the prefix.
func findFingerprint(text string) (hostKey, error) {
	for word := range strings.FieldsSeq(text) {
		encoded := strings.TrimRight(strings.TrimPrefix(strings.Trim(word, `".`), fingerprintPrefix), "=")
		if sum, err := base64.RawStdEncoding.DecodeString(encoded); err == nil && len(sum) == sha256.Size {
			return hostKey{fingerprint: fingerprintPrefix + encoded}, nil
		}
	}
	switch {
	case strings.Contains(text, fingerprintPrefix):
		return hostKey{}, fmt.Errorf("%q is not a SHA-256 fingerprint; expected SHA256: followed by 43 characters", text)
	case md5Fingerprint.MatchString(text):
		return hostKey{}, fmt.Errorf("%q is an MD5 fingerprint, which is not secure; run ssh-keyscan HOST >keys, check that ssh-keygen -E md5 -lf keys prints it, and use the matching line of keys", text)
	}
	return hostKey{}, fmt.Errorf("%q is neither a fingerprint (SHA256:...) nor a public key (ssh-ed25519 AAAA...)", text)
}

// errHostKey reports that the server presented a host key that is not configured.
var errHostKey = errors.New("the server's host key does not match any configured key")

// checkHostKey returns the host key callback. It never trusts a key on first use.
func (c connection) checkHostKey() (ssh.HostKeyCallback, error) {
	if c.InsecureIgnoreHostKey {
		return ssh.InsecureIgnoreHostKey(), nil // explicitly requested, and logged as a warning at every start
	}
	var keys []hostKey
	for _, text := range c.HostKeys {
		found, err := parseHostKeys(text)
		if err != nil {
			return nil, sdk.PropertyErrorf("host_keys", "%v", err)
		}
		keys = append(keys, found...)
	}
	var file ssh.HostKeyCallback
	if c.KnownHosts != "" {
		var err error
		if file, err = knownhosts.New(c.KnownHosts); err != nil {
			return nil, sdk.PropertyErrorf("known_hosts", "%v", err)
		}
	}
	return func(address string, remote net.Addr, shown ssh.PublicKey) error {
		key := shown
		if certificate, ok := shown.(*ssh.Certificate); ok {
			key = certificate.Key // the server still proves possession of this key
		}
		for _, k := range keys {
			if k.is(key) {
				return nil
			}
		}
		if file != nil && (file(address, remote, shown) == nil || file(address, remote, key) == nil) {
			return nil
		}
		return &unknownHostKeyError{key}
	}, nil
}

// unknownHostKeyError is errHostKey with the key that the server presented.
type unknownHostKeyError struct{ key ssh.PublicKey }

// Error implements error.
func (o *unknownHostKeyError) Error() string {
	return fmt.Sprintf("%v: it presented %s (%s)", errHostKey, ssh.FingerprintSHA256(o.key), o.key.Type())
}

func (o *unknownHostKeyError) Unwrap() error { return errHostKey }

// withoutKind returns algorithms without those for the given key type.
func withoutKind(algorithms []string, kind string) []string {
	return slices.DeleteFunc(slices.Clone(algorithms), func(algorithm string) bool { return kindOf(algorithm) == kind })
}

// kindOf returns the key type that an algorithm uses.
func kindOf(algorithm string) string {
	algorithm = strings.TrimSuffix(algorithm, "-cert-v01@openssh.com")
	if strings.HasPrefix(algorithm, "rsa-sha2-") {
		return ssh.KeyAlgoRSA
	}
	return algorithm
}
