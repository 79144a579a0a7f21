package web

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// history has the events, and the owners of each group over time.
type history struct {
	Find   string
	Events []eventRow
	Pager  pager
	Groups []timeline
	From   time.Time
	To     time.Time
}

// timeline is a group's owners over time.
type timeline struct {
	Group string
	Spans []period
}

// period is one owner's tenure. X and Width are relative to lineWidth.
type period struct {
	Owner, Cause string
	From, To     time.Time
	X, Width     float64
	Tone         int // the node's color; 0 means unowned
	NoQuorum     bool
}

// Label names the owner, or says why there is none.
func (p period) Label() string {
	if p.NoQuorum {
		return "no quorum"
	}
	return cmp.Or(p.Owner, "unowned")
}

const (
	lineWidth = 1000
	minWidth  = 2
	tones     = 6
	// shownTime is the maximum time span of a timeline.
	shownTime = 7 * 24 * time.Hour
)

func eventsPage(r *request) (string, any, error) {
	h := historyOf(r.events, r.status.Cluster.LastLease, time.Now())
	h.Find = strings.TrimSpace(r.query.Get("find"))
	h.Groups = slices.DeleteFunc(h.Groups, func(t timeline) bool { return !r.shows(t.Group) || !contains(h.Find, t.Group) })
	var found []api.Event
	for _, e := range slices.Backward(r.events) {
		if r.showsEvent(e) && contains(h.Find, e.Kind, eventTitle(e.Kind), e.Subject.Name, e.Node, e.Group, e.Host, e.From, e.To, e.Cause, e.Text, readable(e.Text, r.zone), e.By) {
			found = append(found, e)
		}
	}
	found, h.Pager = paginate(r, found, shownRows)
	for _, e := range found {
		h.Events = append(h.Events, r.eventRow(e))
	}
	return "Events", h, nil
}

// quorumLoss is a time without a quorum.
type quorumLoss struct{ from, to time.Time }

// historyOf builds the ownership timelines up to now. lastLease is set while there is no quorum.
func historyOf(events []api.Event, lastLease *time.Time, now time.Time) history {
	h := history{To: now, From: now}
	owned := map[string][]period{}
	var nodes []string
	var outages []quorumLoss
	for _, e := range events {
		switch e.Kind {
		case apitypes.EventQuorumRestored:
			outages = append(outages, quorumLoss{gapStart(e), e.At})
			continue
		case "group-owned":
			if gapStart(e).Before(e.At) {
				owned[e.Group] = withGap(owned[e.Group], e)
			}
			owned[e.Group] = follow(owned[e.Group], period{Owner: e.To, Cause: e.Cause, From: e.At, To: now})
			nodes = append(nodes, e.To)
		case "group-unowned", "group-failed":
			owned[e.Group] = follow(owned[e.Group], period{Cause: e.Cause, From: e.At, To: now})
		default:
			continue
		}
		if h.From.After(e.At) {
			h.From = e.At
		}
	}
	if lastLease != nil {
		outages = append(outages, quorumLoss{*lastLease, now})
	}
	if earliest := now.Add(-shownTime); h.From.Before(earliest) {
		h.From = earliest
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	for _, group := range slices.Sorted(maps.Keys(owned)) {
		periods := owned[group]
		for _, o := range outages {
			periods = interrupt(periods, o)
		}
		h.Groups = append(h.Groups, timeline{group, placed(periods, h.From, now, nodes)})
	}
	return h
}

// gapStart returns the start of the gap that an event ends.
func gapStart(e api.Event) time.Time {
	if e.GapMS == nil {
		return e.At
	}
	return e.At.Add(-time.Duration(*e.GapMS) * time.Millisecond)
}

// follow ends the last period where the next one starts.
func follow(periods []period, next period) []period {
	if len(periods) > 0 {
		periods[len(periods)-1].To = next.From
	}
	return append(periods, next)
}

// withGap ends the previous owner's period when it stopped working, which is before its takeover.
func withGap(periods []period, takeover api.Event) []period {
	start := gapStart(takeover)
	for len(periods) > 0 && periods[len(periods)-1].Owner == "" && periods[len(periods)-1].From.After(start) {
		periods = periods[:len(periods)-1] // the owner was declared lost later than it stopped
	}
	if len(periods) == 0 {
		return nil
	}
	last := periods[len(periods)-1]
	if last.Owner == "" {
		return periods
	}
	if start.Before(last.From) {
		start = last.From
	}
	return follow(periods, period{Cause: takeover.Cause, From: start})
}

// interrupt cuts an outage out of the periods that it overlaps.
func interrupt(periods []period, o quorumLoss) (cut []period) {
	for _, p := range periods {
		if !o.from.Before(p.To) || !p.From.Before(o.to) {
			cut = append(cut, p)
			continue
		}
		before, after := p, p
		during := period{NoQuorum: true, From: p.From, To: p.To}
		if p.From.Before(o.from) {
			before.To = o.from
			during.From = o.from
			cut = append(cut, before)
		}
		if !o.to.Before(p.To) {
			cut = append(cut, during)
			continue
		}
		during.To = o.to
		after.From = o.to
		cut = append(cut, during, after)
	}
	return cut
}

// placed positions periods on the timeline, and drops those that ended before it starts.
func placed(all []period, from, to time.Time, nodes []string) (shown []period) {
	whole := max(to.Sub(from), time.Second)
	for _, p := range all {
		if p.To.Before(from) {
			continue
		}
		begin := max(0, p.From.Sub(from))
		x := lineWidth * float64(begin) / float64(whole)
		end := lineWidth * float64(p.To.Sub(from)) / float64(whole)
		if n := len(shown); n > 0 && shown[n-1].Owner == "" { // a short gap must stay visible
			x = max(x, shown[n-1].X+shown[n-1].Width)
		}
		p.X = min(x, lineWidth-minWidth)
		p.Width = max(minWidth, end-p.X)
		if i := slices.Index(nodes, p.Owner); i >= 0 {
			p.Tone = i%tones + 1
		}
		shown = append(shown, p)
	}
	return shown
}
