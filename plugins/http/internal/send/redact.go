package send

import (
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// excerptBytes limits the server's text in an error.
	excerptBytes = 300
	// minSecretBytes is the length from which a word in a URL or a header may be a key.
	minSecretBytes = 12
)

// secretsOf returns the configured values that a server might echo and that errors must not show.
func secretsOf(p properties, b *builder) []string {
	secrets := secretsOutsidePath(p, b)
	for _, literal := range b.target.rest.Literals() {
		secrets = append(secrets, longWords(literal)...)
	}
	return secrets
}

func secretsOutsidePath(p properties, b *builder) []string {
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
			for pair := range strings.SplitSeq(query, "&") {
				if _, value, _ := strings.Cut(pair, "="); len(value) >= credential.MinEchoedBytes {
					secrets = append(secrets, value)
				}
			}
		}
	}
	for name, value := range b.headers {
		for _, literal := range value.Literals() {
			secrets = append(secrets, longWords(literal)...)
			if len(literal) >= credential.MinEchoedBytes && !credential.IsPublicHeader(name) { // as in the displayed configuration
				secrets = append(secrets, literal)
			}
		}
	}
	return secrets
}

// secretsIn returns the credentials in a request, whatever their length. A value counts if its
// header, its query parameter or the property that it came from is named like a credential.
func (b *builder) secretsIn(r *request, m *sdk.Message) []string {
	secrets := append(querySecrets(r.url.RawQuery), propertySecrets(b.target.rest, m)...)
	for name, t := range b.headers {
		secrets = append(secrets, propertySecrets(t, m)...)
		if credential.IsParameter(name) {
			secrets = append(secrets, credential.Parts(r.header.Get(name))...)
		}
	}
	return secrets
}

func querySecrets(query string) (secrets []string) {
	for pair := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(pair, "=")
		if name, _ = url.QueryUnescape(name); credential.IsParameter(name) {
			secrets = append(secrets, value)
		}
	}
	return secrets
}

func propertySecrets(t sdk.Template, m *sdk.Message) (secrets []string) {
	for _, name := range t.Properties() {
		if value := m.Context[name]; credential.Names(nil).Property(name, value) != value {
			secrets = slices.Concat(secrets, credential.Parts(value), querySecrets(value))
		}
	}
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

// redact hides the port's secrets and those that were sent with one request.
func (s *sink) redact(text string, sent []string) string {
	return credential.Hide(text, slices.Concat(s.secrets, sent, []string{s.props.LatestToken()})...)
}

// excerpt returns the start of a server's text as one line without secrets.
func (s *sink) excerpt(text string, sent []string) string {
	text = strings.Join(strings.Fields(s.redact(text, sent)), " ")
	return plaintext.Shorten(strings.ToValidUTF8(text, ""), excerptBytes)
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
func (s *sink) describe(err error, sent ...string) error {
	return &redactedError{s.builder.target.origin() + ": " + s.redact(err.Error(), sent), err}
}
