package send

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// statusFromPath answers /404 with 404.
func statusFromPath(w http.ResponseWriter, r *http.Request) {
	status, _ := strconv.Atoi(r.URL.Path[1:])
	w.Header().Set("Retry-After", "7")
	w.WriteHeader(status)
	fmt.Fprint(w, "unknown\ncustomer", strings.Repeat(" etc.", 1000))
}

func TestStatusCodes(t *testing.T) {
	server := serve(t, statusFromPath)
	for want, codes := range map[outcome][]int{
		delivered: {200, 201, 202, 204}, retry: {408, 425}, pause: {301, 307, 401, 407, 429, 503},
		permanent: {400, 403, 404, 409, 413, 422, 501}, inDoubt: {302, 303, 500, 502, 504, 599},
	} {
		for _, code := range codes {
			before, url := len(server.requests()), fmt.Sprintf("%s/%d", server.URL, code)
			err := expect(t, newSink(t, url), message("x"), want)
			server.wantRequests(t, before+1)
			if err != nil && (!strings.Contains(err.Error(), `"unknown customer`) || len(err.Error()) > 600) {
				t.Errorf("%d: the error must have the start of the body: %v", code, err)
			}
			if (sdk.RetryAfter(err) == 7*time.Second) != (want == pause) || sdk.IsTooLarge(err) != (code == 413) {
				t.Errorf("%d: waits %s, too large: %v", code, sdk.RetryAfter(err), sdk.IsTooLarge(err))
			}
			for _, override := range outcomes {
				expect(t, newSink(t, url, "on_status", object{string(override): []int{code}}), message("x"), override)
			}
		}
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	at := func(d time.Duration) string { return now.Add(d).Format(http.TimeFormat) }
	for _, c := range []struct {
		value, date string
		want        time.Duration
	}{
		{"30", "", 30 * time.Second}, {at(time.Minute), "", time.Minute}, {at(time.Hour), at(59 * time.Minute), time.Minute},
		{at(-time.Hour), "", 0}, {"-1", "", 0}, {"soon", "", 0}, {"99999999999999999999999", "", 15 * time.Minute},
	} {
		wait := netconf.RetryAfter(http.Header{"Retry-After": {c.value}, "Date": {c.date}}, now)
		if got := sdk.RetryAfter(sdk.Throttled(io.EOF, wait)); got != c.want {
			t.Errorf("Retry-After %q: got %s, want %s", c.value, got, c.want)
		}
	}
}

// http.Client would repeat each of these requests by itself.
func TestNoResendWhenAReusedConnectionBreaks(t *testing.T) {
	for _, c := range [][2]string{{"POST", "order"}, {"POST", ""}, {"GET", ""}} {
		server := serve(t, func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/break" {
				panic(http.ErrAbortHandler)
			}
		})
		s := newSink(t, server.URL+"/{{custom.path}}", "method", c[0])
		s.pool.maxIdle = time.Hour
		expect(t, s, message(c[1], "custom.path", "ok"), delivered)
		expect(t, s, message(c[1], "custom.path", "break"), inDoubt, "may have arrived")
		server.wantRequests(t, 2)
		if seen := server.requests(); seen[0].RemoteAddr != seen[1].RemoteAddr {
			t.Error("the connection was not reused")
		}
	}
}

// net/http marks a connection as closed a moment after reading from it has failed.
func TestNoRequestFollowsTheEndOfReading(t *testing.T) {
	server := serve(t, nil)
	s := newSink(t, server.URL)
	s.pool.maxIdle = time.Hour
	expect(t, s, message("1"), delivered)
	s.pool.idle[0].wire.endRead(io.EOF)
	expect(t, s, message("2"), delivered)
	if seen := server.requests(); len(seen) != 2 || seen[0].RemoteAddr == seen[1].RemoteAddr {
		t.Errorf("got %d requests, want 2 on different connections", len(seen))
	}
}

func TestClosedConnections(t *testing.T) {
	server := serve(t, nil)
	s := newSink(t, server.URL)
	s.pool.maxIdle = time.Hour
	expect(t, s, message("1"), delivered)
	server.CloseClientConnections()
	await.Receive(t, "the end of reading", s.pool.idle[0].wire.readEndedCh)
	expect(t, s, message("2"), delivered)

	s.pool.maxIdle = 0
	expect(t, s, message("3"), delivered)
	if seen := server.requests(); len(seen) != 3 || seen[1].RemoteAddr == seen[2].RemoteAddr {
		t.Errorf("got %d requests, want 3 with the last on a new connection", len(seen))
	}

	forward := adaptertest.NewForward(t, "", "")
	forward.Deny()
	expect(t, newSink(t, server.URL, "proxy", "http://"+forward.Addr), message("4"), pause, "proxy")
}

func TestRedirects(t *testing.T) {
	other := serve(t, nil)
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.Header().Set("Location", r.URL.Query().Get("to"))
			w.WriteHeader(status)
		} else if r.URL.Path == "/loop" {
			http.Redirect(w, r, "/loop", http.StatusTemporaryRedirect)
		}
	})
	for _, c := range []struct {
		path     string
		want     outcome
		requests int
	}{
		{"/302?to=/login", inDoubt, 1}, {"/303?to=/receipt", inDoubt, 1}, {"/301?to=/new", pause, 1},
		{"/307?to=/new", delivered, 2}, {"/308?to=" + server.URL + "/new", delivered, 2},
		{"/307?to=" + other.URL, pause, 1}, {"/307?id={{fairlead.id}}&to=" + other.URL, permanent, 1}, {"/loop", pause, 1 + maxRedirects},
	} {
		before := len(server.requests())
		expect(t, newSink(t, server.URL+c.path), message("order"), c.want)
		server.wantRequests(t, before+c.requests)
		if r := server.last(); r.Method != http.MethodPost || r.body != "order" {
			t.Errorf("%s: the last request was %s with %q", c.path, r.Method, r.body)
		}
	}
	other.wantRequests(t, 0)
}

func TestTimeoutIsInDoubt(t *testing.T) {
	t.Parallel()
	server := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	s := newSink(t, server.URL)
	s.props.Timeout = sdk.Duration(50 * time.Millisecond)
	var err error
	await.Until(t, "a request is written", func() bool { // a loaded machine may time out before that
		err = s.Send(t.Context(), message("x"))
		return !sdk.IsDisconnected(err)
	})
	if outcomeOf(err) != inDoubt || !strings.Contains(err.Error(), "timed out after 50ms") {
		t.Errorf("got %s: %v", outcomeOf(err), err)
	}
}

func TestResponseDuringUpload(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		fmt.Fprintf(conn, "HTTP/1.1 %s Early\r\nContent-Length: 0\r\n\r\n", r.URL.Path[1:])
		conn.Close()
	}))
	defer server.Close()
	s, m := newSink(t, server.URL+"/413"), message(strings.Repeat("x", 32<<20))
	for range 5 {
		expect(t, s, m, permanent, "413")
	}
	expect(t, newSink(t, server.URL+"/200"), m, inDoubt, "before the upload was complete")
}

func TestOnlyTheUserDeclaresIdempotence(t *testing.T) {
	server := serve(t, statusFromPath)
	again := message("x")
	again.Redelivered = true
	for idempotent, want := range map[bool]sdk.Arrival{false: sdk.Unknown, true: sdk.Repeatable} {
		s := newSink(t, server.URL+"/409", "idempotent", idempotent)
		if got, err := s.Probe(t.Context(), again); got != want || err != nil {
			t.Errorf("idempotent: %v: probe returned %v, %v", idempotent, got, err)
		}
		expect(t, s, message("x"), permanent)
		expect(t, s, again, map[bool]outcome{false: permanent, true: inDoubt}[idempotent])
	}
}

func TestResponses(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/csv")
		w.Header().Set("X-Receipt", "42")
		w.Header().Set("Set-Cookie", "session=1")
		switch r.URL.Path {
		case "/cut":
			w.Header().Set("Content-Length", "100")
		case "/large":
			w.Write(make([]byte, sdk.MaxResponseBytes))
		case "/refused":
			w.WriteHeader(http.StatusUnprocessableEntity)
		case "/failed":
			w.WriteHeader(http.StatusBadGateway)
		}
		fmt.Fprint(w, "a,b")
	})
	solicit := solicitor(t, server.URL+"/{{custom.path}}")
	for _, c := range []struct {
		path         string
		want         outcome
		status, lost string
	}{
		{"ok", delivered, "200", ""}, {"refused", permanent, "422", ""}, {"failed", inDoubt, "", ""},
		{"cut", inDoubt, "", ""}, {"large", delivered, "", "larger than the limit"},
	} {
		r, err := solicit("x", "", map[string]string{"custom.path": c.path})
		switch {
		case outcomeOf(err) != c.want || (r == nil) != (c.want == inDoubt):
			t.Errorf("%s: got %v, %v", c.path, r, err)
		case r == nil:
		case c.lost != "":
			if !strings.Contains(r.Lost, c.lost) || len(r.Body) > 0 {
				t.Errorf("%s: lost is %q, with %d bytes", c.path, r.Lost, len(r.Body))
			}
		case string(r.Body) != "a,b" || r.ContentType != "text/csv" || r.Context["http.status"] != c.status ||
			r.Context["http.header.x-receipt"] != "42" || r.Context["http.header.set-cookie"] != "":
			t.Errorf("%s: got %+v", c.path, r)
		}
	}
}

func TestErrorsShowNoSecrets(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		echo := fmt.Sprint(r.RequestURI, r.URL.Query(), r.Header["Authorization"], r.Header["X-Api-Key"], password)
		if r.Method == http.MethodPut { // not HTTP, so net/http quotes it
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			fmt.Fprint(conn, strings.ReplaceAll(echo, " ", "")+"\r\n\r\n")
			return
		}
		http.Error(w, echo, http.StatusBadRequest)
	})
	url := server.URL + "/hooks/CANARY-in-the-path/{{custom.id}}?sig=CANARY%2Fin%2Bthe-query"
	for method, want := range map[string]outcome{"POST": permanent, "PUT": inDoubt} {
		s := newSink(t, url, "method", method, "auth", "basic", "user", "u", "password", "CANARY", "headers", object{"X-Api-Key": "CANARY-in-a-header"})
		text := expect(t, s, message("x", "custom.id", "1"), want, "***", server.URL).Error() + expect(t, s, message("x"), permanent, "{{custom.id}}").Error()
		if strings.Contains(text, "CANARY") || strings.Contains(text, "query") || strings.Contains(text, s.props.basicCredentials()) {
			t.Errorf("errors show a secret: %s", text)
		}
	}
}

func TestProxy(t *testing.T) {
	server := serve(t, nil)
	forward := adaptertest.NewForward(t, "u", "CANARY")
	for _, scheme := range []string{"http://", "socks5://"} {
		expect(t, newSink(t, server.URL, "proxy", scheme+forward.Addr, "proxy_user", "u", "proxy_password", "CANARY"), message("x"), delivered)
		expect(t, newSink(t, server.URL, "proxy", scheme+forward.Addr, "proxy_user", "u", "proxy_password", "wrong"), message("x"), pause)
	}
	server.wantRequests(t, 2)
	if got := forward.Targets(); len(got) != 2 || server.last().Header.Get("Proxy-Authorization") != "" {
		t.Errorf("the proxy connected to %v; the server got %v", got, server.last().Header)
	}
}
