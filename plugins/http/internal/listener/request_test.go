package listener

import (
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/spooldir"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
)

const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

func TestPropertiesDescribeTheRequestWithoutCredentials(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"path": "/in/*", "auth": "bearer", "callers": []tree{{"name": "acme", "token": "hush"}}})
	results := r.post("/in/a%20b?x=1%262&access_token=hush&x=3", "\xff\x00body", "Authorization", "Bearer hush", "Proxy-Authorization", "hush", "Cookie", "hush",
		"X-Api-Key", "hush", "X-Gitlab-Token", "hush", "Stripe-Signature", "hush", "Content-Type", "text/xml", "User-Agent", "test",
		"X-Tag", "a", "X-Tag", "b", "Traceparent", traceparent, "Tracestate", "a=1", "Tracestate", "b=2")
	request, part := r.accept("in")
	want := map[string]string{
		"http.method": "POST", "http.path": "/in/a b", "http.query": "x=1%262&x=3", "http.query.x": "1&2", "http.caller": "acme", "http.remote_address": "127.0.0.1",
		"http.header.host": r.address, "http.header.content-type": "text/xml", "http.header.user-agent": "test", "http.header.x-tag": "a, b",
		"trace.traceparent": traceparent, "trace.tracestate": "a=1,b=2",
	}
	if !maps.Equal(request.Context, want) || string(part.Content) != "\xff\x00body" || part.ContentType != "text/xml" {
		t.Errorf("got %v and %+v, want %v", request.Context, part, want)
	}
	if got := r.want(<-results, 202, ""); got.header.Get("Fairlead-Message-Id") != "m1" || got.body != "" {
		t.Errorf("got %+v, want the message ID and no body", got)
	}
}

func TestInvalidTraceContextIsIgnored(t *testing.T) {
	for _, c := range []struct {
		parents []string
		state   string
		want    int
	}{
		{[]string{traceparent}, "a=1", 2},
		{[]string{traceparent}, "A=1", 1},
		{[]string{traceparent, traceparent}, "a=1", 0},
		{[]string{strings.ToUpper(traceparent)}, "a=1", 0},
		{nil, "a=1", 0},
	} {
		got := map[string]string{}
		if addTrace(got, http.Header{"Traceparent": c.parents, "Tracestate": {c.state}}); len(got) != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func FuzzQueryAndTrace(f *testing.F) {
	f.Add("a=1&access%5Ftoken=x&%zz&=", traceparent, "a=1, b@c=2")
	f.Fuzz(func(t *testing.T, query, parent, state string) {
		got := map[string]string{}
		addQuery(got, query)
		addTrace(got, http.Header{"Traceparent": {parent}, "Tracestate": {state}})
		_, token := got["http.query.access_token"]
		if token || len(got) > maxQueryProperties+3 || strings.ContainsAny(got["trace.traceparent"]+got["trace.tracestate"], "\r\n") {
			t.Errorf("got %q", got)
		}
	})
}

func TestOutcomesBecomeResponses(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"accepted_status": 204})
	reply := func(status string) *sdk.Response {
		return &sdk.Response{ContentType: "text/xml", Body: []byte("<reply/>"), Context: map[string]string{"http.status": status}}
	}
	lost := &sdk.Response{Lost: "db1.internal"}
	for _, c := range []struct {
		outcome    sdk.Outcome
		response   *sdk.Response
		status     int
		code, body string
	}{
		{sdk.Accepted, nil, 204, "", ""},
		{sdk.Accepted, reply("201"), 201, "", "<reply/>"},
		{sdk.Accepted, reply(""), 200, "", "<reply/>"},
		{sdk.Accepted, reply("101"), 200, "", "<reply/>"},
		{sdk.Accepted, lost, 202, "", ""},
		{sdk.Rejected, reply("500"), 500, "", "<reply/>"}, // a SOAP fault
		{sdk.Rejected, reply("200"), 500, "", "<reply/>"},
		{sdk.Rejected, reply("302"), 422, "rejected", ""},
		{sdk.Rejected, lost, 422, "rejected", ""},
		{sdk.Rejected, nil, 422, "rejected", ""},
		{sdk.Conflict, nil, 422, "key_reused", ""},
		{sdk.Unavailable, nil, 503, "unavailable", ""},
		{sdk.Undecided, nil, 504, "undecided", ""},
	} {
		results := r.post("/in", "body", "Idempotency-Key", "k")
		r.Answer(r.NextRequest("in"), sdk.Answer{Outcome: c.outcome, Reason: "db1.internal", Response: c.response})
		got := r.want(<-results, c.status, c.code)
		if c.code == "" && got.body != c.body || c.body != "" && got.header.Get("Content-Type") != "text/xml" || strings.Contains(fmt.Sprint(got), "db1") {
			t.Errorf("%+v: got %+v", c, got)
		}
		if (got.header.Get("Fairlead-Reply") == "lost") != (c.outcome == sdk.Accepted && c.response == lost) {
			t.Errorf("%+v: got headers %v", c, got.header)
		}
	}
}

func TestReasonsAndReplyHeadersNeedASetting(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"error_details": true, "reply_headers": []string{"Location", "X-Bad"}})
	results := r.post("/in", "")
	r.Answer(r.NextRequest("in"), sdk.Answer{Outcome: sdk.Rejected, Reason: "line 3 is wrong"})
	if got := <-results; !strings.Contains(got.body, "line 3 is wrong") {
		t.Errorf("got %+v, want the reason", got)
	}
	results = r.post("/in", "")
	r.Answer(r.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted, Response: &sdk.Response{Body: []byte("<html>"), Context: map[string]string{
		"http.header.location": "/7", "http.header.set-cookie": "a", "http.header.x-bad": "a\r\nX-More: b", "http.header.content-encoding": "br",
	}}})
	h := (<-results).header
	if h.Get("Location") != "/7" || h.Get("Content-Encoding") != "br" || h.Get("Set-Cookie")+h.Get("X-Bad")+h.Get("X-More")+h.Get("Content-Type") != "" {
		t.Errorf("got headers %v", h)
	}
}

func TestIdempotencyKeys(t *testing.T) {
	t.Parallel()
	r := start(t, tree{
		"auth": "bearer", "callers": []tree{{"name": "a", "token": "old"}, {"name": "a", "token": "new"}, {"name": "b", "token": "other"}},
		"idempotency": tree{"header": "X-Id", "remember": "72h", "required": true},
	})
	first := r.deliver("in", "/in", "body", "Authorization", "Bearer old", "X-Id", "7")
	if first.Remember != 72*time.Hour {
		t.Errorf("the key is remembered for %s, want 72h", first.Remember)
	}
	for _, c := range []struct {
		path, body, token, key string
		sameKey, sameContent   bool
	}{
		{"/in", "body", "new", `"7"`, true, true},
		{"/in", "other", "old", "7", true, false},
		{"/in?x", "body", "old", "7", true, false},
		{"/in", "body", "other", "7", false, true},
	} {
		got := r.deliver("in", c.path, c.body, "Authorization", "Bearer "+c.token, "X-Id", c.key)
		if (got.Key == first.Key) != c.sameKey || (got.Fingerprint == first.Fingerprint) != c.sameContent {
			t.Errorf("%+v: got %+v after %+v", c, got, first)
		}
	}
	for _, headers := range [][]string{nil, {"X-Id", ""}, {"X-Id", "1", "X-Id", "2"}, {"X-Id", "é"}, {"X-Id", strings.Repeat("k", 256)}} {
		r.want(<-r.post("/in", "", append(headers, "Authorization", "Bearer old")...), 400, "invalid_key")
	}
}

func TestRepeatGets409WhileTheFirstIsInFlight(t *testing.T) {
	t.Parallel()
	r := start(t, nil)
	first := r.dial("POST /in HTTP/1.1\nHost: x\nIdempotency-Key: k\nContent-Length: 0\n\n")
	request := r.NextRequest("in")
	first.CloseWrite() // looks like a disconnect, which must not end the request
	r.want(<-r.post("/in", "", "Idempotency-Key", "k"), 409, "in_progress")
	r.Answer(request, accepted)
	r.want(first.result(), 202, "")
}

func TestPausedLocationAnswers503BeforeTheUpload(t *testing.T) {
	t.Parallel()
	r := start(t, nil)
	r.deliver("in", "/in", "")
	r.Pause("in", true)
	var got result
	await.Until(t, "the pause refuses requests", func() bool {
		conn := r.dial("POST /in HTTP/1.1\nHost: x\nExpect: 100-continue\nContent-Length: 1\n\n")
		defer conn.Close()
		got = conn.result()
		return got.status != 100
	})
	r.want(got, 503, "not_accepting")
}

func TestBadRequestsNeverBecomeMessages(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"max_body_size": 10})
	const head, chunked = "POST /in HTTP/1.1\nHost: x\n", "POST /in HTTP/1.1\nHost: x\nTransfer-Encoding: chunked\n\n"
	for _, c := range []struct {
		text   string
		status int
		code   string
	}{
		{head + "Content-Length: 5\n\nabc", 400, "incomplete_body"},
		{chunked + "3\nabc\n", 400, "incomplete_body"},
		{chunked + "3\nabc\nzz\n", 400, "incomplete_body"},
		{chunked + "6\nabcdef\n6\nabcdef\n0\n\n", 413, "too_large"},
		{head + "Expect: 100-continue\nContent-Length: 11\n\n", 413, "too_large"},
		{head + "Content-Length: 1\nContent-Length: 2\n\nab", 400, ""},
		{head + "X-Long: " + strings.Repeat("x", 2*httpserver.MaxHeaderBytes) + "\n\n", 431, ""},
		{"GET /in HTTP/1.1\nHost: x\n\n", 405, "method_not_allowed"},
		{"POST /other HTTP/1.1\nHost: x\n\n", 404, "not_found"},
		{"POST /in/%2e%2e/x HTTP/1.1\nHost: x\n\n", 400, "invalid_path"},
	} {
		conn := r.dial(c.text)
		conn.CloseWrite()
		r.want(conn.result(), c.status, c.code)
	}
	r.deliver("in", "/in", "0123456789")
}

func TestSlowBodyTimesOut(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"read_timeout": "20ms"})
	r.want(r.dial("POST /in HTTP/1.1\nHost: x\nContent-Length: 5\n\nabc").result(), 408, "slow_body")
}

func TestSlowClientsTakeNoSlots(t *testing.T) {
	t.Parallel()
	r := start(t, nil)
	var slow *rawConn
	for range 4 {
		slow = r.dial("POST /in HTTP/1.1\nHost: x\nExpect: 100-continue\nTransfer-Encoding: chunked\n\n")
		r.want(slow.result(), 100, "")
		slow.send("2\nsl\n")
	}
	r.deliver("in", "/in", "quick")
	slow.send("2\now\n0\n\n")
	if _, part := r.accept("in"); string(part.Content) != "slow" {
		t.Errorf("got %q, want both chunks", part.Content)
	}
	r.want(slow.result(), 202, "")
}

func TestLargeBodiesShareMaxBuffered(t *testing.T) {
	t.Parallel()
	const size = 100 << 10
	r := start(t, tree{"max_body_size": size, "max_buffered": size})
	large := strings.Repeat("0123456789", size/10)
	first := r.post("/in", large)
	request := r.NextRequest("in")
	r.want(r.dial(fmt.Sprintf("POST /in HTTP/1.1\nHost: x\nContent-Length: %d\n\n%s", maxInMemory+1, large[:maxInMemory+1])).result(), 503, "buffer_full")
	r.deliver("in", "/in", "small")
	r.Answer(request, accepted)
	r.want(<-first, 202, "")
	r.deliver("in", "/in", large)
}

func TestLargeBodyNeedsTheSpool(t *testing.T) {
	t.Setenv(spooldir.Env, filepath.Join(t.TempDir(), "missing"))
	r := start(t, nil)
	r.deliver("in", "/in", strings.Repeat("x", maxInMemory))
	r.want(<-r.post("/in", strings.Repeat("x", maxInMemory+1)), problemNoSpace.status, problemNoSpace.code)
}

func TestRefusalsAreLoggedOnceAMinute(t *testing.T) {
	var log refusalLog
	now := time.Now()
	got := fmt.Sprint(log.count("a", now), log.count("a", now), log.count("b", now), log.count("a", now), log.count("a", now.Add(time.Minute)))
	if got != "1 0 1 0 3" {
		t.Errorf("logged counts %s, want 1 0 1 0 3", got)
	}
}
