package credential

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// MinEchoedBytes keeps very short values from masking parts of status codes and addresses.
const MinEchoedBytes = 4

// Spellings returns the forms in which a server may echo the values, longest first.
func Spellings(values []string) (secrets []string) {
	for _, value := range values {
		asPath, _ := url.PathUnescape(value) // "" if the percent-encoding is invalid
		asQuery, _ := url.QueryUnescape(value)
		for _, s := range slices.Compact([]string{value, asPath, asQuery}) {
			quoted, _ := json.Marshal(s) // cannot fail for a string
			inGo := strconv.Quote(s)
			inJSON, inURL := string(quoted[1:len(quoted)-1]), url.QueryEscape(s)
			secrets = append(secrets, slices.Compact([]string{
				s, inURL, strings.ReplaceAll(inURL, "+", "%20"), inJSON, strings.ReplaceAll(inJSON, "/", `\/`), html.EscapeString(s),
				inGo[1 : len(inGo)-1], base64.StdEncoding.EncodeToString([]byte(s)),
			})...)
			secrets = append(secrets, PythonSpellings(s)...)
		}
	}
	secrets = slices.DeleteFunc(secrets, func(s string) bool { return s == "" })
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one may contain another
	return secrets
}
