package mq

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzPatternsMatchLikeRegularExpressions(f *testing.F) {
	for _, pattern := range []string{"*", "a", "a*a", "*.*.b", "a.**"} {
		for _, text := range []string{"", "a", "aa", "a.b", "a.a.b", "a\na"} {
			f.Add(pattern, text)
		}
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		oracle, err := regexp.Compile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$")
		if err != nil || !utf8.ValidString(text) || strings.Contains(pattern, "\n") {
			return
		}
		if got := matches(pattern, text); got != oracle.MatchString(text) {
			t.Errorf("matches(%q, %q) = %v", pattern, text, got)
		}
	})
}
