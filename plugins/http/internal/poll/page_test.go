package poll

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCollectionReadsEveryPage(t *testing.T) {
	a := &api{size: 3}
	a.grow(10)
	for style := range styles {
		start(t, paged(serve(t, a.ServeHTTP), style, false)).delivers(ids(1, 10)...)
	}
}

func TestBadPagesFailEveryPoll(t *testing.T) {
	other := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("another origin got a request") })
	for _, c := range []struct {
		status                    int
		style, header, body, want string
	}{
		{200, "link", "", "<html>Log in, topsecret</html>", "HTML page"},
		{200, "link", "", `{"error":"quota"}`, "has no data"},
		{200, "link", "", `{"data":{}}`, "instead of an array"},
		{200, "link", "", `{"data":[{"id":1}`, "incomplete JSON"},
		{200, "link", "", "", "incomplete JSON"},
		{200, "link", "Content-Length: 99", `{"data":[]}`, "cut off"},
		{200, "link", "Content-Encoding: br", "x", "Content-Encoding"},
		{202, "link", "", `{"data":[]}`, "202"},
		{304, "link", "", "", "304"},
		{200, "link", "Link: <" + other + ">; rel=next", `{"data":[]}`, "not followed"},
		{302, "link", "Location: " + other, "", "not followed"},
		{302, "link", "Location: /", "", "not followed"},
		{200, "link", "Link: <?p=a>; rel=next", `{"data":[{"id":1}]}`, "loop"},
		{200, "offset", "", `{"data":[{"id":1}]}`, "loop"},
		{200, "cursor", "", `{"data":[{"id":1},{"id":2}],"meta":{"cursor":"c"}}`, "loop"},
		{200, "has_more", "", `{"data":[],"meta":{"more":true}}`, "no next page"},
		{429, "link", "Retry-After: 60", "", "429"},
	} {
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			if name, value, ok := strings.Cut(c.header, ": "); ok {
				w.Header().Set(name, value)
			}
			w.WriteHeader(c.status)
			io.WriteString(w, c.body)
		})
		for _, resume := range []bool{false, true} {
			settings := paged(url, c.style, resume)
			settings["auth"], settings["token"] = "bearer", "topsecret"
			l := start(t, settings)
			l.fails(c.want)
			if err := l.fails(c.want); strings.Contains(err.Error(), "topsecret") || c.status == 429 && sdk.RetryAfter(err) != time.Minute {
				t.Errorf("%v shows the token or lacks the delay", err)
			}
		}
	}
}

func TestEmptyPagesAreFollowed(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Link", "<"+r.URL.Path+"x>; rel=next")
		if pages := []string{`{"data":[]}`, `{"data":null}`, `{}`, "\ufeff" + `{"data": [ {"id":1} ]}`}; len(r.URL.Path) <= len(pages) {
			io.WriteString(w, pages[len(r.URL.Path)-1])
		} else {
			w.WriteHeader(http.StatusNoContent)
		}
	})
	start(t, paged(url, "link", true)).delivers(ids(1, 1)...)
	start(t, paged(url, "link", false)).warns("empty pages")
}

func TestPollOutlastsARateLimitAndTheListTimeout(t *testing.T) {
	a := &api{size: 2}
	a.grow(6)
	a.before = func() int {
		if a.requests == 3 {
			return http.StatusTooManyRequests
		}
		return 0
	}
	l := start(t, paged(serve(t, a.ServeHTTP), "link", false))
	a.mu.Lock() // holds up the first response
	if l.listWait = 0; !sdk.IsBusy(l.fails("still running")) {
		t.Error("a long poll counts as a failure")
	}
	a.mu.Unlock()
	l.listWait = time.Minute
	if l.delivers(ids(1, 6)...); a.requests != 4 {
		t.Errorf("got %d requests, want 4", a.requests)
	}
}

func TestRecordsWithoutTheirOwnKeyAreSuspended(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `[{"id":1},{"id":1},{"id":1,"line":2},{"id":null},7,{"id":9007199254740993},{"id":9007199254740992}]`)
	})
	l := start(t, object{"url": url, "records": "$", "key": []string{"id"}})
	var got []bool
	for _, item := range l.items() {
		content, err := l.Open(t.Context(), item)
		if got = append(got, sdk.IsPermanent(err)); err == nil {
			content.Close()
		}
	}
	if want := []bool{false, true, true, true, false, false}; !slices.Equal(got, want) {
		t.Errorf("suspended %v, want %v", got, want)
	}
}

func TestInvalidProperties(t *testing.T) {
	for settings, want := range map[string]string{
		`"records":"data"`:                    "key: is required",
		`"paging":{"by":"link"}`:              "records: is required",
		`"paging":{"by":"cursor"}`:            "paging.parameter: is required",
		`"paging":{"by":"link","next":"a"}`:   "paging.next: has no effect",
		`"headers":{"X-Name":"{{filename}}"}`: "headers.X-Name: has a placeholder",
		`"auth":"basic"`:                      "user: is required",
		`"body":{"from":"{{since}}"}`:         "since: is required",
		`"body":{"after":"{{cursor}}"}`:       "body: has a placeholder",
		`"redirect_hosts":["*"]`:              "redirect_hosts: must",
	} {
		if _, err := sdk.DecodeProperties[properties]([]byte(`{"url":"http://127.0.0.1/",` + settings + "}")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", settings, err, want)
		}
	}
}

func FuzzPage(f *testing.F) {
	f.Add(`{"a":[1],"data":[{"id":"\u00e9"} , [[]],"x",null],"n":"b"}`, `<a>; rel="next"`)
	b := newBuffer(&quota{limit: 1 << 30})
	defer b.release()
	f.Fuzz(func(t *testing.T, body, link string) {
		nextLink(http.Header{"Link": {link}})
		b.truncate(0)
		p := page{body: section{b, 0, int64(must(io.WriteString(b, body)))}}
		var members map[string]json.RawMessage
		var want []json.RawMessage
		if p.scan(&properties{Records: "data", Key: []string{"id"}, Paging: paging{Next: "n"}}) != nil || json.Unmarshal([]byte(body), &members) != nil {
			return
		}
		json.Unmarshal(members["data"], &want)
		if !slices.EqualFunc(p.records, want, func(r record, raw json.RawMessage) bool { return body[r.body.offset:][:r.body.size] == string(raw) }) {
			t.Errorf("got %v, want %s", p.records, want)
		}
	})
}

func TestEmptyPagesAreFollowedToTheDeltaLink(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if len(r.URL.Path) < 3*maxEmptyPages {
			io.WriteString(w, `{"value":[],"@odata.nextLink":"`+r.URL.Path+`x"}`)
		} else {
			io.WriteString(w, `{"value":[{"id":1}],"@odata.deltaLink":"?deltatoken=a"}`)
		}
	})
	for _, paging := range []object{{"delta": odataDelta}, {"resume": true}} {
		paging["by"] = "next_url"
		paging["next"] = odataNext
		start(t, object{"url": url, "records": "value", "key": []string{"id"}, "paging": paging}).delivers(ids(1, 1)...)
	}
}
