package search

import (
	"regexp"
	"slices"
	"strings"
)

// Exact is a search whose terms match only whole values, ignoring case. The zero value matches everything.
// Every record that it matches also matches the [Query] for the same text.
type Exact struct {
	terms []*regexp.Regexp
	// entire is the whole search, for a value with spaces. It is nil for a phrase.
	entire *regexp.Regexp
}

// ParseExact is like [Parse].
func ParseExact(text string) Exact {
	var e Exact
	for i, section := range strings.Split(fold(text), `"`) {
		if quoted := i%2 == 1; quoted {
			e.terms = append(e.terms, ExactPhrase(section).terms...)
			continue
		}
		for word := range strings.FieldsSeq(section) {
			e.terms = append(e.terms, anchored(wordParts.ReplaceAllStringFunc(word, patternOf)))
		}
	}
	e.entire = anchored(regexp.QuoteMeta(bare(text)))
	return e
}

// ExactPhrase is like [Phrase].
func ExactPhrase(text string) Exact {
	if text == "" {
		return Exact{}
	}
	return Exact{terms: []*regexp.Regexp{anchored(regexp.QuoteMeta(bare(text)))}}
}

func patternOf(part string) string {
	if wildcard, ok := wildcards[part]; ok {
		return wildcard
	}
	return regexp.QuoteMeta(part)
}

// anchored allows the brackets, quotes and spaces that bare removes.
func anchored(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`^[<>" ]*(?:` + pattern + `)[<>" ]*$`)
}

// bare removes what surrounds a value, such as the brackets of an email address.
func bare(text string) string { return strings.Trim(fold(text), `<>" `) }

// Find returns the first field that each term matches. ok is false if a term matches none.
func (e Exact) Find(fields []Field) (found []Field, ok bool) {
	indexOf := func(pattern *regexp.Regexp) int {
		return slices.IndexFunc(fields, func(f Field) bool { return pattern.MatchString(fold(f.Value)) })
	}
	if len(e.terms) > 0 && e.entire != nil {
		if i := indexOf(e.entire); i >= 0 {
			return []Field{fields[i]}, true
		}
	}
	for _, term := range e.terms {
		i := indexOf(term)
		if i < 0 {
			return nil, false
		}
		found = append(found, fields[i])
	}
	return found, true
}
