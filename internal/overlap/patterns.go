package overlap

import (
	"path"
	"strings"
	"unicode/utf8"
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
