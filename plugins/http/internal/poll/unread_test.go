package poll

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
)

func TestUnchangedCursorIsReadToItsEnd(t *testing.T) {
	for _, end := range []string{"", `{"id":5}`} {
		var requests atomic.Int32
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"data":[%s],"meta":{"cursor":"c"}}`, append(ids(1, 5), end)[min(requests.Add(1)-1, 5)])
		})
		start(t, paged(url, "cursor", false)).delivers(ids(1, 5)...)
	}
}

func TestPagesMayStartAtZero(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := strconv.Atoi(r.URL.Query().Get("page"))
		fmt.Fprintf(w, `{"data":[%s]}`, append(ids(1, 3), "")[min(n, 3)])
	})
	for _, resume := range []bool{false, true} {
		start(t, paged(url, "page", resume)).delivers(ids(1, 3)...)
	}
}

func TestAnnouncedLinksAreFollowed(t *testing.T) {
	a := &api{size: 2}
	a.grow(5)
	start(t, unpaged(serve(t, a.ServeHTTP))).delivers(ids(1, 5)...)
	for _, hint := range []string{`"@odata.nextLink":"/b"`, `"links":{"next":"b?page=2"}`, `"link":[{"relation":"self","url":"/a"},{"relation":"next","url":"/b"}]`, `"_links":{"next":{"href":"/b"}}`} {
		start(t, unpaged(serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/b" {
				io.WriteString(w, `{"data":[{"id":2}],"total":2,"next":null}`)
			} else {
				io.WriteString(w, `{"data":[{"id":1}],"total":2,`+hint+"}")
			}
		}))).delivers(ids(1, 2)...)
	}
}

func TestPageThatCannotBeFollowedFailsThePoll(t *testing.T) {
	other := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("another origin got a request") })
	serveWith := func(hint string) string {
		return serve(t, func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `{"data":[{"id":1,"next":2}],"next":null,"next_page":false,`+hint+"}")
		})
	}
	for hint, want := range map[string]string{
		`"has_more":true`: "has_more", `"next_cursor":"/w=="`: "next_cursor", `"total":2,"per_page":1`: "total", `"nextLink":"` + other + `"`: "was not followed",
	} {
		settings := unpaged(serveWith(hint))
		start(t, settings).fails(want)
		settings["paging"] = object{"by": "none"}
		start(t, settings).delivers(`{"id":1,"next":2}`)
	}
	start(t, unpaged(serveWith(`"has_more":false,"next_cursor":"c"`))).delivers(`{"id":1,"next":2}`)

	url := serveWith(`"links":{"next":"/b"}`)
	post := unpaged(url)
	post["body"] = object{"status": "paid"}
	for _, settings := range []object{post, paged(url, "link", false), paged(url, "cursor", true)} {
		start(t, settings).fails("links.next")
	}
	start(t, object{"url": url}).fails("set records and key")
	if got := start(t, object{"url": url, "paging": object{"by": "none"}}).deliver(); len(got) != 1 {
		t.Errorf("got %q, want the document", got)
	}
}

func TestAnnouncedPagesAreReadWithTheRemedy(t *testing.T) {
	byNumber := object{"by": "page", "parameter": "at"}
	for _, c := range []struct {
		sign, field string
		paging      object
	}{
		{"total_pages", `"page":1,"total_pages":2`, byNumber},
		{"X-Wp-Totalpages", `"a":0`, byNumber},
		{"meta.pagination.total", `"meta":{"pagination":{"pageSize":1,"total":2}}`, byNumber},
		{"response_metadata.next_cursor", `"response_metadata":{"next_cursor":"c"}`, object{"by": "cursor", "next": "response_metadata.next_cursor", "parameter": "at"}},
		{"offset", `"offset":"itr1/rec1"`, object{"by": "cursor", "next": "offset", "parameter": "at"}},
	} {
		settings := unpaged(serve(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(c.sign, "X-") {
				w.Header().Set(c.sign, "2")
			}
			switch r.URL.Query().Get("at") {
			case "", "1":
				io.WriteString(w, `{"data":[{"id":1}],`+c.field+"}")
			case "3":
				io.WriteString(w, `{"data":[]}`)
			default:
				io.WriteString(w, `{"data":[{"id":2}]}`)
			}
		}))
		start(t, settings).fails(c.sign)
		settings["paging"] = c.paging
		start(t, settings).delivers(ids(1, 2)...)
	}
}

func TestBusinessFieldsAnnounceNoPage(t *testing.T) {
	serveWith := func(records int, fields string) *location {
		return start(t, unpaged(serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{%s,"data":[%s]}`, fields, strings.Join(ids(1, records), ","))
		})))
	}
	for _, fields := range []string{
		`"total":129`, `"total":129,"limit":50`, `"page":1,"total_pages":1,"total_count":9`, `"page":3,"last_page":3`, `"offset":"+02:00"`,
		`"next_billing_date":"2027-02-01"`, `"payments":{"has_more":true,"next":"/b"}`, `"response_metadata":{"next_cursor":""}`,
	} {
		l := serveWith(2, fields)
		if l.delivers(ids(1, 2)...); l.alerts() != "" {
			t.Errorf("%s: got the alerts %q", fields, l.alerts())
		}
	}
	l := serveWith(smallestFullPage, `"total":129`)
	l.delivers(ids(1, smallestFullPage)...)
	l.warns("may have further pages")
}

func TestLinkKeepsTheCredentialsOfTheURL(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch q := r.URL.Query(); {
		case q.Get("api_key")+q.Get("k") != "a+b":
			w.WriteHeader(http.StatusUnauthorized)
		case q.Get("page") == "", q.Get("page") == "1":
			io.WriteString(w, `{"data":[{"id":1}],"next":"?page=2"}`)
		case q.Get("page") == "2" && !q.Has("start"):
			io.WriteString(w, `{"data":[{"id":2}]}`)
		default:
			io.WriteString(w, `{"data":[]}`)
		}
	})
	start(t, unpaged(url+"?start=0&api_key=a%2Bb")).delivers(ids(1, 2)...)

	settings := unpaged(url + "?k=a%2Bb")
	start(t, settings).fails("link to the next page")
	settings["paging"] = object{"by": "page", "parameter": "page"}
	start(t, settings).delivers(ids(1, 2)...)
}

func TestNewestFirstCursorRaisesAnAlert(t *testing.T) {
	for _, c := range []struct {
		before, added int32
		restart       bool
	}{{4, 10, false}, {18, 1, false}, {4, 10, true}, {18, 1, true}, {18, 9, true}} {
		var newest atomic.Int32
		newest.Store(c.before)
		l := start(t, paged(serve(t, func(w http.ResponseWriter, r *http.Request) {
			n, err := strconv.Atoi(r.URL.Query().Get("after"))
			if err != nil {
				n = int(newest.Load()) + 1
			}
			if n > 2 {
				fmt.Fprintf(w, `{"data":[{"id":%d},{"id":%d}]}`, n-1, n-2)
			} else {
				io.WriteString(w, "{}")
			}
		}), "from_record", true))
		l.deliver()
		if c.restart {
			l.failOver()
			l.delivers()
		}
		newest.Add(c.added)
		l.warns("oldest records first")
	}
}

func TestUnchangedCursorWithResumeRaisesAnAlert(t *testing.T) {
	for _, end := range []string{"", `{"id":5}`} {
		var requests atomic.Int32
		l := start(t, paged(serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"data":[%s],"meta":{"cursor":"c"}}`, append(ids(1, 5), end)[min(requests.Add(1)-1, 5)])
		}), "cursor", true))
		l.delivers(ids(1, 5)...)
		l.failOver()
		l.delivers()
		l.warns("same cursor")
	}
}

func TestStuckETagExpires(t *testing.T) {
	var downloads atomic.Int32
	l := start(t, object{"url": serve(t, func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("Etag", `"a"`); r.Header.Get("If-None-Match") != "" {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		fmt.Fprint(w, downloads.Add(1))
	})})
	l.delivers("1")
	l.failOver()
	l.delivers()
	v := &l.reader.(*document).version
	v.Fetched = v.Fetched.Add(-maxValidatorAge)
	l.delivers("2")
	l.delivers()
}

func TestPlainLinkToTheSameHostKeepsTLS(t *testing.T) {
	first := must(url.Parse("https://a.example/list"))
	f := &fetcher{p: &properties{}, first: first}
	token := must(f.tokenOf(first, "http://a.example/list?p=2"))
	if got := must(paging{By: byLink}.urlOf(first, token)).String(); got != "https://a.example/list?p=2" {
		t.Errorf("the next page is %s", got)
	}
	for _, link := range []string{"http://b.example/list", "http://a.example:8080/list"} {
		if _, err := f.tokenOf(first, link); err == nil {
			t.Errorf("%s was accepted", link)
		}
	}
}

func TestCursorThatIsALinkGetsARemedy(t *testing.T) {
	for cursor, want := range map[string]bool{"https://a.example/list?c=2": true, "/list?c=2": true, "/w==": false} {
		l := start(t, paged(serve(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.RawQuery, url.QueryEscape(cursor)) {
				w.WriteHeader(http.StatusNotFound)
			}
			fmt.Fprintf(w, `{"data":[{"id":1}],"meta":{"cursor":%q}}`, cursor)
		}), "cursor", false))
		if _, err := l.List(t.Context()); err == nil || strings.Contains(err.Error(), "next_url") != want {
			t.Errorf("%s: got %v, want advice to use next_url: %v", cursor, err, want)
		}
	}
}

// tiedPages serves nine records in pages of three. Pairs of them have the same time.
func tiedPages(inclusive bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		after, _ := strconv.Atoi(r.URL.Query().Get("after"))
		var records []string
		for id := range 9 {
			if at := 1 + id/2; at > after || inclusive && at == after {
				records = append(records, fmt.Sprintf(`{"id":%d,"at":%d}`, id, at))
			}
		}
		fmt.Fprintf(w, `{"data":[%s],"more":%t}`, strings.Join(records[:min(len(records), 3)], ","), len(records) > 3)
	}
}

func TestACursorThatMayTieRaisesAnAlert(t *testing.T) {
	for _, c := range []struct {
		key                     []string
		inclusive, unique, want bool
	}{
		{key: []string{"id"}, want: true},
		{key: []string{"id", "at"}, want: true},
		{key: []string{"id"}, inclusive: true},
		{key: []string{"id"}, unique: true},
		{key: []string{"at"}},
	} {
		for _, resume := range []bool{false, true} {
			paging := object{"by": "cursor", "from_record": "at", "parameter": "after", "more": "more", "unique": c.unique, "resume": resume}
			l := start(t, object{"url": serve(t, tiedPages(c.inclusive)), "records": "data", "key": c.key, "paging": paging})
			for _, item := range l.items() {
				must(0, l.Settle(t.Context(), item))
			}
			l.failOver()
			l.items()
			if got := l.alerts(); strings.Contains(got, tiesWarning) != c.want {
				t.Errorf("%+v, resume %t: got the alerts %q", c, resume, got)
			}
		}
	}
}
