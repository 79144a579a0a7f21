package jq

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// In jq, \w, \s, \b and classes such as [:alpha:] cover all scripts. In Go they cover only ASCII, so
// that a pattern would delete or miss the ü in Müller.

const (
	wordClass  = `\pL\pM\pN_`
	spaceClass = `\t-\r\x{85}\pZ`
)

// classes has the members of each class, as they are written inside brackets.
var classes = map[string]func() string{
	`\w`: members(wordClass), `\W`: members("^" + wordClass), "[:word:]": members(wordClass),
	`\s`: members(spaceClass), `\S`: members("^" + spaceClass), "[:space:]": members(spaceClass),
	"[:alpha:]": members(`\pL\pM`), "[:alnum:]": members(`\pL\pM\p{Nd}`),
	"[:upper:]": members(`\p{Lu}`), "[:lower:]": members(`\p{Ll}`),
}

// members spells out a class as ranges, because Go cannot nest a negated class in another.
func members(class string) func() string {
	return sync.OnceValue(func() string {
		parsed, _ := syntax.Parse("["+class+"]", syntax.Perl) // the classes are constants
		var text strings.Builder
		for i := 0; i < len(parsed.Rune); i += 2 {
			fmt.Fprintf(&text, `\x{%x}-\x{%x}`, parsed.Rune[i], parsed.Rune[i+1])
		}
		return text.String()
	})
}

var (
	// outerToken matches quoted text, an escape, or a whole class in brackets.
	outerToken = regexp.MustCompile(`(?s)\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]`)
	innerToken = regexp.MustCompile(`(?s)\\.|\[:\w+:\]`)
)

// withUnicodeClasses widens a pattern's classes. It also returns the pattern without \b and \B.
func withUnicodeClasses(source string) (whole, unbounded string) {
	widen := func(token string) string {
		if class, ok := classes[token]; ok {
			return class()
		}
		return token
	}
	whole = outerToken.ReplaceAllStringFunc(source, func(token string) string {
		if token[0] == '[' {
			return "[" + innerToken.ReplaceAllStringFunc(token[1:], widen)
		} else if class, ok := classes[token]; ok {
			return "[" + class() + "]"
		}
		return token
	})
	return whole, outerToken.ReplaceAllStringFunc(whole, func(token string) string {
		if token == `\b` || token == `\B` {
			return "(?:)"
		}
		return token
	})
}

// checkBoundaries returns an error if a match could start or end where Go and jq disagree about \b.
func checkBoundaries(unbounded *regexp.Regexp, text string) error {
	isWord := func(r rune) bool { return r == '_' || unicode.In(r, unicode.L, unicode.M, unicode.N) }
	isForeign := func(r rune) bool { return r >= utf8.RuneSelf && isWord(r) }
	if unbounded == nil || !strings.ContainsFunc(text, isForeign) {
		return nil
	}
	for _, match := range unbounded.FindAllStringIndex(text, -1) {
		for _, at := range match {
			before, _ := utf8.DecodeLastRuneInString(text[:at])
			after, _ := utf8.DecodeRuneInString(text[at:])
			if isForeign(before) != isForeign(after) {
				return fmt.Errorf(`\b and \B know only ASCII letters, so they would misjudge the words in %.60q; `+
					`match whole words with \w+, or write (^|\W) before a word and ($|\W) after it`, text)
			}
		}
	}
	return nil
}
