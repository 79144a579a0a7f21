package notify

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestBothChannelsLogInWithAToken(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer granted" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer s.Close()
	c := &Connection{}
	c.Client.InsecureSkipVerify, c.Tokens.TokenFile = true, filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(c.Tokens.TokenFile, []byte("granted"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (&HTTP{URL: sdk.Secret(s.URL), Connection: c}).Send(t.Context(), report()); err != nil {
		t.Error(err)
	}
	address, got := mailServer(t, &s.TLS.Certificates[0])
	m := Mail{Server: address, From: "edi@example.com", To: []string{"a@example.com"}, User: "edi", Connection: c}
	want := "AUTH XOAUTH2 " + base64.StdEncoding.EncodeToString([]byte("user=edi\x01auth=Bearer granted\x01\x01"))
	if err := m.Send(t.Context(), report()); err != nil || !strings.Contains(await.Receive(t, "the mail", got), want) {
		t.Errorf("got %v, want a login with the token", err)
	}
	m.Server, _ = mailServer(t, nil)
	if m.TLS = "none"; m.Send(t.Context(), report()) == nil {
		t.Error("the token was sent without TLS")
	}
}
