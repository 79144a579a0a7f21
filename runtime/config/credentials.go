package config

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/credential"
)

// headersKey is the property that maps header names to values. It is recognized by name, because
// the schemas of released adapters do not mark it.
const headersKey = "headers"

// redactByName hides credentials that a schema does not mark. v is a copy and may be modified.
// declared is false if the user chose the key, as in a map of options.
func redactByName(key string, v any, declared bool) any {
	if entries, ok := v.(map[string]any); ok {
		for name, value := range entries {
			if key == headersKey && !credential.IsPublicHeader(name) && credential.IsLiteral(fmt.Sprint(value)) {
				entries[name] = hidden
			}
		}
		return v
	}
	if !declared && credential.IsName(key) && credential.IsLiteral(fmt.Sprint(v)) {
		return hidden
	}
	if text, ok := v.(string); ok {
		scheme := impliedScheme(key, text)
		return strings.TrimPrefix(credential.HideURLs(scheme+text), scheme)
	}
	return v
}

// impliedScheme returns the prefix that makes ${env:BASE}/path recognizable as a URL, or "".
func impliedScheme(key, text string) string {
	if strings.HasSuffix(key, "url") && strings.HasPrefix(text, "${") {
		return "https://"
	}
	return ""
}

// literalSecrets warns of secrets in plain text, and of masks that were copied in their place.
func (e *endpointCheck) literalSecrets(root map[string]any, values map[string]any, p keyPath) {
	const remedy = "use ${secret:NAME}, ${file:/path} or ${env:NAME}"
	eachText(root, root, values, p, func(s map[string]any, text string, at keyPath) {
		refs, err := references(text)
		if err != nil || text == "" {
			return
		}
		key, header, secret := at[len(at)-1], at[len(at)-2] == headersKey, s["writeOnly"] == true
		url := impliedScheme(key, text) + text
		switch {
		case text == hidden && (secret || header), strings.Contains(url, "://") && strings.Contains(url, hidden):
			e.warnf(at, remedy, "has the mask %s in place of a value", hidden)
		case secret && len(refs) == 0, header && credential.InHeader(key, text):
			e.warnf(at, remedy, "is a secret stored in plain text")
		case credential.InURL(url):
			e.warnf(at, remedy, "has a URL with a credential stored in plain text")
		}
	})
}
