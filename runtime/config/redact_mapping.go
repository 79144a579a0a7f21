package config

import (
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// No schema marks the credentials in a jq program, a style sheet or a template. They are recognized
// by the name that the text gives them.

const (
	quotedLiteral = `"(?:[^"\\]|\\.)*"|'[^'\n]*'|` + "`[^`]*`"
	nameAttribute = `\b(?:name|key)\s*=\s*\\?["'](?P<name>[\w.:-]+)\\?["']`
	// elementText matches the end of a start tag, and the literal that follows it.
	elementText = `(?:\s(?:[^<>]*[^<>/])?)?>\s*(?:<xsl:text>)?` +
		`(?:<!\[CDATA\[(?P<value>(?s:.*?))\]\]>|<xsl:value-of\s+select="'(?P<value>[^']*)|(?P<value>[^<]*))`
	valueAttribute = `\s(?:(?:value|default|fixed)\s*=\s*\\?|select\s*=\s*["'])(?:"(?P<value>[^"]*)|'(?P<value>[^']*))`

	// maxRescans limits how often nested assignments may cause a text to be read.
	maxRescans = 16
)

var (
	// assignedNames match a name up to the expression that provides its value.
	assignedNames = []*regexp.Regexp{
		regexp.MustCompile(`([\w-]+)\\?["']?[\])]?[ \t]*(?:[:|+=!]?=|//=?|:)\s*`),     // password: and .["password"] =
		regexp.MustCompile(`"([\w.-]+)"(?:\]?\s*;|\s*,\s*"?[Vv]alue"?\s*:|[ \t])\s*`), // arguments, and name-value pairs
	}
	// branchResult matches a string that ends a branch of a condition, and so names nothing after it.
	branchResult = regexp.MustCompile(`^"[\w.-]+"\s+(?:else|elif|end)\b`)
	// namedLiterals match a value, with the name that decides whether it is a credential, if it needs one.
	namedLiterals = []*regexp.Regexp{
		regexp.MustCompile(`"(?P<value>(?:[^"\\\n]|\\.)*)"(?:\s*\|\s*@\w+)?\)?\s+as\s+\$(?P<name>\w+)`),
		regexp.MustCompile(`<(?:[\w.-]+:)?(?P<name>[\w.-]+)` + elementText),
		regexp.MustCompile(nameAttribute + elementText),
		regexp.MustCompile(nameAttribute + `[^<>]*?` + valueAttribute),
		regexp.MustCompile(valueAttribute + `[^<>]*?` + nameAttribute),
		regexp.MustCompile(`\bBearer (?P<value>[\w.~+/=-]{8,})`),
		regexp.MustCompile(`BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(?P<value>(?s:.*?))-----END`),
	}
	expressionToken = regexp.MustCompile(`(?s)^(?:` + quotedLiteral + `|\n\s*(?:\+|//)|(?:\+|//)\s*|[^"'\x60()\[\]{},;|+/\n]+|.)`)
	// bareValue matches a number or a template's plain text, unless it also matches codeValue.
	bareValue    = regexp.MustCompile(`^[\pL\d!#%&*_][^\r\n"'<,;{}|]*`)
	codeValue    = regexp.MustCompile(`^(?:(?:null|true|false|if|then|else|end|and|or|as|try)\b|\w+\(|[\w:-]+=$)`)
	abbreviation = regexp.MustCompile(`(?i)(?:pwd|passcode|(?:^|[_-])(?:pw|pass|auth))$`)
)

// redactMappings returns a copy of a step's settings, with redactMapping applied to each text.
func redactMappings(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, item := range v {
			out[key] = redactMappings(item)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = redactMappings(item)
		}
		return out
	case string:
		return redactMapping(v)
	}
	return v
}

// redactMapping hides the literal credentials in a mapping, and keeps its line numbers.
func redactMapping(text string) string {
	m := markedText{text, make([]bool, len(text))}
	budget := maxRescans * len(text)
	for _, pattern := range assignedNames {
		for _, at := range pattern.FindAllStringSubmatchIndex(text, -1) {
			isReference := strings.HasSuffix(text[:at[0]], "${")
			if isReference || !namesCredential(text[at[2]:at[3]]) || isAttributeValue(text, at[0]) {
				continue
			}
			if branchResult.MatchString(text[at[0]:]) {
				continue
			}
			budget -= m.markExpression(at[1])
			if budget < 0 {
				return hidden
			}
		}
	}
	for _, pattern := range namedLiterals {
		m.markValues(pattern)
	}
	return m.masked()
}

// isAttributeValue distinguishes name="password" from a function's argument.
func isAttributeValue(text string, at int) bool {
	return at > 0 && strings.HasPrefix(text[at-1:], `="`)
}

func namesCredential(name string) bool {
	isHeader := strings.HasPrefix(strings.ToLower(name), "x-")
	return credential.Declared().Includes(name) || abbreviation.MatchString(name) || isHeader && credential.IsParameter(name)
}

// markedText collects the bytes to hide, so that one pattern cannot spoil the match of another.
type markedText struct {
	text   string
	secret []bool
}

func (m markedText) mark(start, end int) {
	value := strings.TrimRight(m.text[start:end], " \t\r\n")
	if !credential.IsLiteral(value) {
		return
	}
	for i := range len(value) {
		m.secret[start+i] = value[i] != '\n'
	}
}

func (m markedText) markValues(pattern *regexp.Regexp) {
	name := 2 * pattern.SubexpIndex("name")
	for _, at := range pattern.FindAllStringSubmatchIndex(m.text, -1) {
		if name > 0 && !namesCredential(m.text[at[name]:at[name+1]]) {
			continue
		}
		for i, group := range pattern.SubexpNames() {
			if group == "value" && at[2*i] >= 0 {
				m.mark(at[2*i], at[2*i+1])
			}
		}
	}
}

// markExpression marks the literals of the expression at an offset, and returns how much it has read.
func (m markedText) markExpression(start int) int {
	bare := bareValue.FindString(m.text[start:])
	endsInReference := strings.HasPrefix(m.text[start+len(bare)-1:], "${")
	if !codeValue.MatchString(bare) && !endsInReference {
		m.mark(start, start+len(bare))
	}
	at := start
	for depth := 0; depth >= 0 && at < len(m.text); {
		token := expressionToken.FindString(m.text[at:])
		switch token {
		case "(", "[", "{":
			depth++
		case ")", "]", "}":
			depth--
		case ",", ";", "|", "\n":
			if depth == 0 {
				return len(bare) + at - start
			}
		default:
			if len(token) > 1 && strings.ContainsAny(token[:1], "\"'`") {
				m.mark(at+1, at+len(token)-1)
			}
		}
		at += len(token)
	}
	return len(bare) + at - start
}

func (m markedText) masked() string {
	var out strings.Builder
	for i, secret := range m.secret {
		if !secret {
			out.WriteByte(m.text[i])
		} else if i == 0 || !m.secret[i-1] {
			out.WriteString(hidden)
		}
	}
	return out.String()
}
