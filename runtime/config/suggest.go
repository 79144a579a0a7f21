package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/spelling"
)

// maxSuggestions limits the number of findings that get a spelling suggestion. Suggestions are
// slow, and few of the later findings are listed.
const maxSuggestions = 10 * maxListed

func (d *document) didYouMean(word string, known []string) string {
	if len(d.findings) > maxSuggestions {
		return ""
	}
	return didYouMean(word, known)
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "")

// plain removes differences in case and separators.
func plain(word string) string { return separators.Replace(strings.ToLower(word)) }

// didYouMean returns the known word that was probably meant, empty if none was.
func didYouMean(word string, known []string) string {
	w := plain(word)
	known = slices.DeleteFunc(slices.Clone(known), func(k string) bool { return isOpposite(w, plain(k)) })
	best, least := "", 1+max(1, min(3, len(w)/3))
	for _, k := range known {
		p := plain(k)
		if p == w {
			return k
		}
		if n := spelling.Distance(w, p); n < least {
			best, least = k, n
		}
	}
	if best != "" || len(w) < 3 {
		return best
	}
	for _, k := range known {
		if p := plain(k); strings.HasPrefix(p, w) || len(p) >= 3 && strings.HasPrefix(w, p) {
			return k
		}
	}
	return ""
}

// opposites lists pairs of words that look like misspellings of each other.
var opposites = [][2]string{
	{"include", "exclude"}, {"min", "max"}, {"enable", "disable"}, {"ascending", "descending"}, {"implicit", "explicit"},
	{"secure", "insecure"}, {"encrypt", "decrypt"}, {"compress", "decompress"}, {"pack", "unpack"}, {"input", "output"},
	{"ordered", "unordered"}, {"matched", "unmatched"}, {"allow", "disallow"}, {"move", "remove"},
}

// isOpposite reports whether the two names start with opposite words.
func isOpposite(a, b string) bool {
	starts := func(x, y string) bool { return strings.HasPrefix(a, x) && strings.HasPrefix(b, y) }
	return slices.ContainsFunc(opposites, func(p [2]string) bool { return starts(p[0], p[1]) || starts(p[1], p[0]) })
}

// suggestion returns the remedy for an unknown word: a likely spelling, else the known words,
// else otherwise.
func (d *document) suggestion(word string, known []string, what, otherwise string) string {
	if k := d.didYouMean(word, known); k != "" {
		return "did you mean " + k + "?"
	}
	if len(known) == 0 {
		return otherwise
	}
	return what + ": " + list(known)
}

// list joins words with commas, truncating long lists.
func list(words []string) string {
	const most = 32
	words = slices.Clone(words)
	if len(words) > most {
		words = append(words[:most], "...")
	}
	return strings.Join(words, ", ")
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
