package send

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

func (p properties) cleartextProblem(t target) error {
	if !p.sendsCredentials() {
		return nil
	}
	return p.CleartextProblem("url", t.origin(), p.TLS)
}

// sendsCredentials also recognizes an API key in a header or in the query.
func (p properties) sendsCredentials() bool {
	for name := range p.Headers {
		isSignature := !credential.IsName(name)
		if credential.IsWithheldHeader(name) && !isSignature {
			return true
		}
	}
	_, query, _ := strings.Cut(p.URL, "?")
	for pair := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(pair, "=")
		isData := value == "" || strings.Contains(value, "{{") // such as a page token
		if credential.IsName(name) && !isData {
			return true
		}
	}
	return p.Auth != authNone
}
