package config

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
)

// headersKey is the property that maps header names to values. It is recognized by name, because
// the schemas of released adapters do not mark it.
const headersKey = "headers"

// redactByName hides credentials that a schema does not mark. v is a copy and may be modified.
// declared is false if the user chose the key, as in a map of options.
func redactByName(key string, v any, declared bool) any {
	if entries, ok := v.(map[string]any); ok {
		for name, value := range entries {
			private := key == headersKey && !credential.IsPublicHeader(name) || key == "token_parameters" && !credential.IsPublicTokenParameter(name)
			if private && credential.IsLiteral(fmt.Sprint(value)) {
				entries[name] = hidden
			}
		}
		fields := object(entries, "fields")
		for name, value := range fields {
			if key == "form" && credential.InHeader(name, fmt.Sprint(value)) {
				fields[name] = hidden
			}
		}
		return v
	}
	if !declared && credential.Declared().Includes(key) && credential.IsLiteral(fmt.Sprint(v)) {
		return hidden
	}
	if text, ok := v.(string); ok {
		if strings.Contains(text, "PRIVATE KEY-----") { // one PEM text can hold a certificate and its key
			return hidden
		}
		scheme := impliedScheme(key, text)
		return strings.TrimPrefix(credential.Declared().Text(credential.HideURLs(scheme+text)), scheme)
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
		parameter := at[len(at)-2] == "token_parameters" && !strings.HasSuffix(key, "_type") || // subject_token_type is no credential
			at[len(at)-2] == "fields" && slices.Contains(at, "form")
		url := impliedScheme(key, text) + text
		switch {
		case text == hidden && (secret || header || parameter), strings.Contains(url, "://") && strings.Contains(url, hidden):
			e.warnf(at, remedy, "has the mask %s in place of a value", hidden)
		case secret && len(refs) == 0, (header || parameter) && credential.InHeader(key, text):
			e.warnf(at, remedy, "is a secret stored in plain text")
		case credential.InURL(url):
			e.warnf(at, remedy, "has a URL with a credential stored in plain text")
		}
	})
}

// MaskLiterals masks the credentials that are written in an endpoint's properties in all later output
// of this process. The resolver does that for references.
func MaskLiterals(endpoint string, schema []byte, properties map[string]any) {
	var root map[string]any
	_ = json.Unmarshal(schema, &root) // without a schema, headers and URLs are still recognized
	eachText(root, root, properties, keyPath{endpoint}, func(s map[string]any, text string, at keyPath) {
		var values []string
		switch {
		case isSecret(s, root):
			values = []string{text}
		case at[len(at)-2] == headersKey && credential.InHeader(at[len(at)-1], text):
			values = credential.Parts(text)
		case credential.InURL(text):
			values = credential.Hidden(text, credential.Declared().Text(text))
			if values == nil { // the key is in the path
				values = credential.Hidden(text, credential.HideURLs(text))
			}
		}
		for _, value := range values {
			if !strings.Contains(value, "${") && !strings.Contains(value, "{{") {
				mask.Literal(strings.Join(at, "."), value)
			}
		}
	})
}
