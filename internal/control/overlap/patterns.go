package overlap

import (
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
)

// longestName is the maximum pattern length. Longer patterns are treated as not overlapping.
const longestName = 255

// haveNameInCommon reports whether some name matches both path.Match patterns.
func haveNameInCommon(a, b string) bool {
	x, y := patternParts(a), patternParts(b)
	// Working backward, common[i][j] records whether some string matches both x[i:] and y[j:].
	common := make([][]bool, len(x)+1)
	for i := range common {
		common[i] = make([]bool, len(y)+1)
	}
	for i := len(x); i >= 0; i-- {
		for j := len(y); j >= 0; j-- {
			switch {
			case i == len(x) && j == len(y):
				common[i][j] = true
			case i < len(x) && x[i] == "*":
				common[i][j] = common[i+1][j] || j < len(y) && common[i][j+1]
			case j < len(y) && y[j] == "*":
				common[i][j] = common[i][j+1] || i < len(x) && common[i+1][j]
			case i < len(x) && j < len(y):
				common[i][j] = common[i+1][j+1] && haveCharacterInCommon(x[i], y[j])
			}
		}
	}
	return common[0][0]
}

// patternParts splits a pattern into parts, each of which is * or matches one character.
func patternParts(pattern string) []string {
	var parts []string
	pattern = filename.Fold(pattern, false)
	for pattern != "" {
		_, n := utf8.DecodeRuneInString(pattern)
		switch {
		case pattern[0] == '\\' && len(pattern) > 1:
			_, n = utf8.DecodeRuneInString(pattern[1:])
			n++
		case pattern[0] == '[' && len(pattern) > 2:
			if end := strings.IndexByte(pattern[2:], ']'); end >= 0 {
				n = end + 3
			}
		}
		parts, pattern = append(parts, pattern[:n]), pattern[n:]
	}
	return parts
}

// lastTried is the highest character tried when intersecting two ranges. It covers Latin scripts.
const lastTried = 0x17f

func haveCharacterInCommon(a, b string) bool {
	switch {
	case a == "?" || b == "?":
		return true
	case a[0] != '[':
		return matchesOne(b, strings.TrimPrefix(a, `\`))
	case b[0] != '[':
		return matchesOne(a, strings.TrimPrefix(b, `\`))
	}
	for r := ' '; r <= lastTried; r++ {
		if matchesOne(a, string(r)) && matchesOne(b, string(r)) {
			return true
		}
	}
	return false
}

func matchesOne(part, character string) bool {
	ok, err := path.Match(part, character)
	return ok && err == nil
}

// matchesAll reports whether a pattern matches every name that another one matches. It can miss
// cases in which the two spell a range differently.
func matchesAll(pattern, names string) bool {
	x, y := patternParts(pattern), patternParts(names)
	// Working backward, all[j] records whether the rest of x matches everything that y[j:] does.
	all := make([]bool, len(y)+1)
	all[len(y)] = true
	for _, part := range slices.Backward(x) {
		rest := all
		all = make([]bool, len(y)+1)
		for j := len(y); j >= 0; j-- {
			if part == "*" {
				all[j] = rest[j] || j < len(y) && all[j+1]
			} else if j < len(y) && y[j] != "*" {
				character, fixed := literal(y[j])
				all[j] = rest[j+1] && (part == "?" || part == y[j] || fixed && matchesOne(part, character))
			}
		}
	}
	return all[0]
}

// escape returns a pattern that matches only the text.
var escape = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace

// literal returns the only name that a pattern matches, if there is just one.
func literal(pattern string) (name string, ok bool) {
	for _, part := range patternParts(pattern) {
		if strings.ContainsAny(part[:1], "*?[") {
			return "", false
		}
		name += strings.TrimPrefix(part, `\`)
	}
	return name, true
}

// example returns a name that a pattern matches, with letters or digits for its wildcards if possible.
func example(pattern string) (name string) {
	for _, part := range patternParts(pattern) {
		character, fixed := literal(part)
		for r := '0'; !fixed && r <= lastTried; r++ {
			character = string(r)
			fixed = matchesOne(part, character)
		}
		name += character
	}
	return name
}
