package send

import (
	"bytes"
	"crypto/hmac"
	"crypto/md5"
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestOAuth2(t *testing.T) {
	var issued, validFrom atomic.Int64
	tokens := newServer(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if _, secret, _ := r.BasicAuth(); secret+r.FormValue("client_secret") != "CANARY" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error": "invalid_client", "error_description": %q}`, secret)
			return
		}
		fmt.Fprintf(w, `{"access_token": "token-%d"}`, issued.Add(1)) // without expires_in
	})
	certificate, caFile, _ := newCertificate(t)
	tokens.TLS = &tls.Config{Certificates: []tls.Certificate{certificate.Certificate}}
	tokens.StartTLS()
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var n int64
		if fmt.Sscanf(r.Header.Get("Authorization"), "Bearer token-%d", &n); n == 0 || n < validFrom.Load() {
			http.Error(w, r.Header.Get("Authorization"), http.StatusUnauthorized)
		}
	})
	forward := adaptertest.NewForward(t, "", "")
	client := func(more ...any) *sink {
		return newSink(t, server.URL, append([]any{"auth", "oauth2", "ca_file", caFile, "token_url", tokens.URL + "?key=CANARY", "client_id", "id", "client_secret", "CANARY"}, more...)...)
	}
	proxied := []any{"proxy", "http://" + forward.Addr, "tls", "none"}
	expect(t, client(append(proxied, "token_url", server.URL)...), message("0"), pause, "token_url must be an https:// URL")
	s := client(proxied...)
	expect(t, s, message("1"), delivered)
	expect(t, s, message("2"), delivered)
	tokens.wantRequests(t, 1)
	if got := forward.Targets(); got[0] != tokens.Listener.Addr().String() || strings.Contains(tokens.last().body, "CANARY") {
		t.Errorf("the proxy connected to %v, and the form is %s", got, tokens.last().body)
	}

	validFrom.Store(2)
	expect(t, s, message("3"), delivered)
	tokens.wantRequests(t, 2)

	validFrom.Store(100)
	expect(t, s, message("4"), pause, "check the credentials", "Bearer ***")
	tokens.wantRequests(t, 3)
	server.wantRequests(t, 6)

	if err := expect(t, client("client_secret", "CANARY-2"), message("5"), pause, "invalid_client"); strings.Contains(err.Error(), "CANARY") {
		t.Errorf("the error shows a secret: %v", err)
	}
	tokens.wantRequests(t, 4) // x/oauth2 tries both styles unless one is set

	validFrom.Store(0)
	expect(t, client("client_auth", "body"), message("6"), delivered)
	if r := tokens.last(); r.Header.Get("Authorization") != "" {
		t.Errorf("client_auth: body sent %v", r.Header)
	}
	expect(t, newSink(t, server.URL, "auth", "bearer", "token", "token-1"), message("7"), delivered)
}

// ntlmServer authenticates connections, as IIS does. The account is that of the example in
// [MS-NLMP] 4.2.4: Domain\User with the password Password.
type ntlmServer struct {
	scheme string
	mu     sync.Mutex
	state  map[string]string // by connection
	posted int
}

func (n *ntlmServer) handle(w http.ResponseWriter, r *http.Request) {
	const nonce = "12345678"
	n.mu.Lock()
	defer n.mu.Unlock()
	offer := n.scheme
	encoded, _ := strings.CutPrefix(r.Header.Get("Authorization"), n.scheme+" ")
	m, _ := base64.StdEncoding.DecodeString(encoded)
	switch {
	case len(m) > 8 && m[8] == 1:
		n.state[r.RemoteAddr] = "challenged"
		challenge := "NTLMSSP\x00\x02\x00\x00\x00" + "\x00\x00\x00\x00\x30\x00\x00\x00" + "\x01\x02\x88\x00" + nonce + strings.Repeat("\x00", 8) +
			"\x04\x00\x04\x00\x30\x00\x00\x00" + "\x00\x00\x00\x00"
		offer += " " + base64.StdEncoding.EncodeToString([]byte(challenge))
	case len(m) > 28 && m[8] == 3 && n.state[r.RemoteAddr] == "challenged":
		answer := m[binary.LittleEndian.Uint32(m[24:]):][:binary.LittleEndian.Uint16(m[20:])]
		key, _ := hex.DecodeString("0c868a403bfd7a93a3001ef22ef02e3f")
		proof := hmac.New(md5.New, key)
		proof.Write(append([]byte(nonce), answer[16:]...))
		if bytes.Equal(proof.Sum(nil), answer[:16]) {
			n.state[r.RemoteAddr] = "in"
		}
	}
	if n.state[r.RemoteAddr] == "in" {
		n.posted++
		return
	}
	w.Header().Set("WWW-Authenticate", offer)
	http.Error(w, "log in", http.StatusUnauthorized)
}

func TestNTLM(t *testing.T) {
	for _, scheme := range []string{"NTLM", "Negotiate"} {
		n := &ntlmServer{scheme: scheme, state: map[string]string{}}
		server := serve(t, n.handle)
		s := newSink(t, server.URL, "auth", "ntlm", "user", `Domain\User`, "password", "Password")
		s.pool.maxIdle = time.Hour
		expect(t, s, message("1"), delivered)
		before := len(server.requests())
		expect(t, s, message("2"), delivered)
		server.wantRequests(t, before+1)

		n.mu.Lock()
		clear(n.state) // the logins expire
		n.mu.Unlock()
		expect(t, s, message("3"), delivered)
		expect(t, newSink(t, server.URL, "auth", "ntlm", "user", `Domain\User`, "password", "wrong"), message("4"), pause, "check the credentials")
		n.mu.Lock()
		if n.posted != 3 {
			t.Errorf("%s: the server accepted %d requests, want 3", scheme, n.posted)
		}
		n.mu.Unlock()
	}
}

func TestNTLMWithAServerThatNeedsNoLogin(t *testing.T) {
	server := serve(t, nil)
	expect(t, newSink(t, server.URL, "auth", "ntlm", "user", "u", "password", "p"), message("order"), delivered)
	if seen := server.requests(); len(seen) != 2 || seen[0].Method != http.MethodHead || seen[1].body != "order" {
		t.Errorf("got %v, want a HEAD and then the message", seen)
	}
}

func TestValidationReportsThatItReachedOnlyTheProxy(t *testing.T) {
	server := serve(t, nil)
	proxy := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	report := adaptertest.Examine(t, adapter(), false, settings(server.URL, "proxy", proxy.URL)).String()
	if !strings.Contains(report, server.URL+" was not checked") {
		t.Error(report)
	}
}
