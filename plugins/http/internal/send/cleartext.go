package send

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

func (p properties) cleartextProblem(t target) error {
	sent := p.sentCredential()
	if sent == "" {
		return nil
	}
	property := "url"
	if strings.Contains(p.URL, "${") { // validation ignores the problems of a property with a reference
		property = "tls"
	}
	err := p.CleartextProblem(property, t.origin(), p.TLS)
	if problem, ok := errors.AsType[*sdk.PropertyError](err); ok {
		problem.Problem += " (the credential is " + sent + ")"
	}
	return err
}

// sentCredential names the first credential in the port's requests, or returns "".
func (p properties) sentCredential() string {
	if p.Auth != authNone {
		return "in auth"
	}
	if p.bodyHasCredential {
		return "in the body"
	}
	for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
		isLogin := credential.IsWithheldHeader(name) && credential.IsName(name) // unlike a signature
		if isLogin || credential.HasSecret(string(p.Headers[name])) {
			return "the header " + name
		}
	}
	_, query, _ := strings.Cut(p.URL, "?")
	for pair := range strings.SplitSeq(query, "&") {
		if name, value, _ := strings.Cut(pair, "="); IsCredential(name, value) {
			return "the parameter " + name
		}
	}
	if _, rest, _ := strings.Cut(strings.TrimPrefix(p.URL, "http://"), "/"); credential.HasSecret(rest) {
		return "in the URL"
	}
	if p.Form != nil {
		for _, name := range slices.Sorted(maps.Keys(p.Form.Fields)) {
			if IsCredential(name, string(p.Form.Fields[name])) {
				return "the form field " + name
			}
		}
	}
	return ""
}

// IsCredential reports whether a parameter, form field or body member must not be sent unencrypted.
func IsCredential(name, value string) bool {
	isData := value == "" || strings.Contains(value, "{{") // such as a page token
	return credential.HasSecret(value) || credential.EndsLikeName(name) && !isData
}
