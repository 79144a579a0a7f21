package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/profiling"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Profiler is a [Backend] that can profile its node and the adapters on it.
type Profiler interface {
	// Pprof returns a profile in pprof's format.
	Pprof(ctx context.Context, r PprofRequest) ([]byte, error)
}

// PprofRequest selects a process and one of its profiles.
type PprofRequest struct {
	// Kind is cpu, heap, allocs or goroutine.
	Kind string
	// Seconds is the length of a CPU profile. The default is 30.
	Seconds int
	// Adapter is empty for the node itself. Host is needed if several hosts run the adapter.
	Adapter, Host string
}

// Duration returns the time that the profile takes to record.
func (r PprofRequest) Duration() time.Duration {
	if r.Kind != profiling.CPU {
		return 0
	}
	return time.Duration(cmp.Or(r.Seconds, 30)) * time.Second
}

var getPprof = newRoute(routes.Route{
	Pattern: "GET /v1/pprof", ID: "getPprof", Role: RoleAdmin, Access: routes.Cluster, Event: audit.Exported,
	Summary: "Download a pprof profile of this node or of one of its adapters.",
	Details: "The status is 409 if the process is already being profiled, or if the adapter does not support profiling.",
	Media:   []string{binaryType},
	Params: []routes.Param{
		{Name: "kind", Type: "", Values: []string{"cpu", "heap", "allocs", "goroutine"}, Description: "The kind of profile. The default is heap."},
		{Name: "seconds", Type: 0, Description: "The length of a CPU profile, at most 120. The default is 30."},
		{Name: "adapter", Type: "", Description: "Profile this adapter instead of the node."},
		{Name: "host", Type: "", Description: "The adapter's host, if several hosts on this node run it."},
	},
}, servePprof)

func servePprof(s *Server) (http.Handler, bool) {
	profiler, ok := s.backend.(Profiler)
	return s.timed(http.MethodGet, profiling.MaxDuration+requestTimeout, func(w http.ResponseWriter, r *http.Request) {
		var data []byte
		request, err := parsePprof(r.URL.Query())
		if err == nil {
			data, err = profiler.Pprof(r.Context(), request)
		}
		if err != nil {
			s.fail(w, r, err)
			return
		}
		w.Header().Set("Content-Type", binaryType)
		_, _ = w.Write(data)
	}), ok
}

func parsePprof(q url.Values) (PprofRequest, error) {
	seconds, err := strconv.ParseInt(cmp.Or(q.Get("seconds"), "0"), 10, 32)
	r := PprofRequest{Kind: cmp.Or(q.Get("kind"), "heap"), Seconds: int(seconds), Adapter: q.Get("adapter"), Host: q.Get("host")}
	switch {
	case err != nil:
		return r, BadRequest("invalid seconds %q: use a whole number up to %.0f", q.Get("seconds"), profiling.MaxDuration.Seconds())
	case r.Seconds != 0 && r.Kind != profiling.CPU:
		return r, BadRequest("seconds applies only to a CPU profile")
	case r.Host != "" && r.Adapter == "":
		return r, BadRequest("specify which adapter of host %s to profile", r.Host)
	}
	if err := profiling.Validate(r.Kind, r.Duration()); err != nil {
		return r, BadRequest("%v", err)
	}
	return r, nil
}

var _ Profiler = (*Client)(nil)

// Pprof implements Profiler.
func (c *Client) Pprof(ctx context.Context, r PprofRequest) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	q := url.Values{"kind": {r.Kind}, "seconds": {strconv.Itoa(r.Seconds)}, "adapter": {r.Adapter}, "host": {r.Host}}
	return c.file(ctx, http.MethodGet, getPprof.path()+"?"+q.Encode(), binaryType, nil)
}
