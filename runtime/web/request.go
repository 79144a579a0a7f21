package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// extraTimeout limits the wait for data that a page can do without, so that a node that hangs
// cannot make the console useless.
const extraTimeout = 3 * time.Second

// request is a request for a page, with the data that most pages need.
type request struct {
	*http.Request

	*pages
	query  url.Values
	zone   *time.Location // the browser's
	may    permissions
	status *api.Status // never nil
	health *health.Index
	notes  []api.Attention // the alerts that need no action, which status omits
	events []api.Event
	// traffic is never nil. It is empty if the backend cannot provide it.
	traffic func() *api.TrafficSummary
}

// newRequest returns a usable request even with an error.
func (p *pages) newRequest(httpRequest *http.Request) (*request, error) {
	r := &request{Request: httpRequest, pages: p, query: httpRequest.URL.Query(), may: permissionsOf(httpRequest).restrict(p.backend), status: &api.Status{}}
	r.zone = zoneOf(httpRequest)
	r.traffic = sync.OnceValue(r.loadTraffic)
	status, err := p.backend.Status(alerts.WithZone(r.Context(), r.zone))
	if err == nil {
		*r.status = *status
		r.status.Attention = alerts.WithoutSymptoms(status.Attention)
		r.filterStatus()
		r.events, err = p.backend.Events(r.Context(), 0)
	}
	if !r.status.Cluster.Quorum {
		r.may = r.may.withoutQuorum()
	}
	r.health = health.NewIndex(r.status)
	r.notes = alerts.Informational(r.status.Attention)
	r.status.Attention = alerts.Actionable(r.status.Attention)
	return r, err
}

// extra calls an optional interface of the backend. It returns the zero value if the backend lacks
// the interface or the call fails.
func extra[I, T any](r *request, call func(I, context.Context) (T, error)) (result T) {
	backend, ok := r.backend.(I)
	if !ok {
		return result
	}
	ctx, cancel := context.WithTimeout(r.Context(), extraTimeout)
	defer cancel()
	got, err := call(backend, ctx)
	if err != nil {
		r.log.Debug("console page is incomplete", "path", r.URL.Path, "error", err)
		return result
	}
	return got
}

// required calls an optional interface of the backend for a page that cannot do without it.
func required[I, T any](r *request, call func(I, context.Context) (T, error)) (result T, err error) {
	backend, ok := r.backend.(I)
	if !ok && api.RoleOf(r.Request) == api.RoleLimited {
		return result, &api.Problem{Type: api.TypeRefused, Status: http.StatusForbidden, Detail: "This page needs a cluster-wide role."}
	}
	if !ok {
		return result, api.NotFound("This node does not provide %s.", r.URL.Path)
	}
	return call(backend, r.Context())
}

func (r *request) loadTraffic() *api.TrafficSummary {
	if summary := extra(r, api.TrafficReader.TrafficSummary); summary != nil {
		return summary
	}
	return &api.TrafficSummary{}
}

// configuration is the current deployment without its secrets.
type configuration struct {
	*config.Deployment

	queues []api.QueueUse
}

// configurationCache saves decoding a large deployment for every page.
type configurationCache struct {
	mu      sync.Mutex
	from    *api.Configuration
	decoded configuration
}

// deployment returns the configuration, which is empty if the backend cannot provide it.
func (r *request) deployment() configuration {
	none := configuration{Deployment: &config.Deployment{}}
	from := extra(r, api.ConfigurationReader.Configuration)
	if from == nil {
		return none
	}
	cache := &r.configuration
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cache.from != from {
		d, err := config.DecodeDeployment(from.Deployment)
		if err != nil {
			r.log.Error("cannot show the deployment in the console", "error", err)
			return none
		}
		cache.from, cache.decoded = from, configuration{d, from.Queues}
	}
	return cache.decoded
}

// link returns the current page's address with the given parameters changed. An empty value removes
// a parameter.
func (r *request) link(namesAndValues ...string) string {
	q := r.URL.Query()
	for pair := range slices.Chunk(namesAndValues, 2) {
		if q.Set(pair[0], pair[1]); pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return (&url.URL{Path: r.URL.Path, RawQuery: q.Encode()}).String()
}

// named returns the element of a list that the request's path names.
func named[T any](r *request, noun string, all []T, name func(*T) string) (*T, error) {
	for i := range all {
		if name(&all[i]) == r.PathValue("name") {
			return &all[i], nil
		}
	}
	return nil, api.NotFound("There is no %s %q.", noun, r.PathValue("name"))
}

// tab is a link to one of several views of a page.
type tab struct {
	Label, Href string
	Current     bool
}
