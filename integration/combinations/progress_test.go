//go:build linux

package combinations

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// A bad input has badName in its name. It also has a size of its own, which puts badMark into its
// content.
const (
	badName          = "bad"
	badSize, badMark = 13, " 13 "
)

func isBad(data []byte) bool {
	return bytes.Contains(data, []byte(badMark)) && numberOf(lineOf(data)) != 0
}

// refuses reports whether a place refuses bad inputs. A folder does so by lacking their subdirectory.
func refuses(place string) bool {
	return slices.Contains([]string{"sql", "http", "mllp", "smtp", fragile}, adapterOf(place)) || sectionOf(place) == customerSection
}

// awaitProgress requires that every input with a clear path arrives. Unlike in settle, an alert is
// no excuse.
func (r *run) awaitProgress(event) error {
	if r.diskFull || r.has(stalled) {
		return nil
	}
	_, last, err := r.await(func(v view) (*violation, error) {
		if in := r.deliverable(r.stopped); in != nil {
			return &violation{stalled, fmt.Sprintf("%v has reached only %v after %v without progress; %s", in, r.placesWith(in), r.timeout, v)}, nil
		}
		return nil, nil
	})
	if last != nil {
		r.report(last.kind, "%s", last.detail)
	}
	return err
}

// deliverable returns an undelivered input that has no reason to wait, or nil. Other inputs are a
// reason only at an ordered location.
func (h *history) deliverable(stopped map[string]bool) *input {
	held := map[string]bool{}
	for _, in := range h.inputs {
		p := h.currentPlan(in)
		switch {
		case p.location == nil || p.manual() || held[p.id]:
		case in.isSuspended:
			held[p.id] = p.location["on_failure"] == "hold"
		case !in.atSource && !p.queued() || h.delivered(in):
		case h.blocked(in, stopped):
			held[p.id] = get[bool](p.location, "ordered")
		default:
			return in
		}
	}
	return nil
}

// blocked reports whether something on one of an input's paths is stopped, closed or failing.
func (h *history) blocked(in *input, stopped map[string]bool) bool {
	d := h.deployment()
	failing := func(place string) bool {
		return slices.ContainsFunc(h.faults, func(f fault) bool { return f.place == baseOf(place) && f.until.IsZero() })
	}
	return failing(in.source) || slices.ContainsFunc(h.currentPlan(in).targets, func(t target) bool {
		for _, section := range []string{locations, ports} {
			for id := range get[tree](d, section) {
				host := cmp.Or(text(d, section, id, "host"), mainHost)
				if (stopped[id] || stopped[host]) && slices.Contains(t.names, nameOf(d, section, id)) {
					return true
				}
			}
		}
		return t.paused || slices.ContainsFunc(t.places(), failing)
	})
}
