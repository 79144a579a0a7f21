// Package overlap detects receive locations that read the same items, and flows that read their
// own output. It uses the [sdk.Reads] and [sdk.Writes] that adapters declare. The comparisons of
// two locations assume that they have the same source.
package overlap

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Rules is an adapter's declaration, with the defaults of its properties.
type Rules struct {
	sdk.Reads
	writes   *sdk.Writes
	defaults map[string]any
	// addresses are the properties that hold network addresses.
	addresses []string
}

// Of returns the rules in the schema of an adapter's receive locations or send ports.
func Of(endpointSchema []byte) Rules {
	var s schema
	dec := json.NewDecoder(bytes.NewReader(endpointSchema))
	dec.UseNumber()    // as in endpoints
	_ = dec.Decode(&s) // a broken schema is reported where it is compiled
	r := Rules{Reads: s.conventional(), writes: s.Writes, defaults: map[string]any{}}
	if s.Reads != nil {
		r.Reads = *s.Reads
		r.Problem = cmp.Or(r.Problem, "reads the same items as {{other}}")
	}
	for name, property := range s.Properties {
		if keywords, ok := property.(map[string]any); ok {
			r.defaults[name] = keywords["default"]
			if keywords[protocol.ReachKeyword] == true {
				r.addresses = append(r.addresses, name)
			}
		}
	}
	return r
}

type schema struct {
	Reads      *sdk.Reads     `json:"x-fairlead-reads"`
	Writes     *sdk.Writes    `json:"x-fairlead-writes"`
	Context    []string       `json:"x-fairlead-context"`
	Properties map[string]any `json:"properties"`
}

// DeclaresOutput reports whether the rules tell where a send port writes.
func (r Rules) DeclaresOutput() bool { return r.writes != nil }

// Endpoint has the properties of a receive location or send port.
type Endpoint = map[string]any

// Conflict reports whether two locations pick up the same items in a way that the adapter
// considers a problem, and describes the overlap.
func (r Rules) Conflict(a, b Endpoint) (shared string, ok bool) {
	both := func(condition string) bool { return r.Meets(a, condition) && r.Meets(b, condition) }
	switch {
	case r.Requires != "" && (a[r.Requires] == nil || b[r.Requires] == nil):
	case r.text(a, r.Cursor) != r.text(b, r.Cursor):
	case both(r.Keeps), both(r.Lock), slices.ContainsFunc(r.Shared, both):
	default:
		return r.shared(a, b)
	}
	return "", false
}

// Compete is like Conflict, but includes locations that are set up to divide the items between them.
func (r Rules) Compete(a, b Endpoint) bool {
	r.Lock, r.Shared = "", nil
	if _, ok := r.defaults[r.Cursor]; ok {
		r.Requires = ""
	}
	_, ok := r.Conflict(a, b)
	return ok
}

// Path returns the directory that a location reads. Two locations can only intersect if one's path
// is a prefix of the other's.
func (r Rules) Path(e Endpoint) string { return r.pathIn(e, r.Directory) }

func (r Rules) pathIn(e Endpoint, property string) string {
	// A relative path starts at the login directory, which may be the root.
	return path.Clean("/" + localpath.Fold(r.text(e, property)))
}

// Broadcast reports whether some items go to both locations, because each has its own cursor.
func (r Rules) Broadcast(a, b Endpoint) bool {
	return r.text(a, r.Cursor) != r.text(b, r.Cursor) && r.Intersect(a, b)
}

// Intersect reports whether both locations are known to select some of the same items.
func (r Rules) Intersect(a, b Endpoint) bool {
	_, ok := r.shared(a, b)
	return ok
}

// Nested reports whether the pattern of one location includes that of the other, apart from their
// extensions. That holds for *.xml and inv*, but not for *ORDERS* and *INVOIC*.
func (r Rules) Nested(a, b Endpoint) bool {
	pattern := func(e Endpoint) string { return strings.ToLower(cmp.Or(r.text(e, r.Pattern), "*")) }
	stem := func(p string) string { return strings.TrimSuffix(p, path.Ext(p)) }
	includes := func(x, y string) bool { return matchesAll(x, y) || matchesAll(stem(x), stem(y)) }
	return includes(pattern(a), pattern(b)) || includes(pattern(b), pattern(a))
}

// Meets reports whether a location meets a condition of the form PROPERTY=VALUE.
func (r Rules) Meets(e Endpoint, condition string) bool {
	property, value, ok := strings.Cut(condition, "=")
	return ok && r.text(e, property) == value
}

// ItemKeys describes the settings that the keys of a location's items depend on. It is empty for
// the defaults.
func (r Rules) ItemKeys(e Endpoint) string {
	var settings []string
	for _, property := range r.Keys {
		if value := canonical(r.text(e, property)); value != canonical(r.text(nil, property)) {
			settings = append(settings, property+": "+value)
		}
	}
	return strings.Join(settings, ", ")
}

// canonical gives equal durations the same spelling.
func canonical(value string) string {
	if d, err := time.ParseDuration(value); err == nil && value != "0" {
		return d.String()
	}
	return value
}

// shared reports whether both locations select some of the same items.
func (r Rules) shared(a, b Endpoint) (what string, ok bool) {
	filtered := slices.ContainsFunc(r.Filters, func(p string) bool { return a[p] != nil || b[p] != nil })
	differ := slices.ContainsFunc(r.Equal, func(p string) bool { return r.text(a, p) != r.text(b, p) })
	if filtered || differ || !r.sameTopic(a, b) || !r.reaches(a, b) && !r.reaches(b, a) {
		return "", false
	}
	if what, ok = r.sharedMember(a, b); !ok || r.Pattern == "" {
		return what, ok
	}
	return r.sharedNames(a, b)
}

func (r Rules) sameTopic(a, b Endpoint) bool {
	x, y := r.text(a, r.Topic), r.text(b, r.Topic)
	return x == y || x == "" || y == "" || strings.ContainsAny(x+y, r.Wildcards)
}

// reaches reports whether a reads the directory of b.
func (r Rules) reaches(a, b Endpoint) bool {
	from, to := r.Path(a), r.Path(b)
	depth, _ := strconv.Atoi(r.text(a, r.Depth))
	below, ok := strings.CutPrefix(to, strings.TrimSuffix(from, "/")+"/")
	return from == to || ok && strings.Count(below, "/")+1 <= depth
}

func (r Rules) sharedMember(a, b Endpoint) (what string, ok bool) {
	x, y := r.members(a), r.members(b)
	if x == nil || y == nil {
		return "the same " + r.Member + "s", true
	}
	for _, member := range x {
		if slices.Contains(y, member) {
			return r.Member + " " + member, true
		}
	}
	return "", false
}

// members returns nil if the location reads all parts of its source.
func (r Rules) members(e Endpoint) (all []string) {
	for _, property := range r.Members {
		if list, ok := e[property].([]any); ok {
			for _, member := range list {
				all = append(all, fmt.Sprint(member))
			}
		} else if member := r.text(e, property); member != "" {
			all = append(all, member)
		}
	}
	if slices.Contains(all, r.All) {
		return nil
	}
	return all
}

func (r Rules) sharedNames(a, b Endpoint) (what string, ok bool) {
	x, y := cmp.Or(r.text(a, r.Pattern), "*"), cmp.Or(r.text(b, r.Pattern), "*")
	what = fmt.Sprintf("the patterns %q and %q overlap", x, y)
	if r.text(a, r.IgnoreCase) == "true" || r.text(b, r.IgnoreCase) == "true" {
		x, y = strings.ToLower(x), strings.ToLower(y)
	}
	return what, max(len(x), len(y)) <= longestName && haveNameInCommon(x, y)
}

// text returns a property's value or default, or "" if it has neither.
func (r Rules) text(e Endpoint, property string) string {
	for _, v := range []any{e[property], r.defaults[property]} {
		if v != nil {
			return fmt.Sprint(v)
		}
	}
	return ""
}
