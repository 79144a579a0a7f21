package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// maxListedEvents limits a list. An export has no limit.
const maxListedEvents = 10_000

// eventSearcher is a [Backend] that keeps events in a journal.
type eventSearcher interface {
	// ExportEvents calls emit for each matching event, latest first, and stops at emit's first error.
	ExportEvents(ctx context.Context, f apitypes.EventFilter, emit func(Event) error) error
	// EventCoverage returns what an answer to the filter would lack now.
	EventCoverage(ctx context.Context, f apitypes.EventFilter) *apitypes.Coverage
}

var searchEvents = newRoute(routes.Route{
	Pattern: "GET /v1/events/search", ID: "searchEvents", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the events of a period from the journal, including sign-ins and exports.",
	Query:   apitypes.EventFilter{}, Reply: apitypes.EventList{},
}, read(func(r *http.Request, b eventSearcher) (any, error) {
	f, err := eventFilterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return latestEvents(r.Context(), b, f)
}))

func latestEvents(ctx context.Context, b eventSearcher, f apitypes.EventFilter) (*apitypes.EventList, error) {
	list := &apitypes.EventList{Events: []Event{}, Coverage: b.EventCoverage(ctx, f)}
	err := b.ExportEvents(ctx, f, func(e Event) error {
		if len(list.Events) == maxListedEvents {
			return errExportLimit
		}
		list.Events = append(list.Events, e)
		return nil
	})
	if errors.Is(err, errExportLimit) {
		gap := fmt.Sprintf("only the latest %d events are listed; choose a shorter period, or export it as CSV", maxListedEvents)
		list.Coverage.Gaps = slices.Insert(list.Coverage.Gaps, 0, gap)
		list.Coverage.Complete = false
	} else if err != nil {
		return nil, err
	}
	slices.SortStableFunc(list.Events, func(a, b Event) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Index, b.Index)) })
	return list, nil
}

var exportEvents = newRoute(routes.Route{
	Pattern: "GET /v1/events/export", ID: "exportEvents", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Export the events of a period, latest first, as CSV that is safe to open in a spreadsheet.",
	Details: "If the export fails after it has started, the connection is aborted.",
	Media:   []string{"text/csv"},
	Query:   apitypes.EventFilter{},
	Headers: exportHeaders,
}, func(s *Server) (http.Handler, bool) {
	b, ok := s.backend.(eventSearcher)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.exportEvents(w, r, b) }), ok
})

func (s *Server) exportEvents(w http.ResponseWriter, r *http.Request, b eventSearcher) {
	if !s.allow(w, r, http.MethodGet) {
		return
	}
	f, err := eventFilterOf(r.URL.Query())
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.streamCSV(w, r, csvExport{
		name: exportName("events", MessageFilter{Since: f.Since, Until: f.Until}), columns: eventColumns,
		coverage: func(ctx context.Context) (*apitypes.Coverage, error) { return b.EventCoverage(ctx, f), nil },
		rows: func(ctx context.Context, write func([]string) error) error {
			return b.ExportEvents(ctx, f, func(e Event) error { return write(eventRow(&e)) })
		},
	})
}

var eventColumns = []string{
	"time", "kind", "by", "subject_kind", "subject", "message", "application", "host", "group", "node", "from", "to", "cause", "text", "index",
}

func eventRow(e *Event) []string {
	return []string{
		csvTime(&e.At), e.Kind, e.By, e.Subject.Kind, e.Subject.Name, e.Subject.Message, e.Application,
		e.Host, e.Group, e.Node, e.From, e.To, e.Cause, e.Text, strconv.FormatUint(e.Index, 10),
	}
}

func eventFilterOf(q url.Values) (apitypes.EventFilter, error) {
	f := apitypes.EventFilter{Kind: q.Get("kind"), Group: q.Get("group"), Node: q.Get("node")}
	if err := checkParams(q, "since", "until", "kind", "group", "node"); err != nil {
		return f, err
	}
	for _, name := range []string{"kind", "group", "node"} {
		q.Del(name)
	}
	period, err := filterOf(q)
	if err == nil {
		_, err = period.Matcher()
	}
	f.Since, f.Until = period.Since, period.Until
	return f, err
}

func eventQuery(f apitypes.EventFilter) url.Values {
	q := queryOf(MessageFilter{Since: f.Since, Until: f.Until})
	for name, value := range map[string]string{"kind": f.Kind, "group": f.Group, "node": f.Node} {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q
}

// SearchEvents returns the matching events in the journal.
func (c *Client) SearchEvents(ctx context.Context, f apitypes.EventFilter) (*apitypes.EventList, error) {
	return get[*apitypes.EventList](ctx, c, searchEvents.path(), eventQuery(f))
}

// EventExport is like SearchEvents, and returns any number of events as CSV.
func (c *Client) EventExport(ctx context.Context, f apitypes.EventFilter) (*Export, error) {
	return c.export(ctx, exportEvents.path()+"?"+eventQuery(f).Encode())
}
