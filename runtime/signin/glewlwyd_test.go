package signin

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestRealProviderWithAPrivateCA(t *testing.T) {
	mux := http.NewServeMux()
	console := httptest.NewServer(mux)
	defer console.Close()
	server := servers.Start(t, "glewlwyd", "REDIRECT="+console.URL+"/sign-in/done")
	cfg := Config{
		Section: config.SignInSection{
			Issuer: server.Info["issuer"], ClientID: "fairlead", ClientSecret: "secret", Claim: "name", Roles: map[string]string{"Tester": "viewer"},
		},
		Secret: func(_ context.Context, text string) (string, error) { return text, nil },
		Log:    slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	if _, err := New(cfg).issuer.metadata(t.Context()); err == nil {
		t.Fatal("the private CA is trusted without ca_file")
	}
	cfg.Section.CAFile = server.Info["cert"]
	for pattern, page := range New(cfg).Pages() {
		mux.Handle(pattern, page)
	}
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Transport: issuerTransport{&cfg}, CheckRedirect: func(next *http.Request, _ []*http.Request) error {
		next.URL.RawQuery += "&g_continue" // skips the provider's own page
		return nil
	}}
	request := func(method, url, body string) string {
		t.Helper()
		r, _ := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		response, err := browser.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s %s", response.Request.URL, response.Status, text)
		}
		return string(text)
	}
	request(http.MethodPost, server.Info["api"]+"/auth/", `{"username": "tester", "password": "secret"}`)
	request(http.MethodPut, server.Info["api"]+"/auth/grant/fairlead", `{"scope": "openid"}`)
	for kills := range 21 {
		if page := request(http.MethodGet, console.URL+"/sign-in/begin", ""); !strings.Contains(page, "Signed in") {
			t.Fatalf("after %d kills of the provider: %s", kills, page)
		}
		server.Kill(t)
		server.Restart(t)
	}
}
