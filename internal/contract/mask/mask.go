// Package mask keeps resolved secrets out of the text that the process emits.
//
// The resolver registers every value that a reference such as ${secret:bank} leads to. [Text]
// replaces a registered value, also in its escaped and quoted forms, with that reference. The
// registry belongs to the process, so that no caller can resolve a secret without registering it.
//
// Masking protects against accidents, such as an error that repeats a URL. It cannot recognize a
// value that was hashed, encrypted or split, and it ignores values of fewer than four bytes.
package mask

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

const (
	// minLength is the length of the shortest masked value. Shorter ones occur everywhere.
	minLength = 4
	// wordLength is the length below which a value is masked only as a whole word.
	wordLength = 8
	// minTruncated is the length from which the start of a value is masked before an ellipsis.
	minTruncated = 12
	// minLiteral is the length of the shortest value that Literal registers.
	minLiteral = 12

	// Replaced values stay registered, because a running adapter may still use them.
	maxPerReference = 8
	maxValues       = 10_000
)

var process registry

// Secret registers a value that is certainly secret.
func Secret(reference, value string) { process.add(entry{reference, value, true}) }

// Setting registers a value that may be a secret or an ordinary setting, such as an environment
// variable. [Data] does not mask it.
func Setting(reference, value string) { process.add(entry{reference, value, false}) }

// Literal registers a credential that is written in the configuration at place. It ignores short
// values: masking a password such as "postgres" would garble errors, and so reveal it.
func Literal(place, value string) {
	if len(value) >= minLiteral {
		process.add(entry{credential.Mask + place, value, false})
	}
}

// Text masks all registered values, and anything that package credential recognizes, in an error, a
// log record or other text for operators.
func Text(text string) string { return credential.Declared().Text(process.replace(text, false)) }

// Data masks the values registered with [Secret] in a message property that users search for.
func Data(text string) string { return process.replace(text, true) }

type entry struct {
	reference, value string
	certain          bool
}

// label replaces the value. It is the reference without a command's arguments, which may be secret.
func (e *entry) label() string {
	if strings.HasPrefix(e.reference, credential.Mask) {
		return credential.Mask
	}
	if program, _, found := strings.Cut(e.reference, " "); found && e.certain {
		return program + "}"
	}
	return e.reference
}

// pattern is one form of a registered value.
type pattern struct {
	text  string
	entry *entry
}

type registry struct {
	used atomic.Bool // avoids locking in a process without secrets

	mu      sync.RWMutex
	entries []*entry // least recently registered first
	// patterns are indexed by their first minLength bytes, the longest first.
	patterns map[string][]pattern
	// first has the bytes that a pattern has ever started with.
	first [256]bool
}

func (r *registry) add(e entry) {
	if len(e.value) < minLength || e.value == e.reference {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.IndexFunc(r.entries, func(known *entry) bool { return *known == e }); i >= 0 {
		known := r.entries[i]
		r.entries = append(slices.Delete(r.entries, i, i+1), known)
		return
	}
	r.makeRoomLocked(e.reference)
	r.entries = append(r.entries, &e)
	r.index(&e, e.forms())
}

// index adds patterns for an entry. The caller holds the lock, unless the registry is not shared yet.
func (r *registry) index(e *entry, forms []string) {
	if r.patterns == nil {
		r.patterns = map[string][]pattern{}
	}
	for _, text := range forms {
		key := text[:minLength]
		at, _ := slices.BinarySearchFunc(r.patterns[key], len(text), func(p pattern, n int) int { return cmp.Compare(n, len(p.text)) })
		r.patterns[key] = slices.Insert(r.patterns[key], at, pattern{text, e})
		r.first[text[0]] = true
	}
	r.used.Store(true)
}

// makeRoomLocked evicts the oldest value of the reference, or the oldest overall, if a limit is
// reached.
func (r *registry) makeRoomLocked(reference string) {
	var same []int
	for i, e := range r.entries {
		if e.reference == reference {
			same = append(same, i)
		}
	}
	oldest := 0
	if len(same) >= maxPerReference {
		oldest = same[0]
	} else if len(r.entries) < maxValues {
		return
	}
	e := r.entries[oldest]
	r.entries = slices.Delete(r.entries, oldest, oldest+1)
	for _, text := range e.forms() {
		key := text[:minLength]
		if r.patterns[key] = slices.DeleteFunc(r.patterns[key], func(p pattern) bool { return p.entry == e }); len(r.patterns[key]) == 0 {
			delete(r.patterns, key)
		}
	}
}

func (r *registry) replace(text string, onlyCertain bool) string {
	masked, _ := r.replaceBefore(text, len(text), onlyCertain)
	return masked
}

// replaceBefore masks the values that start before end. It returns the result for text[:n], where n is
// end or the end of the last value.
func (r *registry) replaceBefore(text string, end int, onlyCertain bool) (masked string, n int) {
	if !r.used.Load() {
		return text[:end], end
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	var out strings.Builder
	copied := 0
	for i := 0; i < end && i+minLength <= len(text); i++ {
		if !r.first[text[i]] {
			continue
		}
		for _, p := range r.patterns[text[i:i+minLength]] {
			if n := p.match(text, i); n > 0 && (p.entry.certain || !onlyCertain) {
				out.WriteString(text[copied:i])
				out.WriteString(p.entry.label())
				copied = i + n
				i = copied - 1
				break
			}
		}
	}
	if copied == 0 {
		return text[:end], end
	}
	n = max(end, copied)
	return out.String() + text[copied:n], n
}

// match returns how many bytes of text, from position at, belong to the pattern; 0 if none do.
func (p pattern) match(text string, at int) int {
	rest, n := text[at:], 0
	for n < len(rest) && n < len(p.text) && rest[n] == p.text[n] {
		n++
	}
	switch {
	case n < len(p.text):
		if n >= minTruncated && (strings.HasPrefix(rest[n:], "...") || strings.HasPrefix(rest[n:], "…")) {
			return n
		}
		return 0
	case n < wordLength && (at > 0 && isAlphanumeric(text[at-1]) || n < len(rest) && isAlphanumeric(rest[n])):
		return 0
	}
	return n
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}
