package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// versions keeps the versions of one file in order, which a source with claims can list side by side. At
// a port that replaces files, an earlier version could otherwise overwrite a later one. It is rebuilt from
// each listing.
type versions struct {
	first  map[uint64]string            // by path hash: the key of the version whose turn it is
	behind map[string][]items.Candidate // by that key
}

// noteVersion records a listed item that has started, if it may still go to a port that replaces files.
func (s *listing) noteVersion(item *adapterpb.Item) {
	key := item.GetKey()
	v := s.versions
	if v.first == nil {
		return
	}
	f := s.fates.Of(key)
	unrouted := f == nil && s.flights.has(key)
	replaces := len(f.GetPending()) > 0 && s.cfg.Replaces(f.GetPending())
	if unrouted || replaces {
		v.first[items.PathHash(item.GetContext())] = key
	}
}

// follows reports whether a new item must wait for an earlier version, and holds it if so.
func (v *versions) follows(c items.Candidate) bool {
	if v.first == nil {
		return false
	}
	path := items.PathHash(c.Item.GetContext())
	earlier, ok := v.first[path]
	hasEarlier := ok && earlier != c.Key()
	if !hasEarlier || path == 0 {
		v.first[path] = c.Key()
		return false
	}
	v.behind[earlier] = append(v.behind[earlier], c)
	return true
}

// next returns the version that follows a finished one.
func (v *versions) next(key string) (c items.Candidate, ok bool) {
	later := v.behind[key]
	delete(v.behind, key)
	if len(later) == 0 {
		return c, false
	}
	v.behind[later[0].Key()] = later[1:]
	return later[0], true
}
