// Package credential recognizes credentials by their name or their place in a URL, so that the
// history, the API, the console, diffs, logs, errors and the support bundle hide the same values.
// Package mask adds the values that the process has resolved.
//
// The results are for display only. They must never be deployed or delivered.
package credential

import (
	"bytes"
	"slices"
	"strings"
)

// Mask replaces a hidden value.
const Mask = "***"

var (
	// words indicate a credential anywhere in any name.
	words = newWordSet(
		"password", "passwd", "passphrase", "secret", "token", "authorization", "credential", "cookie",
		"apikey", "accesskey", "authkey", "privatekey", "subscriptionkey",
	)

	// The following apply only to headers and query parameters. Elsewhere, a key or a code is
	// usually business data that operators search for.
	parameterWords    = newWordSet("signature", "hmac", "jwt", "passcode", "authcode")
	parameterSuffixes = []string{"key", "auth", "authentication", "authenticate", "authenticationinfo", "sig", "pwd", "pass", "assertion", "sessionid"}
	parameterNames    = []string{"code", "session", "pw"}
	publicKeys        = []string{"idempotencykey", "partitionkey", "routingkey", "bypass"}
)

// typicalName is the length up to which a name is checked without allocating. The history checks
// every property of every message.
const typicalName = 64

// IsName reports whether the name of a property or an option suggests a credential.
func IsName(name string) bool {
	return words.occursIn(fold(make([]byte, 0, typicalName), name))
}

// EndsLikeName is a strict [IsName] for refusals. A word must end the name or one of its parts, so it accepts
// client_secret and token.value, but not secretary.
func EndsLikeName(name string) bool {
	parts := strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune("-_.[]", r) })
	return slices.ContainsFunc(append(parts, name), func(part string) bool {
		folded := bytes.TrimRight(fold(nil, part), "0123456789")
		return slices.ContainsFunc(words[:], func(some []string) bool { return endsInAny(folded, some) })
	})
}

// HasSecret reports whether a setting refers to a secret of the cluster. Only validation sees references.
func HasSecret(value string) bool { return strings.Contains(value, "${secret:") }

// IsParameter reports whether the name of a header or a query parameter suggests a credential.
// Each level of a nested name counts, as in user[pass] or user.pass.
func IsParameter(name string) bool {
	for level := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '[' || r == ']' || r == '.' }) {
		if level != name && !strings.EqualFold(level, "code") && isFlatParameter(level) { // country[code] is business data
			return true
		}
	}
	return isFlatParameter(name)
}

// MayBeParameter is a generous [IsParameter] for generated files, in which a needless reference to a
// secret costs little. It finds the suffixes anywhere, as in X-Auth-User.
func MayBeParameter(name string) bool {
	return IsParameter(name) || containsAny(fold(nil, name), slices.DeleteFunc(slices.Clone(parameterSuffixes), func(s string) bool {
		return s == "sig" && !strings.HasPrefix(strings.ToLower(name), s) // as in consignee
	}))
}

func isFlatParameter(name string) bool {
	n := fold(make([]byte, 0, typicalName), name)
	return words.occursIn(n) || parameterWords.occursIn(n) || slices.Contains(parameterNames, string(n)) ||
		endsInAny(bytes.TrimRight(n, "0123456789"), parameterSuffixes) && !endsInAny(n, publicKeys)
}

// fold appends a form of name in which API-Key, api_key, apiKey and api_key[] are equal.
func fold(to []byte, name string) []byte {
	for _, c := range []byte(name) {
		switch {
		case 'A' <= c && c <= 'Z':
			to = append(to, c-'A'+'a')
		case c != '-' && c != '_' && c != '[' && c != ']':
			to = append(to, c)
		}
	}
	return to
}

func sameName(a, b string) bool {
	return bytes.EqualFold(fold(make([]byte, 0, typicalName), a), fold(make([]byte, 0, typicalName), b))
}

// wordSet indexes words by their first byte, so that a name is scanned once for all of them.
type wordSet [256][]string

func newWordSet(words ...string) *wordSet {
	var s wordSet
	for _, w := range words {
		s[w[0]] = append(s[w[0]], w)
	}
	return &s
}

func (s *wordSet) occursIn(name []byte) bool {
	for i, c := range name {
		for _, w := range s[c] {
			if bytes.HasPrefix(name[i:], []byte(w)) {
				return true
			}
		}
	}
	return false
}

func containsAny(name []byte, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return bytes.Contains(name, []byte(part)) })
}

func endsInAny(name []byte, suffixes []string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return bytes.HasSuffix(name, []byte(suffix)) })
}
