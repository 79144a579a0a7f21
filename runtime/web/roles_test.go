package web

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// handlerOf returns the console and the API in front of a backend.
func handlerOf(t testing.TB, e *estate, o api.Options) http.Handler {
	t.Helper()
	var err error
	o.Log = slog.New(slog.DiscardHandler)
	if o.Pages, err = New(e, o.Log, nil); err != nil {
		t.Fatal(err)
	}
	return api.NewServer(e, o).Handler()
}

// browse requests a page from this machine with a token, or from another machine without one.
func browse(t testing.TB, h http.Handler, token, path string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	r.Header.Set("Accept", "text/html")
	if token != "" {
		r.RemoteAddr = "127.0.0.1:4711"
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

var postIn = regexp.MustCompile(`data-post="([^"]*)"`)

// roleOfCommand returns the role that the API requires for a POST.
func roleOfCommand(t *testing.T, path string) string {
	mux, rights := http.NewServeMux(), api.Rights()
	for route := range rights {
		mux.Handle(route, http.NotFoundHandler())
	}
	_, route := mux.Handler(httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, nil))
	if route == "" {
		t.Errorf("the console offers %s, which is not a route", path)
	}
	return rights[route]
}

func TestEachRoleIsOfferedOnlyWhatItMayDo(t *testing.T) {
	h := handlerOf(t, newEstate(0), api.Options{})
	for _, user := range []struct{ token, offered, onlyOn string }{
		{"", "", ""}, {"audit", "", ""}, {"night", "operator", ""}, {"anna", "admin operator", ""},
		{"mail-team", "operator", "/(invoices|accounting|mail)/|/messages/|/alerts/mute"},
	} {
		var roles []string
		for _, page := range estatePages {
			w := browse(t, h, user.token, page)
			if w.Code != http.StatusOK {
				t.Errorf("%q gets %d for %s", user.token, w.Code, page)
			}
			for _, post := range postIn.FindAllStringSubmatch(w.Body.String(), -1) {
				roles = append(roles, roleOfCommand(t, post[1]))
				if !regexp.MustCompile(user.onlyOn).MatchString(post[1]) {
					t.Errorf("%q is offered %s on %s", user.token, post[1], page)
				}
			}
		}
		if slices.Sort(roles); strings.Join(slices.Compact(roles), " ") != user.offered {
			t.Errorf("%q is offered commands for %v, want %q", user.token, slices.Compact(roles), user.offered)
		}
		seesContent := strings.Contains(browse(t, h, user.token, "/queues/orders").Body.String(), "Nordwind")
		if seesContent != (user.offered != "" && user.onlyOn == "") {
			t.Errorf("%q sees a queue's content: %v", user.token, seesContent)
		}
	}
}

// signInWith signs in through the form.
func signInWith(b *chromium.Browser, node, token string) {
	b.Call("Page.navigate", map[string]any{"url": node + api.SignInPath}, nil)
	b.Await("location.pathname === '/sign-in' && document.querySelector('[name=token]') !== null")
	b.Run(fmt.Sprintf("document.querySelector('[name=token]').value = %q; document.forms[0].submit()", token))
	b.Await("location.pathname === '/' && document.documentElement?.classList.contains('scripted')")
}

func TestSignedInRolesInBrowser(t *testing.T) {
	b, e := chromium.Start(t), newEstate(0)
	s := httptest.NewServer(handlerOf(t, e, api.Options{TokensOnly: true}))
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	attempt := func(path string) any {
		return b.Run(fmt.Sprintf(`import("/assets/api.js").then((m) => m.call(%q, {value: "v"})).then((r) => r.status, (e) => e.problem.status)`, path))
	}
	for _, token := range []string{"audit", "night"} {
		signInWith(b, s.URL, token)
		if got := attempt("/v1/secrets/x"); got != float64(http.StatusForbidden) {
			t.Errorf("%s sets a secret: status %v", token, got)
		}
	}

	signInWith(b, s.URL, "anna")
	if hash := b.Run("location.hash"); hash != "" {
		t.Errorf("the address still has the session's key: %v", hash)
	}
	for _, step := range []struct{ page, values, want string }{
		{"/secrets", `{name: "a.b", value: "ü\""}`, `secret a.b ü"`},
		{"/secrets", `{name: "key", value: "one\r\ntwo\n"}`, "secret key one\ntwo"},
		{"/queues/orders", `{data: "größe"}`, "put orders größe"},
		{"/settings", `{set: "notify.to = a\"{key}\n\nnotify.from=b=c"}`, `set map[notify.from:b=c notify.to:a"{key}]`},
		{"/tokens", `{name: "ci", role: "operator", hosts: "a, b"}`, `token ci operator ["a" "b"] 2592000000`},
	} {
		b.Open(s.URL + step.page)
		b.Run(`{ const form = document.querySelector("form[data-post]"); for (const [name, value] of Object.entries(` + step.values + `)) form.elements[name].value = value; form.requestSubmit() }`)
		b.Await("notice.textContent !== ''")
		if given := e.given(); len(given) == 0 || given[len(given)-1] != step.want {
			t.Errorf("%s sent %q, want %q; the page says %v", step.page, given, step.want, b.Run("notice.textContent"))
		}
	}
	if shown := b.Run("document.querySelector('form output').value"); shown != "fairlead_NEW" {
		t.Errorf("the new token is shown as %q", shown)
	}
	b.Run("localStorage.clear()")
	if got := attempt("/v1/secrets/x"); got != float64(http.StatusForbidden) {
		t.Errorf("the cookie alone sets a secret: status %v", got)
	}
}
