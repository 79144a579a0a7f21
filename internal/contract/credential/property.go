package credential

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Withheld replaces the value of a message property that is a credential.
const Withheld = "(not kept)"

// KafkaKey is the property that holds a Kafka record's key.
const KafkaKey = "queue.header.Kafka-Key"

// maxNesting limits how often a parameter's value is decoded in search of another URL.
const maxNesting = 3

// queryInText matches the query or the fragment of a URL, which may be relative.
var queryInText = regexp.MustCompile(`[?#][^\s#<>]+`)

// pathParameter matches a parameter that follows a semicolon, as in /cart;jsessionid=1.
var pathParameter = regexp.MustCompile(`;[\w.-]+=[^\s;/?#&<>"]+`)

// Names lists the headers, query parameters and properties that the user has declared to be
// credentials. The built-in names always apply.
type Names []string

// Properties returns a message's properties without credentials. It never modifies the map, and
// returns it if there is nothing to hide.
func (n Names) Properties(all map[string]string) map[string]string {
	out, copied := all, false
	for name, value := range all {
		if shown := n.Property(name, value); shown != value {
			if !copied {
				out, copied = maps.Clone(all), true
			}
			out[name] = shown
		}
	}
	return out
}

// Property returns a property's value without credentials. By convention, ADAPTER.query is a query
// string, ADAPTER.query.NAME is one of its parameters, ADAPTER.header.NAME is a header, and
// ADAPTER.form.NAME is a form field.
func (n Names) Property(name, value string) string {
	namespace, rest, _ := strings.Cut(name, ".")
	kind, parameter, _ := strings.Cut(rest, ".")
	switch {
	case name == KafkaKey && !n.Lists(name): // it only looks like a credential
	case IsName(name), (kind == "header" || kind == "query" || kind == "form") && n.isParameter(parameter):
		return Withheld
	case namespace != "fairlead" && n.has(name): // the runtime reads its own properties from the history
		return Withheld
	case kind == "header" && strings.HasPrefix(value, "Bearer "): // gateways forward it under other names
		return Withheld
	case rest == "query":
		return n.hideQuery(value, maxNesting)
	case namespace == "fairlead":
		return n.hideText(value, maxNesting)
	}
	return n.hideNamedValues(n.hideText(value, maxNesting))
}

// Lists reports whether the user has declared a property, or the header that it holds.
func (n Names) Lists(property string) bool {
	_, header, isHeader := strings.Cut(property, ".header.")
	return n.has(property) || isHeader && n.has(header)
}

func (n Names) has(name string) bool {
	return slices.ContainsFunc(n, func(listed string) bool { return sameName(listed, name) })
}

// isParameter also accepts a parameter that is listed as its property, such as http.query.pin, or
// its value would remain in the query string.
func (n Names) isParameter(name string) bool {
	return IsParameter(name) || name != "" && slices.ContainsFunc(n, func(listed string) bool {
		_, parameter, _ := strings.Cut(listed, ".query.")
		return sameName(listed, name) || sameName(parameter, name)
	})
}

// hideText keeps paths and ordinary parameters, unlike [HideURLs], because operators search for them.
func (n Names) hideText(text string, depth int) string {
	if strings.Contains(text, "://") {
		text = hideLogins(text)
	}
	if !strings.Contains(text, "=") {
		return text
	}
	if strings.HasPrefix(text, "/") || strings.Contains(text, "://") {
		text = pathParameter.ReplaceAllStringFunc(text, func(s string) string { return ";" + n.hideQuery(s[1:], depth) })
	}
	return queryInText.ReplaceAllStringFunc(text, func(s string) string { return s[:1] + n.hideQuery(s[1:], depth) })
}

func (n Names) hideQuery(text string, depth int) string {
	pairs := strings.Split(text, "&")
	for i, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		if value = unescape(value); value != "" && (depth == 0 || n.isParameter(unescape(name)) || n.hideNamedValues(n.hideText(value, depth-1)) != value) {
			pairs[i] = name + "=" + Mask
		}
	}
	return strings.Join(pairs, "&")
}

func unescape(text string) string {
	if decoded, err := url.QueryUnescape(text); err == nil {
		return decoded
	}
	return text
}
