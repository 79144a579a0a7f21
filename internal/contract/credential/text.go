package credential

import (
	"regexp"
	"slices"
	"strings"
)

// maxNameInText limits the search for the name before a separator.
const maxNameInText = 128

var (
	loginInText = regexp.MustCompile(`([A-Za-z0-9]*)://([^/\s"]*)@`)
	authScheme  = regexp.MustCompile(`(?i)^(bearer|basic|token|negotiate|ntlm|apikey) +`)
	// prose matches the first word of a sentence about a header, as in "X-Api-Key: is missing".
	prose = regexp.MustCompile(`^[a-z]{1,12}:? `)
	// userSchemes have a user name before the @. With other schemes, it can be a token.
	userSchemes = []string{"ftp", "ftps", "sftp", "ssh", "smb", "imap", "imaps", "pop3", "pop3s", "smtp", "postgres", "mysql", "sqlserver"}
)

// Text hides the credentials in an error, a log line or other free text: in URLs, and in the forms
// name=value, "name": "value" and Header-Name: value. References stay visible.
func (n Names) Text(text string) string {
	if strings.Contains(text, "@") && strings.Contains(text, "://") {
		text = loginInText.ReplaceAllStringFunc(text, func(s string) string {
			m := loginInText.FindStringSubmatch(s)
			user, secret, found := strings.Cut(variable.ReplaceAllString(m[2], ""), ":")
			if secret == "" && (user == "" || found && variable.MatchString(m[2]) || slices.Contains(userSchemes, m[1])) {
				return s
			}
			return m[1] + "://" + Mask + "@"
		})
	}
	return n.hideNamedValues(text)
}

func (n Names) hideNamedValues(text string) string {
	var out strings.Builder
	copied := 0
	for i := 0; i < len(text); i++ {
		if text[i] != '=' && text[i] != ':' && text[i] != ',' {
			continue
		}
		skip, length := n.valueAfter(text[max(0, i-maxNameInText):i], text[i], text[i+1:])
		if length == 0 {
			continue
		}
		start := i + 1 + skip
		if i = start + length - 1; !strings.HasPrefix(text[start:], "${") && !strings.HasPrefix(text[start:], "{{") && !strings.HasPrefix(text[start:], Withheld) {
			out.WriteString(text[copied:start] + Mask)
			copied = start + length
		}
	}
	if copied == 0 {
		return text
	}
	return out.String() + text[copied:]
}

// valueAfter returns the position of the credential in rest, or a length of 0 if there is none.
func (n Names) valueAfter(before string, separator byte, rest string) (start, length int) {
	if separator == ',' {
		return n.valueInPair(before, rest)
	}
	unquoted := strings.TrimRight(before, `"'\`)
	lead := strings.TrimRightFunc(unquoted, isNameRune)
	name, value := unquoted[len(lead):], strings.TrimLeft(rest, " [")
	value = value[bytesPrefix(value):]
	start = len(rest) - len(value)
	ends := " \t\r\n\"<>"
	switch {
	case name == "" || value == "":
		return 0, 0
	case separator == '=' && lead != "" && strings.Contains("?&#;", lead[len(lead)-1:]):
		if ends += "&#"; strings.HasSuffix(lead, ";") {
			ends += ";"
			if strings.Contains(lead, "/") { // a path parameter, and not a connection string
				ends += "/?"
			}
		}
		if rest[0] == ' ' || !n.isParameter(unescape(name)) && !n.hasEncodedCredential(rest[:lengthUntil(rest, ends+"=")]) {
			return 0, 0
		}
	case separator == '=':
		if ends += "&;"; strings.Contains(" =:?", rest[:1]) || !n.Includes(name) { // a comparison or an SQL parameter
			return 0, 0
		}
	case unquoted != before: // JSON, unless a sentence follows a quoted name
		if !strings.Contains(`"'\0123456789`, value[:1]) || !n.Includes(name) && !n.isHeader(name) {
			return 0, 0
		}
		ends += ",]}"
	case start == 0 || strings.HasSuffix(lead, "/") || !n.isHeader(strings.TrimPrefix(name, "map[")):
		return 0, 0
	case prose.MatchString(value) && !authScheme.MatchString(value):
		return 0, 0
	case IsAuthenticationHeader(name) || strings.EqualFold(name, "cookie"): // these have several words
		ends = "\r\n\"]"
	}
	skip, length := valueExtent(value, ends)
	return start + skip, length
}

// valueExtent returns the position of a value, without its quotes and authentication scheme.
func valueExtent(text, ends string) (start, length int) {
	for _, quote := range []string{`"`, `\"`, `'`} {
		if !strings.HasPrefix(text, quote) {
			continue
		}
		start = len(quote) + len(authScheme.FindString(text[len(quote):]))
		end := start
		for end < len(text) && text[end] != '\n' && (!strings.HasPrefix(text[end:], quote) || text[end-1] == '\\') {
			end++
		}
		return start, end - start
	}
	start = len(authScheme.FindString(text))
	return start, len(strings.TrimRight(text[start:start+lengthUntil(text[start:], ends)], `\:,;)]`))
}

func lengthUntil(text, ends string) int {
	if i := strings.IndexAny(text, ends); i >= 0 {
		return i
	}
	return len(text)
}

func (n Names) hasEncodedCredential(value string) bool {
	decoded := unescape(value)
	if decoded == value {
		return false
	}
	for range maxNesting {
		decoded = unescape(decoded)
	}
	decoded = strings.NewReplacer("%", "", "+", " ").Replace(decoded) // ends the recursion
	return n.Text(decoded) != decoded
}

// isHeader requires a name to be spelled like a header, because errors also put a colon after the
// names of properties, files and ports.
func (n Names) isHeader(name string) bool {
	if name == "" || strings.Contains(name, ".") {
		return false
	}
	capitalized := 'A' <= name[0] && name[0] <= 'Z'
	return strings.EqualFold(name, "authorization") || strings.EqualFold(name, "cookie") || capitalized && n.has(name) ||
		(capitalized && strings.Contains(name, "-") || strings.HasPrefix(name, "x-")) && n.isParameter(name)
}

func isNameRune(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("_-.%[]", r)
}
