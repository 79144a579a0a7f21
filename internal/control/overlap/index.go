package overlap

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Index finds the locations of one source that can be in conflict, without comparing every pair.
// Two locations conflict only if the key of one is a prefix of the other's. The zero value is empty.
type Index struct {
	count        int
	exact, below map[string][]int
}

// Add adds a location, and returns the positions of the earlier ones that it may be in conflict with.
func (x *Index) Add(r Rules, e Endpoint) (earlier []int) {
	if x.count == 0 {
		x.exact, x.below = map[string][]int{}, map[string][]int{}
	}
	key := r.indexKey(e)
	earlier = slices.Concat(x.exact[key], x.below[key])
	for n := range len(key) {
		earlier = append(earlier, x.exact[key[:n]]...)
		x.below[key[:n]] = append(x.below[key[:n]], x.count)
	}
	x.exact[key] = append(x.exact[key], x.count)
	x.count++
	slices.Sort(earlier)
	return earlier
}

// literalStart matches the start of a pattern up to a wildcard, or a letter with several Unicode forms.
var literalStart = regexp.MustCompile(`^[\w.-]*`)

// longestKey limits the index's memory. A shorter key only adds comparisons.
const longestKey = 256

func (r Rules) indexKey(e Endpoint) string {
	key := r.text(e, r.Cursor)
	for _, property := range r.Equal {
		key += "\n" + r.text(e, property)
	}
	key += strings.TrimSuffix(r.Path(e), "/") + "/"
	if depth, _ := strconv.Atoi(r.text(e, r.Depth)); depth <= 0 {
		key += strings.ToLower(literalStart.FindString(r.text(e, r.Pattern)))
	}
	return key[:min(len(key), longestKey)]
}
