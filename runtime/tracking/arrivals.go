package tracking

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// arrival is a step that introduces a message.
type arrival struct {
	at      int64
	message string
}

// listArrivals finds the messages that contain the query's text, strictly from the latest arrival
// to the earliest. The time ranges of segments can overlap, so an arrival is added only when no
// remaining segment can have a later one.
func (f *finder) listArrivals(ctx context.Context) error {
	var order []int
	for i := range f.parts {
		if p := &f.parts[i]; p.newest >= f.since && p.oldest < f.until {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(f.parts[b].newest, f.parts[a].newest) })
	needles, err := f.needles(ctx, order)
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	var pending []arrival // earliest first
	for n, i := range order {
		found, err := f.arrivalsIn(i, needles)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		pending = append(pending, found...)
		slices.SortFunc(pending, func(a, b arrival) int { return cmp.Compare(a.at, b.at) })
		for len(pending) > 0 {
			next := pending[len(pending)-1]
			if n+1 < len(order) && next.at < f.parts[order[n+1]].newest {
				break
			}
			if pending = pending[:len(pending)-1]; seen[next.message] {
				continue
			}
			before := len(f.found)
			if full, err := f.gather([]byte(next.message)); full || err != nil {
				return err
			}
			if len(f.found) > before {
				seen[next.message], f.found[before].Arrived = true, time.Unix(0, next.at).UTC()
			}
		}
	}
	return nil
}

// arrivalsIn returns the arrivals in one part that match the query and have one of the needles.
func (f *finder) arrivalsIn(i int, needles []string) (found []arrival, err error) {
	p := &f.parts[i]
	if f.index, err = f.s.loadIndex(p, f.index); err != nil {
		return nil, fmt.Errorf("read %s: %w", p.path, err)
	}
	var offsets []int64
	for _, needle := range needles {
		offsets = matchingOffsets(offsets, f.index, []byte(needle))
	}
	slices.Sort(offsets)
	offsets = slices.Compact(offsets)
	if len(offsets) >= fullReadThreshold {
		if p.all, err = p.readFrames(); err != nil {
			return nil, fmt.Errorf("read %s: %w", p.path, err)
		}
		defer func() { p.all = nil }()
	}
	for _, offset := range offsets {
		payload, err := f.payload(position{i, offset})
		if err != nil {
			return nil, err
		}
		if h, err := decodeHead(payload); err == nil && f.wanted(h) && (needles[0] != "" || introduces(string(kindOf(payload)))) {
			found = append(found, arrival{h.at, string(h.message)})
		}
	}
	return found, nil
}

// MayRecur reports whether the message may have arrived more than once, on this node or on
// another. It can then appear on several pages of a query by arrival.
func (r *Record) MayRecur() bool {
	arrivals := 0
	for i := range r.Steps {
		if kind := r.Steps[i].Kind; kind == TakenAgain || kind == Suspended {
			return true
		} else if kind == Received {
			arrivals++
		} else if addsText(kind) && r.Steps[i].At.Equal(r.Arrived) && r.Arrived.After(r.First) {
			return true // a search has found this step, and may find the arrival in an earlier segment
		}
	}
	return arrivals > 1
}
