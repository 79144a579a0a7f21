package send

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
)

const (
	// excerptBytes limits the server's text in an error.
	excerptBytes = 300
	// minSecretBytes is the length from which a word in a URL or a header may be a key.
	minSecretBytes = 12
)

// secretsOf returns the configured values that a server might echo and that errors must not show.
func secretsOf(p properties, b *builder) []string {
	secrets := []string{p.Password.Reveal(), p.Token.Reveal(), p.ClientSecret.Reveal()}
	if p.Auth == authBasic {
		secrets = append(secrets, p.basicCredentials())
		if p.Password == "" {
			secrets = append(secrets, p.User)
		}
	}
	for _, text := range []string{p.URL, p.TokenURL} {
		if _, query, ok := strings.Cut(text, "?"); ok {
			secrets = append(append(secrets, query), strings.Split(query, "&")...)
			secrets = append(secrets, longWords(query)...)
		}
	}
	for _, piece := range b.target.rest {
		secrets = append(secrets, longWords(piece.literal)...)
	}
	for _, value := range b.headers {
		for _, piece := range value {
			secrets = append(secrets, longWords(piece.literal)...)
		}
	}
	for _, secret := range slices.Clone(secrets) {
		decoded, _ := url.PathUnescape(secret) // "" if it is not percent-encoded
		secrets = append(secrets, decoded, url.QueryEscape(secret))
	}
	secrets = slices.DeleteFunc(secrets, func(s string) bool { return s == "" })
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one may contain another
	return secrets
}

// longWords returns the words of text that may be keys. A key may contain slashes, so it splits
// both with and without them.
func longWords(text string) (words []string) {
	for _, separators := range []string{"?&= ", "?&= /"} {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
			if len(word) >= minSecretBytes {
				words = append(words, word)
			}
		}
	}
	return words
}

func (s *sink) redact(text string) string {
	if token := s.props.LatestToken(); token != "" {
		text = strings.ReplaceAll(text, token, "***")
	}
	for _, secret := range s.secrets {
		text = strings.ReplaceAll(text, secret, "***")
	}
	return text
}

// excerpt returns the start of a server's text as one line without secrets.
func (s *sink) excerpt(text string) string {
	text = strings.Join(strings.Fields(s.redact(text)), " ")
	if len(text) > excerptBytes {
		text = text[:excerptBytes] + "..."
	}
	return strings.ToValidUTF8(text, "")
}

// redactedError replaces the text of an error and keeps its kind.
type redactedError struct {
	text string
	err  error
}

func (e *redactedError) Error() string { return e.text }
func (e *redactedError) Unwrap() error { return e.err }

// describe names the server in an error and removes secrets, which net/http may quote from a
// malformed response.
func (s *sink) describe(err error) error {
	return &redactedError{s.builder.target.origin() + ": " + s.redact(err.Error()), err}
}
