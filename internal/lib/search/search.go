// Package search matches the words of a search box against the fields of a record.
//
// A field is compared in its encoded form, which is lowercase except for the parts that must not match
// by accident. These use characters that no word has. A word has one needle for each way in which it can
// match, so an index needs nothing but a substring search over encoded fields.
package search

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Query is a parsed search. The zero value matches everything. Safe for concurrent use.
type Query struct {
	terms    []term
	literals []literal
	// whole is the entire search, for fields of kind Whole. A pasted value may have spaces, quotes and wildcards.
	whole string
}

// term is a word or a phrase.
type term struct {
	pattern *regexp.Regexp // for encoded fields
	whole   string         // for fields of kind Whole; empty if the term has wildcards
}

// literal is a part of a term without wildcards.
type literal struct {
	text    string
	needles []string
}

// Parse splits text into terms. A term is a word, in which * stands for any text and ? for one
// character, or a literal phrase in double quotes. The query also matches a field whose value is the entire text.
func Parse(text string) Query {
	q := Query{whole: wholeOf(fold(text))}
	for i, section := range strings.Split(fold(text), `"`) {
		if quoted := i%2 == 1; quoted {
			q.addPhrase(section)
			continue
		}
		for word := range strings.FieldsSeq(section) {
			q.addWord(word)
		}
	}
	digest := string(appendDigest(nil, q.whole))
	for i := range q.literals {
		if l := &q.literals[i]; q.whole != "" && !slices.Contains(l.needles, digest) {
			l.needles = append(l.needles, digest)
		}
	}
	slices.SortStableFunc(q.literals, func(a, b literal) int { return cmp.Compare(len(b.text), len(a.text)) })
	return q
}

// Phrase returns the query for a literal text.
func Phrase(text string) Query {
	var q Query
	q.addPhrase(fold(text))
	return q
}

func (q *Query) addPhrase(text string) {
	if text == "" {
		return
	}
	needles := needlesOf(text)
	q.terms = append(q.terms, term{regexp.MustCompile(anyOf(needles)), wholeOf(text)})
	q.literals = append(q.literals, literal{text, append(needles, string(appendDigest(nil, wholeOf(text))))})
}

var (
	wordParts = regexp.MustCompile(`[*?]|[^*?]+`)
	wildcards = map[string]string{"*": ".*", "?": "."}
)

func (q *Query) addWord(word string) {
	if !strings.ContainsAny(word, "*?") {
		q.addPhrase(word)
		return
	}
	pattern := wordParts.ReplaceAllStringFunc(word, func(part string) string {
		if wildcard, ok := wildcards[part]; ok {
			return wildcard
		}
		needles := needlesOf(part)
		q.literals = append(q.literals, literal{part, needles})
		return anyOf(needles)
	})
	q.terms = append(q.terms, term{pattern: regexp.MustCompile(pattern)})
}

func anyOf(needles []string) string {
	quoted := make([]string, len(needles))
	for i, needle := range needles {
		quoted[i] = regexp.QuoteMeta(needle)
	}
	return "(?:" + strings.Join(quoted, "|") + ")"
}

// IsEmpty reports whether the query has no terms.
func (q Query) IsEmpty() bool { return len(q.terms) == 0 }

// Literals returns lowercase strings that every match contains, longest first.
func (q Query) Literals() (texts []string) {
	for _, l := range q.literals {
		texts = append(texts, l.text)
	}
	return texts
}

// Needles returns a list for each of Literals. The encoded fields of a match contain one needle of every list.
func (q Query) Needles() (lists [][]string) {
	for _, l := range q.literals {
		lists = append(lists, l.needles)
	}
	return lists
}

// Find returns the first field that each term matches, without repetitions. ok is false if a term
// matches none.
func (q Query) Find(fields []Field) (found []Field, ok bool) {
	var encoded []byte
	for _, t := range q.terms {
		i := slices.IndexFunc(fields, func(f Field) bool {
			if f.Kind == Whole {
				return t.whole != "" && t.whole == wholeOf(fold(f.Value))
			}
			encoded = f.Append(encoded[:0])
			return t.pattern.Match(encoded)
		})
		if i < 0 {
			return q.findWhole(fields)
		}
		if !slices.Contains(found, fields[i]) {
			found = append(found, fields[i])
		}
	}
	return found, true
}

func (q Query) findWhole(fields []Field) (found []Field, ok bool) {
	for _, f := range fields {
		if q.whole != "" && f.Kind == Whole && q.whole == wholeOf(fold(f.Value)) {
			return []Field{f}, true
		}
	}
	return nil, false
}

// Matches reports whether each term matches at least one of the fields, ignoring case.
func (q Query) Matches(fields []Field) bool {
	_, ok := q.Find(fields)
	return ok
}
