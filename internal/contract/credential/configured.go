package credential

import (
	"regexp"
	"slices"
	"strings"
)

// Configuration is hidden generously, because an admin can still read the deployment file. The
// functions that cause warnings, InHeader and InURL, need stronger evidence.

// variablePattern matches a reference or a placeholder. Neither contains a value.
const variablePattern = `\$\{(?:secret|env|file|command):[^}]*\}|\{\{[^}]*\}\}`

// queryPattern extends to the last parameter on the line, because values such as OData filters
// contain quotes and spaces. It ends at a space or at the closing quote of a JSON string.
const queryPattern = `(?:.*&[^\s&=]+=)?(?:` + variablePattern + `|"[^\s,\]}]|[^\s"])+`

var (
	variable = regexp.MustCompile(variablePattern)
	login    = regexp.MustCompile(`://[^/\s]*@`)
	password = regexp.MustCompile(`://[^/\s:]*:[^/\s]+@`)
	query    = regexp.MustCompile(`(://[^?\s]*\?)(` + queryPattern + `)`)
	webURL   = regexp.MustCompile(`(?i)(https?://(?:` + variablePattern + `|[^/?\s"'])*)((?:` + variablePattern + `|'*[^?\s"'])*)`)
	segment  = regexp.MustCompile(variablePattern + `|[^/${]+`)
	longRun  = regexp.MustCompile(`[A-Za-z0-9]{20,}`)

	publicHeaders = []string{"accept", "accept-encoding", "accept-language", "cache-control", "content-encoding", "content-language", "content-type", "soapaction", "user-agent"}
	// scheme matches the text that commonly precedes a variable, as in "Bearer ${secret:erp}".
	scheme = regexp.MustCompile(`^([A-Za-z-]{1,16}[ =])?$`)
)

// Lengths from which a segment of a URL's path may be a key, with and without a digit.
const (
	minKeyWithDigit = 12
	minKey          = 20
)

// IsLiteral reports whether a value has more than references, placeholders and an authentication
// scheme.
func IsLiteral(value string) bool {
	rest := variable.ReplaceAllString(value, "")
	return rest != "" && (rest == value || !scheme.MatchString(rest))
}

// IsPublicHeader reports whether a header is known not to carry credentials. A server can expect
// its key in any other.
func IsPublicHeader(name string) bool {
	return slices.Contains(publicHeaders, strings.ToLower(name)) && !Declared().has(name)
}

// IsPublicTokenParameter is like [IsPublicHeader] for a form field of an OAuth 2 token request.
func IsPublicTokenParameter(name string) bool {
	return name == "audience" || name == "resource" || name == "grant_type"
}

// InHeader reports whether a configured header has a literal credential.
func InHeader(name, value string) bool { return Declared().isParameter(name) && IsLiteral(value) }

// InURL reports whether a URL in configured text has a literal credential.
func InURL(text string) bool {
	if !strings.Contains(text, "://") {
		return false
	}
	text = variable.ReplaceAllString(text, "")
	for _, m := range query.FindAllStringSubmatch(text, -1) {
		for pair := range strings.FieldsFuncSeq(m[2], func(r rune) bool { return r == '&' || r == '?' }) {
			name, value, _ := strings.Cut(pair, "=")
			if value, _, _ = strings.Cut(value, " "); strings.Trim(value, `"'`) != "" && Declared().isParameter(unescape(name)) {
				return true
			}
		}
	}
	for _, m := range webURL.FindAllStringSubmatch(text, -1) {
		if isWebhook(m[0]) && slices.ContainsFunc(longRun.FindAllString(m[2], -1), hasDigit) {
			return true
		}
	}
	return password.MatchString(text)
}

// HideURLs hides the login, the query and the possible keys in the path of each URL in configured
// text.
func HideURLs(text string) string {
	if !strings.Contains(text, "://") {
		return text
	}
	text = query.ReplaceAllString(hideLogins(text), "${1}"+Mask)
	return webURL.ReplaceAllStringFunc(text, hidePath)
}

func hideLogins(text string) string { return login.ReplaceAllString(text, "://"+Mask+"@") }

func hidePath(url string) string {
	m := webURL.FindStringSubmatch(url)
	origin, path := m[1], m[2]
	webhook := isWebhook(origin) // a webhook's key can be short
	return origin + segment.ReplaceAllStringFunc(path, func(s string) string {
		mayBeKey := webhook || len(s) >= minKey || len(s) >= minKeyWithDigit && hasDigit(s)
		if webhook = webhook || isWebhook(s); mayBeKey && !variable.MatchString(s) {
			return Mask
		}
		return s
	})
}

func isWebhook(text string) bool { return strings.Contains(strings.ToLower(text), "hook") }

func hasDigit(text string) bool { return strings.ContainsAny(text, "0123456789") }
