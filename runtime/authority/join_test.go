package authority_test

import (
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

var applicant = authority.Applicant{Node: "node-b", Protocol: "http/1.1"}

// startMember serves one join request on loopback.
func startMember(t *testing.T, cert tls.Certificate, reply authority.Admission) (address string, requests <-chan authority.JoinRequest) {
	received := make(chan authority.JoinRequest, 1)
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+authority.JoinPath, func(w http.ResponseWriter, r *http.Request) {
		var request authority.JoinRequest
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			t.Error(err)
		}
		received <- request
		_ = json.NewEncoder(w).Encode(reply) // the applicant hangs up on an oversized reply
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS13}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), received
}

func TestJoinRequestsACertificateForItsOwnKey(t *testing.T) {
	now := time.Now()
	ca := newCA(t, now)
	token := authority.NewToken(ca.Pin())
	address, requests := startMember(t, issue(t, ca, now), authority.Admission{Cluster: "edi"})
	admitted, host, key, err := applicant.Join(t.Context(), address, token)
	check(t, err)
	if admitted.Cluster != "edi" || !net.ParseIP(host).IsLoopback() {
		t.Errorf("joined %q as %q, want edi and the connection's source address", admitted.Cluster, host)
	}
	sent := <-requests
	request, err := authority.ParseRequest([]byte(sent.Certificate))
	check(t, err)
	if sent.Token != token.Secret || request.Node != applicant.Node {
		t.Errorf("sent %q for %q, want %q for %q", sent.Token, request.Node, token.Secret, applicant.Node)
	}
	chain, err := ca.Sign(request, now)
	check(t, err)
	_, err = tls.X509KeyPair(chain, key)
	check(t, err)
}

func TestJoinSendsTheSecretOnlyToAMember(t *testing.T) {
	now := time.Now()
	lastYear := now.AddDate(-1, 0, 0)
	ca := newCA(t, lastYear)
	foreign := issue(t, newCA(t, now), now)
	// The CA's certificate is public, so its presence in a chain proves nothing.
	mixed := foreign
	mixed.Certificate = [][]byte{foreign.Leaf.Raw, authority.Certificates(ca.PEM())[0].Raw}
	for want, cert := range map[string]tls.Certificate{
		authority.ErrForeign.Error(): foreign,
		"unknown authority":          mixed,
		"expired":                    issue(t, ca, lastYear),
	} {
		address, requests := startMember(t, cert, authority.Admission{})
		_, _, _, err := applicant.Join(t.Context(), address, authority.NewToken(ca.Pin()))
		wantError(t, err, want)
		if len(requests) > 0 {
			t.Errorf("%s: the server received the secret", want)
		}
	}
}

func TestJoinFailsOnARefusalOrAnOversizedReply(t *testing.T) {
	ca := newCA(t, time.Now())
	for want, reply := range map[string]authority.Admission{
		"the token has expired": {Error: "the token has expired"},
		"read join response":    {CA: strings.Repeat("x", authority.MaxJoin)},
	} {
		address, _ := startMember(t, issue(t, ca, time.Now()), reply)
		_, _, _, err := applicant.Join(t.Context(), address, authority.NewToken(ca.Pin()))
		wantError(t, err, want)
	}
}
