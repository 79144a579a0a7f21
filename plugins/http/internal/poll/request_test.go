package poll

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestCursorInBodyKeepsItsType(t *testing.T) {
	for _, cursor := range []string{`1152921504606846977`, `"42"`, `[1,"a"]`, `{"id":1}`, `"[1]"`, `"a\"{{since}}"`} {
		settings := unpaged(serve(t, func(w http.ResponseWriter, r *http.Request) {
			switch string(must(io.ReadAll(r.Body))) {
			case `{}`:
				fmt.Fprintf(w, `{"data":[{"id":1}],"next":%s}`, cursor)
			case `{"after":` + cursor + `}`:
				io.WriteString(w, `{"data":[{"id":2}]}`)
			}
		}))
		settings["body"] = object{}
		settings["paging"] = object{"by": "cursor", "next": "next", "in": "body", "parameter": "after"}
		start(t, settings).delivers(ids(1, 2)...)
	}
}

func TestRedirectWithinTheServerKeepsTheBody(t *testing.T) {
	for _, to := range []string{"/new", "/new?name=a b"} {
		url := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/new" {
				http.Redirect(w, r, to, http.StatusFound)
				return
			}
			w.Write(must(io.ReadAll(r.Body)))
		})
		start(t, object{"url": url, "body": object{"paid": true}}).delivers(`{"paid":true}`)
	}
}

func TestOnlyCredentialsInBodyCanChange(t *testing.T) {
	a := &api{size: 2}
	a.grow(1)
	settings := paged(serve(t, a.ServeHTTP), "link", true)
	settings["body"] = object{"login": object{"token": "old"}, "projectKey": "A"}
	l := start(t, settings)
	l.deliver()
	settings["body"] = object{"login": object{"token": "new"}, "projectKey": "A"}
	l.failOver()
	l.delivers()
	settings["body"] = object{"login": object{"token": "new"}, "projectKey": "B"}
	l.failOver()
	l.fails("has changed")
}

func TestErrorHidesCredentialsInBody(t *testing.T) {
	secret := strings.Repeat("sesame", 60) // longer than an excerpt
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "bad "+secret, http.StatusBadRequest) })
	start(t, object{"url": url, "body": object{"login": object{"token": secret}}}).fails("bad ***")
}

func TestStoredLinkOmitsTheBearerToken(t *testing.T) {
	a := &api{size: 2}
	a.grow(3)
	settings := paged(serve(t, func(w http.ResponseWriter, r *http.Request) {
		r.URL.RawQuery += "&access_token=sesame-and-more"
		a.ServeHTTP(w, r)
	}), "link", true)
	settings["auth"] = "bearer"
	settings["token"] = "sesame-and-more"
	l := start(t, settings)
	l.delivers(ids(1, 3)...)
	if strings.Contains(string(l.position), "sesame") {
		t.Errorf("the position has the token: %s", l.position)
	}
}

func TestVersionsShareARecord(t *testing.T) {
	pages := map[string]string{
		"":  `{"data":[{"id":1,"v":1},{"id":1,"v":2},{"id":2}],"sync":"a"}`,
		"a": `{"data":[],"sync":"a"}`,
	}
	settings := paged(serve(t, func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, pages[r.FormValue("after")]) }), "cursor", false)
	settings["paging"].(object)["delta"] = "sync"
	l := start(t, settings)
	if got := l.items(); len(got) != 3 || got[0].Record != got[1].Record || got[0].Record == got[2].Record {
		t.Errorf("got %v, want two versions of one record, and another record", got)
	}
}
