//go:build linux

package tables

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// observe does what an operator would: it reads the alerts and events, and resumes messages.
func (r *run) observe(ctx context.Context, c *api.Client) error {
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	r.alerts = status.Attention
	for _, tb := range r.tables {
		for _, text := range r.alertsOf(tb) {
			if tb.mode == noisyUnversioned && strings.Contains(text, "changes were not sent") {
				tb.changeAlerts = slices.Compact(append(tb.changeAlerts, text))
			}
			if strings.Contains(text, "still lists") {
				tb.stayAlerts = slices.Compact(append(tb.stayAlerts, text))
			}
		}
	}
	events, err := c.Events(ctx, r.lastEvent)
	for _, e := range events {
		switch r.lastEvent = e.Index; {
		case e.Kind == api.NoticePossibleDuplicate:
			r.duplicates = append(r.duplicates, e.Text)
		case e.Kind == api.NoticeDeliveryInferred && aboutIdenticalRow.MatchString(e.Text):
			r.inferred = append(r.inferred, e.Text)
		case e.Cause == "lease": // machine load alone can cause that
			r.noteCrash(e.At, nil)
		}
	}
	return cmp.Or(err, r.noteDuplicateAlerts(ctx, c), r.resumeExpected(ctx, c))
}

// resumeExpected handles the only suspensions that may hold a row back: the row was deleted in flight
// and its key is in use again, it was edited during consecutive deliveries, or it was edited without version columns.
func (r *run) resumeExpected(ctx context.Context, c *api.Client) error {
	list, err := c.Messages(ctx, api.MessageFilter{Limit: api.MaxMessages})
	if err != nil {
		return err
	}
	for _, m := range list.Messages {
		for _, tb := range r.tables {
			var id int
			if _, err := fmt.Sscanf(m.Key, cmp.Or(tb.twinOf, tb.name)+":id=%d", &id); err != nil || m.State != api.MessageSuspended || len(r.alertsOf(tb)) == 0 {
				continue
			}
			edited := strings.Contains(m.Reason, "changed during every delivery") || tb.mode == purging && strings.Contains(m.Reason, "changed during delivery")
			if m.Location != tb.location() || !tb.recreated(id) && !edited {
				continue
			}
			if tb.mode == purging && strings.Contains(m.Reason, "even one that already has it") {
				r.duplicates = append(r.duplicates, m.Location+": "+m.ID)
			}
			r.logf("resuming %s: %s", m.Key, m.Reason)
			if _, err := c.ResumeMessages(ctx, api.MessageCommand{IDs: []string{m.ID}}); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteDuplicateAlerts finds the messages whose rows may be repeated according to an alert.
func (r *run) noteDuplicateAlerts(ctx context.Context, c *api.Client) error {
	for _, a := range r.alerts {
		if a.Kind != "location" || !strings.Contains(a.Text, "duplicate rows") {
			continue
		}
		list, err := c.Messages(ctx, api.MessageFilter{Location: a.Name, History: true, Limit: api.MaxMessages})
		if err != nil {
			return err
		}
		for _, m := range list.Messages {
			if report := a.Name + ": " + m.ID; strings.Contains(a.Text, m.Name) && !slices.Contains(r.duplicates, report) {
				r.duplicates = append(r.duplicates, report)
			}
		}
	}
	return nil
}

func (r *run) alertsOf(tb *table) (texts []string) {
	for _, a := range r.alerts {
		if strings.Contains(a.Text, tb.location()) {
			texts = append(texts, a.Text)
		}
	}
	return texts
}

// aboutIdenticalRow matches the notice that a row has counted as an earlier one. A procedure's rows are requests.
var aboutIdenticalRow = regexp.MustCompile(`an identical (item|request)`)

// aboutGap matches an alert about rows that a cursor has passed.
var aboutGap = regexp.MustCompile(`rows appeared behind the cursor.*position`)

func (r *run) judge(tb *table) []string {
	return tb.judge(reports{
		changed:    tb.changeAlerts,
		inferred:   r.inferred,
		stayed:     tb.stayAlerts,
		gap:        slices.ContainsFunc(r.alertsOf(tb), aboutGap.MatchString),
		duplicates: slices.DeleteFunc(slices.Clone(r.duplicates), func(text string) bool { return !strings.Contains(text, tb.location()) }),
	})
}
