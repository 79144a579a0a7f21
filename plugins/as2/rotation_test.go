package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// script is a partner with two certificates that gives the answer that a test has chosen.
type script struct {
	t    *testing.T
	port *adaptertest.Handler

	mu     sync.Mutex
	answer any // an HTTP status, or the disposition of an MDN
	posts  []string
}

func newScript(t *testing.T, changes tree) *script {
	s := &script{t: t}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	port := tree{"mdn": "unsigned", "partner": tree{"id": "SHOP", "certificates": shop().crt, "next_certificates": renewed().crt}}
	s.port = adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: portTo(server.URL, with(port, changes))})
	return s
}

func (s *script) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, id, first := must(io.ReadAll(r.Body)), r.Header.Get("Message-ID"), "shop"
	if bytes.Index(body, []byte("renewed")) < bytes.Index(body, []byte("shop")) {
		first = "renewed"
	}
	s.posts = append(s.posts, id+" "+first)
	if status, ok := s.answer.(int); ok {
		w.WriteHeader(status)
		return
	}
	packed := must(mdn{originalID: id, disposition: s.answer.(string)}.pack(envelope{}, nil))
	w.Header().Set("Content-Type", packed.header.Get("Content-Type"))
	write(w, http.StatusOK, packed.body)
}

func (s *script) send(id string, refusals uint32, answer any) error {
	s.mu.Lock()
	s.answer = answer
	s.mu.Unlock()
	return s.port.Send("out", adaptertest.Message{ID: id, Refusals: refusals, Parts: []adaptertest.Part{{Content: []byte(document)}}})
}

// wantPosts takes the Message-ID and the first recipient of each request.
func (s *script) wantPosts(want ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.posts, want) {
		s.t.Errorf("got the requests %q, want %q", s.posts, want)
	}
}

const cannotDecrypt = processed + "/error: " + decryptionFailed

func TestOnlyADefiniteRefusalAllowsANewMessageID(t *testing.T) {
	t.Parallel()
	for answer, want := range map[any]bool{
		processed + "/error: " + unexpectedError: true, http.StatusBadRequest: true,
		processed + "/error: duplicate-document": false, processed + "/warning: duplicate-document": false,
		http.StatusConflict: false, http.StatusInternalServerError: false, http.StatusServiceUnavailable: false, http.StatusOK: false,
	} {
		if err := newScript(t, nil).send("m", 0, answer); err == nil || sdk.IsRefused(err) != want {
			t.Errorf("%v: got %v (refused: %t), want refused: %t", answer, err, sdk.IsRefused(err), want)
		}
	}
}

func TestUndecryptableMessageTriesEachCertificateOnce(t *testing.T) {
	t.Parallel()
	s := newScript(t, nil)
	for round := range uint32(2) { // the second follows a resume
		if err := s.send("m", 2*round, cannotDecrypt); !sdk.IsBusy(err) || !sdk.IsRefused(err) {
			t.Errorf("got %v, want a refusal that uses no attempt", err)
		}
		wantError(t, s.send("m", 2*round+1, cannotDecrypt), true, "current certificate")
	}
	s.wantPosts("<m@fairlead> shop", "<m-r1@fairlead> renewed", "<m-r2@fairlead> shop", "<m-r3@fairlead> renewed")
}

func TestFailedAnswerRotatesOnlyItsOwnMessage(t *testing.T) {
	t.Parallel()
	s := newScript(t, nil)
	wantError(t, s.send("a", 0, http.StatusInternalServerError), false, "500")
	wantError(t, s.send("b", 0, http.StatusBadGateway), false, "502")
	must(0, s.send("b", 0, processed))
	must(0, s.send("a", 0, processed))
	must(0, s.send("c", 0, processed))
	s.wantPosts("<a@fairlead> shop", "<b@fairlead> shop", "<b@fairlead> shop", "<a@fairlead> renewed", "<c@fairlead> renewed")
}

func TestPortWithoutMDNsDoesNotGuessTheCertificate(t *testing.T) {
	t.Parallel()
	s := newScript(t, tree{"mdn": none})
	wantError(t, s.send("m", 0, http.StatusInternalServerError), false, "500")
	must(0, s.send("m", 0, http.StatusOK))
	s.wantPosts("<m@fairlead> shop", "<m@fairlead> shop")
}

func TestRefusalOfTheDefaultTypeNamesContentType(t *testing.T) {
	t.Parallel()
	for _, answer := range []any{http.StatusInternalServerError, http.StatusUnsupportedMediaType, processed + "/error: " + unexpectedError} {
		for want, port := range map[bool]tree{true: nil, false: {"content_type": "application/edi-x12"}} {
			if err := newScript(t, port).send("m", 0, answer); strings.Contains(err.Error(), "set content_type") != want {
				t.Errorf("%v with %v: got %v", answer, port, err)
			}
		}
	}
}
