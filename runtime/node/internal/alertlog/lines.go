package alertlog

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// recordedLine describes an alert from its record alone.
func recordedLine(c *pb.Concern) notify.Line {
	l := notify.Line{
		Key: c.GetKey(), Kind: c.GetKind(), Name: c.GetName(), Text: c.GetText(),
		Since: time.UnixMilli(c.GetSinceMs()).UTC(), Revision: c.GetRevision(),
	}
	if c.GetType() != alerts.TypeSymptom {
		l.Type = c.GetType()
	}
	l.Severity = alerts.TypeOf(l.Type).Severity
	if c.GetEndedMs() != 0 {
		l.Title = alerts.Recovery(l.Type, l.Kind, l.Name, l.Key)
	}
	return l
}

// currentAlerts returns the alerts in the status by key. Without them, notifications only lack details.
func (w *Watch) currentAlerts(ctx context.Context) map[string]api.Attention {
	ctx, cancel := context.WithTimeout(ctx, commitWithin)
	defer cancel()
	s, err := w.cfg.Status(ctx)
	if err != nil {
		return nil
	}
	byKey := map[string]api.Attention{}
	for _, a := range s.Attention {
		byKey[a.Key] = a
	}
	return byKey
}

func (d destination) linesOf(notices []notice, r round) (begun, over []notify.Line) {
	for _, n := range notices {
		if n.resolved {
			over = append(over, n.line)
		} else {
			begun = append(begun, d.withDetails(n.line, r.current()[n.key]))
		}
	}
	return begun, over
}

// withDetails adds the fields that the ledger does not record, if the destination may still read them.
func (d destination) withDetails(l notify.Line, a api.Attention) notify.Line {
	mayRead := d.application == "" || a.Applications.Has(d.application)
	if a.Title == "" || !mayRead {
		return l
	}
	l.Title = a.Title
	l.Cause = a.Cause
	l.Action = a.Action
	l.Order = a.Order
	l.Description = a.Description
	if l.Reminder > 0 { // the recorded counts are a day old
		l.Text = a.Text
	}
	return l
}
