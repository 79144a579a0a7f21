package poll

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// maxHintBytes limits the size of a value that is searched for hints.
const maxHintBytes = 64 << 10

// These match folded names. The guide lists them.
var (
	groupName    = regexp.MustCompile(`^(meta|(response)?metadata|links?|paging|pagination|page(info)?|d)$`)
	nextName     = regexp.MustCompile(`^(odata)?next(page|records)?(url|uri|link|href|cursor|token|after|offset)?$`)
	linkName     = regexp.MustCompile(`^(odata)?next(page|records)?(url|uri|link|href)?$`)
	moreName     = regexp.MustCompile(`^has(more|next|nextpage)$`)
	lastPageName = regexp.MustCompile(`^(totalpages|lastpage)$`)
	pageName     = regexp.MustCompile(`^(current)?page$`)
	totalName    = regexp.MustCompile(`^(total(count|size|results|elements)?|odatacount)$`)
	sizeName     = regexp.MustCompile(`^(limit|perpage|pagesize|maxresults)$`)
	offsetName   = regexp.MustCompile(`^offset$`)

	headerPrefix = regexp.MustCompile(`^X-(Wp-|Pagination-)?`)
	punctuation  = strings.NewReplacer("_", "", "-", "", ".", "", "@", "")
)

func fold(name string) string { return punctuation.Replace(strings.ToLower(name)) }

// hint is a value that may describe the paging. path is how the response spells it, and name is folded.
type hint struct{ path, name, text string }

func (h hint) number() int {
	n, _ := strconv.Atoi(h.text)
	return n
}

type hints []hint

// hintsOf returns the X- headers, and the fields beside the path to the records. Records and other
// business objects are not searched.
func hintsOf(header http.Header, body section, records string) (all hints) {
	array := jsonscan.Matcher{Path: pathOf(cmp.Or(records, "[0]"))} // all fields of a document are beside [0]
	var name string
	var raw []byte
	depth := 0 // of the field that is being read
	// An unreadable hint must not fail the poll.
	_ = inspect.ScanJSON(body.reader(), func(s *jsonscan.Scanner, t *jsonscan.Token) error {
		if t.Kind == jsonscan.Value && depth == 0 {
			_, _ = array.Match(s)
			if key, isItem, ok := array.Sibling(s); ok && !isItem {
				name, raw, depth = key, raw[:0], t.Depth
			}
		}
		if depth > 0 && len(raw) < maxHintBytes {
			raw = append(raw, t.Raw...)
		}
		if depth > 0 && t.Last && t.Depth == depth {
			var value any
			_ = json.Unmarshal(raw, &value)
			all.add(name, fold(name), value)
			depth = 0
		}
		return nil
	})
	for _, key := range slices.Sorted(maps.Keys(header)) {
		if prefix := headerPrefix.FindString(key); prefix != "" {
			all.add(key, fold(key[len(prefix):]), header.Get(key))
		}
	}
	return all
}

func (all *hints) add(path, name string, value any) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if groupName.MatchString(name) {
				all.add(path+"."+key, fold(key), value[key])
			} else if nextName.MatchString(name) { // as in next.href
				all.add(path+"."+key, name+fold(key), value[key])
			}
		}
	case []any:
		for i, element := range value {
			if link, _ := element.(map[string]any); groupName.MatchString(name) && (link["rel"] == "next" || link["relation"] == "next") {
				all.add(fmt.Sprintf("%s[%d]", path, i), "next", link)
			}
		}
	case float64:
		all.add(path, name, strconv.FormatFloat(value, 'f', -1, 64))
	default:
		*all = append(*all, hint{path, name, fmt.Sprint(value)})
	}
}

// find returns the first hint with such a name that passes the test. Its path is "" if there is none.
func (all hints) find(name *regexp.Regexp, test func(hint) bool) hint {
	for _, h := range all {
		if name.MatchString(h.name) && test(h) {
			return h
		}
	}
	return hint{}
}

func is(text string) func(hint) bool { return func(h hint) bool { return h.text == text } }
func above(n int) func(hint) bool    { return func(h hint) bool { return h.number() > n } }
