package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// issuer issues a new access token for each client credentials request (RFC 6749, 4.4), and
// validates the latest one.
type issuer struct {
	mu     sync.Mutex
	issued int
	// refused makes the server reject the latest token before it expires.
	refused bool
	// file also receives each token, for token_file and token_command.
	file string
}

const clientSecret = "cl1ent-S3cret"

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.PostFormValue("grant_type") != "client_credentials" || r.PostFormValue("client_id") != "orders" ||
		r.PostFormValue("client_secret") != clientSecret || r.PostFormValue("scope") != "mail read" {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"error":"invalid_client","error_description":"not known: %s"}`, r.PostFormValue("client_secret"))
		return
	}
	token := i.issue()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": 3600})
}

func (i *issuer) issue() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.issued++
	i.refused = false
	_ = os.WriteFile(i.file, []byte(i.latest()), 0o600) // if this fails, so does the login with the old token
	return i.latest()
}

// latest is called with mu held.
func (i *issuer) latest() string { return fmt.Sprintf("t0ken-%d", i.issued) }

func (i *issuer) refuse() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.refused = true
}

func (i *issuer) isGood(token string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return !i.refused && token == i.latest()
}

func (i *issuer) count() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.issued
}

// A token that the server rejects before it expires is replaced. Neither the token nor the
// client secret appears in errors or logs, although both servers echo what they receive.
func TestRejectedTokensAreReplaced(t *testing.T) {
	for _, auth := range []string{"xoauth2", "oauthbearer", "auto"} {
		for _, way := range []string{"token_url", "token_command", "token_file"} {
			t.Run(auth+" "+way, func(t *testing.T) {
				tokens := &issuer{file: filepath.Join(t.TempDir(), "token")}
				web := httptest.NewServer(tokens)
				t.Cleanup(web.Close)
				server := startServer(t, popd.Config{Token: tokens.isGood})
				server.Deliver(plainMail(1))
				props := mailtest.With(server.props, "auth", auth)
				delete(props, "password")
				switch way {
				case "token_url":
					props = mailtest.With(props, way, web.URL, "client_id", "orders", "client_secret", clientSecret, "scope", "mail read")
				case "token_command":
					props[way] = []string{"cat", tokens.file}
				case "token_file":
					props[way] = tokens.file
				}
				if way != "token_url" {
					tokens.issue()
				}
				logs := &bytes.Buffer{}
				p := decode(t, props)
				if err := p.Prepare(t.Context(), p.User, &p.Tokens); err != nil {
					t.Fatal(err)
				}
				s := newSource(p, sdk.Env{Log: slog.New(slog.NewTextHandler(logs, nil))}, longIdle)
				t.Cleanup(func() { s.Close() })

				mustList(t, s, 1)
				mustList(t, s, 1)
				if n := tokens.count(); n != 1 {
					t.Errorf("%d tokens for two logins", n)
				}
				tokens.refuse()
				_, err := s.List(testContext(t))
				mailtest.Contains(t, err, "log in to")
				if !sdk.IsDisconnected(err) {
					t.Errorf("error %v is not marked as disconnected", err)
				}
				if way != "token_url" {
					tokens.issue() // as the external program would
				}
				mustList(t, s, 1)
				if n := tokens.count(); n != 2 {
					t.Errorf("%d tokens, want one more after the refusal", n)
				}
				if said := err.Error() + logs.String(); strings.Contains(said, "t0ken-") || strings.Contains(said, clientSecret) {
					t.Errorf("a secret is in %q", said)
				}
			})
		}
	}
}

func TestWrongClientSecretErrorIsClearAndRedacted(t *testing.T) {
	web := httptest.NewServer(&issuer{})
	t.Cleanup(web.Close)
	server := startServer(t, popd.Config{Token: func(string) bool { return true }})
	props := mailtest.With(server.props, "token_url", web.URL, "client_id", "orders", "client_secret", "wr0ng&Secret")
	delete(props, "password")
	_, err := newTestSource(t, props).List(testContext(t))
	mailtest.Contains(t, err, "access token", "401", "invalid_client")
	if strings.Contains(err.Error(), "wr0ng") {
		t.Errorf("the secret is in %q", err)
	}
}
