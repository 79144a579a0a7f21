package files

import (
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// unchangedItems finds kept files that have not changed although the server now describes them
// differently: the time shifted by an hour for daylight saving, lost its fractional seconds, or
// the name changed case. Without this check, such files would be sent again.
//
// The result is keyed by current name. Listings from before this process started are not
// available here; in that case the runtime compares content if most files appear to have
// changed.
func (s *source) unchangedItems(taken []listed) map[string]sdk.Item {
	if s.Taking.AfterDelivery != AfterKeep || len(s.last) == 0 {
		return nil
	}
	there := make(map[string]bool, len(taken))
	for _, l := range taken {
		there[l.name] = true
	}
	var renamed map[string]sdk.Item // by lowercase name
	found := map[string]sdk.Item{}
	for _, l := range taken {
		item, known := s.last[l.name]
		if known && item.Handle == l {
			continue
		}
		if !known {
			if renamed == nil {
				renamed = map[string]sdk.Item{}
				for name, item := range s.last {
					if !there[name] {
						renamed[strings.ToLower(name)] = item
					}
				}
			}
			item = renamed[strings.ToLower(l.name)]
		}
		was, ok := item.Handle.(listed)
		alike := ok && l.tag == "" && was.size == l.size
		if alike && sameMoment(was.modified, l.modified) {
			item.Handle = l
			found[l.name] = item
		}
	}
	return found
}

// sameMoment reports whether two timestamps can be different representations of the same time. A
// real write does not move the time backward, nor forward by exactly one hour to the fraction of
// a second.
func sameMoment(was, now time.Time) bool {
	for _, shift := range []time.Duration{0, -time.Hour, time.Hour} {
		then := was.Add(shift)
		switch {
		case shift > 0 && now.Nanosecond() == 0:
		case now.Equal(then), shift <= 0 && (now.Equal(then.Truncate(time.Second)) || now.Equal(then.Truncate(2*time.Second))):
			return true
		}
	}
	return false
}
