package listener

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	sensitive "github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
)

// Context lists the properties of a request's message, for [sdk.Adapter].
var Context = []string{
	"http.method", "http.path", "http.query", "http.query.", "http.caller", "http.remote_address", "http.header.", "http.status",
	"http.decoded", "http.name", "http.form.", "http.file_field", "http.file_number", "http.file_count", recordProperty,
	tracecontext.ParentProperty, tracecontext.StateProperty,
}

// maxQueryProperties limits the number of query parameters that get a property of their own.
const maxQueryProperties = 100

// connectionHeaders describe one connection or one transfer, not the message.
var connectionHeaders = []string{"connection", "content-length", "expect", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade"}

// properties returns the properties of a request's message.
func (l *location) properties(r *http.Request, caller string) map[string]string {
	remote, _, _ := net.SplitHostPort(r.RemoteAddr)
	out := map[string]string{"http.method": r.Method, "http.path": r.URL.Path, "http.remote_address": remote, "http.header.host": r.Host}
	if caller != "" {
		out["http.caller"] = caller
	}
	for name, values := range r.Header {
		name = strings.ToLower(name)
		hidden := sensitive.IsWithheldHeader(name) || strings.EqualFold(name, l.signature.Header) || strings.EqualFold(name, l.p.TokenIn.Header)
		if !hidden && name != tracecontext.ParentHeader && name != tracecontext.StateHeader && !slices.Contains(connectionHeaders, name) {
			out["http.header."+name] = strings.Join(values, ", ")
		}
	}
	addQuery(out, l.query(r))
	addTrace(out, r.Header)
	return out
}

// addQuery adds the query as it was sent, and the first value of each parameter. It omits
// access_token, which RFC 6750 defines as another way to send a bearer token.
func addQuery(out map[string]string, query string) {
	if query == "" {
		return
	}
	var kept []string
	for pair := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(pair, "=")
		name, badName := url.QueryUnescape(name)
		value, badValue := url.QueryUnescape(value)
		if name == "access_token" {
			continue
		}
		kept = append(kept, pair)
		if _, seen := out["http.query."+name]; !seen && name != "" && badName == nil && badValue == nil && len(kept) <= maxQueryProperties {
			out["http.query."+name] = value
		}
	}
	out["http.query"] = strings.Join(kept, "&")
}

// addTrace adds the W3C trace context. Several traceparent headers are invalid.
func addTrace(out map[string]string, h http.Header) {
	if parents := h.Values(tracecontext.ParentHeader); len(parents) == 1 {
		tracecontext.Set(out, parents[0], strings.Join(h.Values(tracecontext.StateHeader), ","))
	}
}
