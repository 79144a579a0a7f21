package netconf

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Microsoft's older endpoint, and programs that relay its response, return expires_in as a string.
func TestTokenCommandExpiryFormats(t *testing.T) {
	for said, lasts := range map[string]time.Duration{
		`{"access_token": "abc", "expires_in": 3600}`:   59 * time.Minute,
		`{"access_token": "abc", "expires_in": "3600"}`: 59 * time.Minute,
		`{"access_token": "abc", "expires_in": "soon"}`: defaultLifetime,
		`{"access_token": "abc", "expires_in": 3599.5}`: 59 * time.Minute,
		`{"accessToken": "abc", "expires_in": null}`:    defaultLifetime,
		"abc\n": defaultLifetime,
	} {
		began := time.Now()
		token, until, err := Tokens{TokenCommand: []string{"echo", said}}.get(t.Context())
		if err != nil || token != "abc" || until.Before(began.Add(lasts-time.Second)) || until.After(time.Now().Add(lasts)) {
			t.Errorf("%s: token %q until %v, %v; want it for %v", said, token, until.Sub(began), err, lasts)
		}
	}
}

func TestEchoedBasicLoginIsHidden(t *testing.T) {
	if got := (Tokens{ClientID: "id", ClientSecret: "secret"}).clean("bad login aWQ6c2VjcmV0"); got != "bad login ***" {
		t.Errorf("got %q", got)
	}
}

func TestNonstandardTokenResponses(t *testing.T) {
	for _, body := range []string{`{"access_token":"abc","expires_in":7199.5}`, `{"access_token":"abc","expires_in":"7200.0"}`, "access_token=abc&expires_in=7200"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })) // as text/plain
		token, until, err := Tokens{TokenURL: server.URL}.get(t.Context())
		server.Close()
		if err != nil || token != "abc" || time.Until(until).Round(time.Hour) != 2*time.Hour {
			t.Errorf("%s: token %q until %v, %v", body, token, until, err)
		}
	}
}

func TestTokenCommandOutputIsLimited(t *testing.T) {
	var out bytes.Buffer
	// Like a pipe, a LimitedReader makes io.Copy prefer the destination's ReadFrom.
	pipe := io.LimitReader(strings.NewReader("0123456789"), 10)
	if _, err := io.Copy(&limitedBuffer{&out, 4}, pipe); err != nil || out.String() != "0123" {
		t.Errorf("got %q and error %v, want the first four bytes", out.String(), err)
	}
}

func TestTokenFileMayHaveAByteOrderMark(t *testing.T) {
	name := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(name, []byte("\xff\xfea\x00b\x00\r\x00\n\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := readToken(name); got != "ab" || err != nil {
		t.Errorf("got %q, %v; want ab", got, err)
	}
}
