package alertlog

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// debouncer tracks when new alerts first appeared and when recorded alerts first disappeared.
type debouncer struct {
	lasts      time.Duration
	news, over map[string]time.Time
}

// changes returns the changes to record in the ledger, or nil if there are none.
func (g *debouncer) changes(now []api.Attention, known map[string]*pb.Concern, at time.Time) *pb.Attend {
	news, over, there := map[string]time.Time{}, map[string]time.Time{}, map[string]bool{}
	change := &pb.Attend{}
	for _, a := range now {
		if there[a.Key] {
			continue
		}
		there[a.Key] = true
		if c := known[a.Key]; canUpdate(c, a) {
			current := concernOf(a, c.GetSinceMs())
			if hasEscalated(c, current) { // counts as a new failure, so that it is sent
				current.LastFailureMs = at.UnixMilli()
			}
			if hasChanged(c, current) {
				change.Begin = append(change.Begin, current)
			}
			continue
		}
		if news[a.Key] = at; !g.news[a.Key].IsZero() {
			news[a.Key] = g.news[a.Key]
		}
		if at.Sub(news[a.Key]) < g.lasts {
			continue
		}
		c := concernOf(a, news[a.Key].UnixMilli())
		if a.Since != nil {
			c.SinceMs = a.Since.UnixMilli()
		}
		change.Begin = append(change.Begin, c)
	}
	for key, c := range known {
		if there[key] || c.GetEndedMs() != 0 {
			continue
		}
		if over[key] = at; !g.over[key].IsZero() {
			over[key] = g.over[key]
		}
		if at.Sub(over[key]) >= g.lasts {
			change.End = append(change.End, key)
		}
	}
	slices.Sort(change.End)
	g.news, g.over = news, over
	if len(change.Begin)+len(change.End) == 0 {
		return nil
	}
	return change
}

// canUpdate reports whether an open alert's record can be updated immediately. Three changes are common
// during recovery, so they must last as long as a new alert: a symptom outlasts its outage while the
// backlog drains, and a dead node's alert loses its applications and its severity while the node starts.
func canUpdate(c *pb.Concern, a api.Attention) bool {
	open := c != nil && c.GetEndedMs() == 0
	outlasted := c.GetType() == alerts.TypeSymptom && a.Type != alerts.TypeSymptom
	narrowed := slices.ContainsFunc(c.GetApplications(), func(name string) bool { return !a.Applications.Has(name) })
	eased := isCritical(c.GetType()) && !isCritical(a.Type) && a.Type != alerts.TypeSymptom
	return open && !outlasted && !narrowed && !eased
}

func concernOf(a api.Attention, sinceMs int64) *pb.Concern {
	c := &pb.Concern{
		Key: a.Key, Kind: a.Kind, Name: a.Name, Text: a.Text, SinceMs: sinceMs,
		Type: a.Type, Applications: a.Applications.Names(), Muted: a.Muted != nil,
	}
	if a.LastFailure != nil {
		c.LastFailureMs = a.LastFailure.UnixMilli()
	}
	return c
}

// hasChanged ignores the text, whose counts and durations can change with every check.
func hasChanged(was, now *pb.Concern) bool {
	return now.LastFailureMs > was.LastFailureMs ||
		now.Muted != was.Muted ||
		now.Type != was.Type ||
		!slices.Equal(now.Applications, was.Applications)
}

// hasEscalated reports whether an alert has become critical, as when a suspect node dies.
func hasEscalated(was, now *pb.Concern) bool {
	return was.Type != "" && !isCritical(was.Type) && isCritical(now.Type) // older ledgers have no types
}

func isCritical(typ string) bool { return alerts.TypeOf(typ).Severity == alerts.Critical }
