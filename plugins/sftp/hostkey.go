package main

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/fairlead-io/fairlead/sdk/files"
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

// parseHostKey reads a fingerprint or a public key.
func parseHostKey(text string) (hostKey, error) {
	text = strings.TrimSpace(text)
	if encoded, ok := strings.CutPrefix(text, fingerprintPrefix); ok {
		encoded = strings.TrimRight(encoded, "=")
		sum, err := base64.RawStdEncoding.DecodeString(encoded)
		if err != nil || len(sum) != 32 {
			return hostKey{}, fmt.Errorf("%q is not a SHA-256 fingerprint; expected SHA256: followed by 43 characters", text)
		}
		return hostKey{fingerprint: fingerprintPrefix + encoded}, nil
	}
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text))
	if err != nil {
		return hostKey{}, fmt.Errorf("%q is neither a fingerprint (SHA256:...) nor a public key (ssh-ed25519 AAAA...)", text)
	}
	return hostKey{key: key.Marshal()}, nil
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
		key, err := parseHostKey(text)
		if err != nil {
			return nil, files.Problem("host_keys", "%v", err)
		}
		keys = append(keys, key)
	}
	var file ssh.HostKeyCallback
	if c.KnownHosts != "" {
		var err error
		if file, err = knownhosts.New(c.KnownHosts); err != nil {
			return nil, files.Problem("known_hosts", "%v", err)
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
