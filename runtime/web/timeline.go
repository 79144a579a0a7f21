package web

import (
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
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
}

const (
	lineWidth = 1000
	tones     = 6
	// shownTime is the maximum time span of a timeline.
	shownTime = 7 * 24 * time.Hour
)

func eventsPage(r *request) (string, any, error) {
	h := historyOf(r.events, time.Now())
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

// historyOf builds the ownership timelines up to now.
func historyOf(events []api.Event, now time.Time) history {
	h := history{To: now, From: now}
	owned := map[string][]period{}
	var groups, nodes []string
	for _, e := range events {
		if e.Group == "" || e.Kind != "group-owned" && e.Kind != "group-unowned" && e.Kind != "group-failed" {
			continue
		}
		if h.From.After(e.At) {
			h.From = e.At
		}
		owner := ""
		if e.Kind == "group-owned" {
			owner = e.To
		}
		before := owned[e.Group]
		if before == nil {
			groups = append(groups, e.Group)
		} else {
			before[len(before)-1].To = e.At
		}
		owned[e.Group] = append(before, period{Owner: owner, Cause: e.Cause, From: e.At, To: now})
		if owner != "" && !slices.Contains(nodes, owner) {
			nodes = append(nodes, owner)
		}
	}
	if earliest := now.Add(-shownTime); h.From.Before(earliest) {
		h.From = earliest
	}
	slices.Sort(groups)
	slices.Sort(nodes)
	for _, group := range groups {
		h.Groups = append(h.Groups, timeline{group, placed(owned[group], h.From, now, nodes)})
	}
	return h
}

// placed positions periods on the timeline, and drops those that ended before it starts.
func placed(all []period, from, to time.Time, nodes []string) (shown []period) {
	whole := max(to.Sub(from), time.Second)
	for _, p := range all {
		if p.To.Before(from) {
			continue
		}
		begin := max(0, p.From.Sub(from))
		p.X = lineWidth * float64(begin) / float64(whole)
		p.Width = max(1, lineWidth*float64(p.To.Sub(from)-begin)/float64(whole))
		if i := slices.Index(nodes, p.Owner); i >= 0 {
			p.Tone = i%tones + 1
		}
		shown = append(shown, p)
	}
	return shown
}
