package listener

import (
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Context lists the properties of a request's message, for [sdk.Adapter].
var Context = []string{
	"http.method", "http.path", "http.query", "http.query.", "http.caller", "http.remote_address", "http.header.", "http.status",
	"trace.traceparent", "trace.tracestate",
}

// maxQueryProperties limits the number of query parameters that get a property of their own.
const maxQueryProperties = 100

// connectionHeaders describe one connection or one transfer, not the message.
var connectionHeaders = []string{"connection", "content-length", "expect", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade"}

// isCredential reports whether a header name, in lowercase, suggests a credential.
func isCredential(name string) bool {
	for _, part := range []string{"authorization", "cookie", "signature", "hmac", "secret", "password", "api-key", "apikey", "subscription-key"} {
		if strings.Contains(name, part) {
			return true
		}
	}
	return strings.HasSuffix(name, "token") && !strings.Contains(name, "idempotency")
}

// properties returns the properties of a request's message.
func (l *location) properties(r *http.Request, caller string) map[string]string {
	remote, _, _ := net.SplitHostPort(r.RemoteAddr)
	out := map[string]string{"http.method": r.Method, "http.path": r.URL.Path, "http.remote_address": remote, "http.header.host": r.Host}
	if caller != "" {
		out["http.caller"] = caller
	}
	for name, values := range r.Header {
		name = strings.ToLower(name)
		hidden := isCredential(name) || strings.EqualFold(name, l.signature.Header)
		if !hidden && name != "traceparent" && name != "tracestate" && !slices.Contains(connectionHeaders, name) {
			out["http.header."+name] = strings.Join(values, ", ")
		}
	}
	addQuery(out, r.URL.RawQuery)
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

// The formats of W3C Trace Context. Versions after 00 may add fields to traceparent.
var (
	traceparentFormat = regexp.MustCompile(`^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}(-[!-~]{0,200})?$`)
	tracestateMember  = regexp.MustCompile(`^[a-z0-9][a-z0-9_*/@-]{0,255}=[ -+\--<>-~]{1,256}$`)
)

func addTrace(out map[string]string, h http.Header) {
	parents := h.Values("Traceparent")
	if len(parents) != 1 {
		return
	}
	m := traceparentFormat.FindStringSubmatch(parents[0])
	if m == nil || m[1] == "ff" || m[1] == "00" && m[4] != "" || strings.Trim(m[2], "0") == "" || strings.Trim(m[3], "0") == "" {
		return
	}
	out["trace.traceparent"] = parents[0]
	var members []string
	for member := range strings.SplitSeq(strings.Join(h.Values("Tracestate"), ","), ",") {
		if member = strings.Trim(member, " \t"); member == "" {
			continue
		}
		if members = append(members, member); len(members) > 32 || !tracestateMember.MatchString(member) {
			return
		}
	}
	if len(members) > 0 {
		out["trace.tracestate"] = strings.Join(members, ",")
	}
}
