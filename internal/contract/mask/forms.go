package mask

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// minSettingWord replaces wordLength for the words of a value that may be an ordinary setting.
const minSettingWord = 16

// forms returns the spellings in which the value may appear in text. The label is among them
// and is replaced with itself, so that masking a text twice changes nothing.
func (e *entry) forms() []string {
	all := []string{e.label()}
	for _, part := range append(urlParts(e.value), e.value, strings.TrimSpace(e.value)) {
		if len(part) >= minLength {
			all = slices.Concat(all, spellings(part), credential.PythonSpellings(part))
		}
	}
	// A server may repeat a single word of a command, or a parser a single line of a key.
	for word := range strings.FieldsSeq(e.value) {
		if (len(word) >= minSettingWord || e.certain && len(word) >= wordLength) && !strings.Contains(word, "-----") {
			all = append(all, word, strings.ToLower(word), strings.ToUpper(word))
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(s string) bool { return len(s) < minLength })
}

func spellings(value string) []string {
	inJSON, _ := json.Marshal(value) // never fails for a string
	quoted := unquote(strconv.Quote(value))
	return []string{
		value, strings.ToLower(value), strings.ToUpper(value), path.Clean(value),
		quoted, unquote(strconv.Quote(quoted)), unquote(strconv.QuoteToASCII(value)), unquote(string(inJSON)),
		strings.ReplaceAll(value, "'", "''"), strings.ReplaceAll(value, "'", `\'`),
		url.QueryEscape(value), url.PathEscape(value), (&url.URL{Path: value}).EscapedPath(), url.User(value).String(),
		base64.StdEncoding.EncodeToString([]byte(value)),
	}
}

func unquote(quoted string) string { return quoted[1 : len(quoted)-1] }

// urlParts returns the parts of a URL that may be credentials. Libraries print a URL in pieces, or
// with a part of it removed.
func urlParts(value string) (parts []string) {
	u, err := url.Parse(strings.TrimSpace(value))
	if err != nil || u.Host == "" {
		return nil
	}
	candidates := []string{u.User.Username(), u.Path, u.RawQuery}
	for _, values := range u.Query() {
		candidates = append(candidates, values...)
	}
	password, _ := u.User.Password()
	return append(slices.DeleteFunc(candidates, func(s string) bool { return len(s) < wordLength }), password)
}
