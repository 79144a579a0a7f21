package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// auditRecorder is a [Backend] that records audit events, with the context's [Caller] as their actor.
type auditRecorder interface {
	RecordAudit(ctx context.Context, e audit.Event)
}

// withAudit records a request's event before the first byte of its response, so that nothing leaves the
// node unrecorded. That event is the one that the handler has noted, or else that of the route.
func (s *Server) withAudit(rec *recorder, r *http.Request) *http.Request {
	backend, ok := s.backend.(auditRecorder)
	if !ok {
		return r
	}
	pending := &audit.Pending{}
	ctx := audit.WithPending(r.Context(), pending)
	route := s.router.routeFor(r)
	rec.beforeResponse = func(status int) {
		if kind := eventOf(route); kind != "" && status == http.StatusOK {
			audit.Note(ctx, describeRequest(kind, r, route))
		}
		e := pending.Take()
		switch {
		case e == nil:
		case e.User != "":
			backend.RecordAudit(WithCaller(ctx, callerName(e.User, r)), *e)
		default:
			backend.RecordAudit(ctx, *e)
		}
	}
	return r.WithContext(ctx)
}

// eventOf returns the kind of event that the server records for a route, or "".
func eventOf(route routes.Route) string {
	if slices.Contains(route.Media, "text/csv") {
		return audit.Exported
	}
	return route.Event
}

// Parameters whose values an event may have, and those that may have personal data.
var (
	auditedParams = []string{"application", "location", "port", "adapter", "kind", "state", "outcome", "notice", "since", "until"}
	searchParams  = []string{"text", "search", "sha256", "where", "id"}
)

func describeRequest(kind string, r *http.Request, route routes.Route) audit.Event {
	e := audit.Event{Kind: kind}
	query := r.URL.Query()
	details := []string{r.URL.Path}
	for _, name := range auditedParams {
		if query.Has(name) {
			details = append(details, fmt.Sprintf("%s %.100s", name, strings.Join(query[name], " ")))
		}
	}
	if slices.ContainsFunc(searchParams, query.Has) {
		details = append(details, "with a search")
	}
	e.Text = strings.Join(details, ", ")
	for _, object := range []string{"application", "location", "port"} {
		if name := query.Get(object); name != "" {
			e.Subject = apitypes.EventSubject{Kind: object, Name: fmt.Sprintf("%.100s", name)}
		}
	}
	if route.Access == routes.ByApplication {
		e.Subject = apitypes.EventSubject{Kind: "application", Name: nameIn(r, route.Pattern)}
	}
	return e
}

// callerName returns how an authenticated user appears in events.
func callerName(user string, r *http.Request) string {
	if fromLoopback(r) || !remoteIP(r).IsValid() {
		return user
	}
	return user + " from " + remoteIP(r).String()
}
