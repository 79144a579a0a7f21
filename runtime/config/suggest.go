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

// didYouMean returns the known word that was probably meant, empty if none was.
func didYouMean(word string, known []string) string {
	plain := func(s string) string {
		return strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(s))
	}
	w := plain(word)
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
