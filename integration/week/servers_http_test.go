//go:build linux

package week

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

// A service stands in for a web API behind a gateway.
type service struct {
	// timingOut makes the gateway answer 504, after the service has processed the request.
	timingOut atomic.Bool
	timeouts  atomic.Int32

	// mu also guards the handler's state.
	mu       sync.Mutex
	password string
	calls    map[string]int // by tag
}

var urlHost = regexp.MustCompile(`^https?://[^/]+`)

// serve starts a service, and points the endpoint's URLs at it.
func (e *endpoint) serve(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, body string)) {
	s := &service{password: firstPassword, calls: map[string]int{}}
	e.service = s
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		if s.timingOut.Load() {
			s.timeouts.Add(1)
			w.WriteHeader(http.StatusGatewayTimeout)
			w = httptest.NewRecorder()
		}
		w.Header().Set("Content-Type", "application/json")
		s.mu.Lock()
		defer s.mu.Unlock()
		handle(w, r, string(body))
	}))
	server.TLS = e.app.week.tlsConfig()
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // mishaps interrupt handshakes
	server.StartTLS()
	t.Cleanup(server.Close)
	address := e.via(t, server.Listener.Addr().String())
	for _, key := range []string{"url", "token_url"} {
		if urlHost.MatchString(e.property(key)) {
			e.values[key] = urlHost.ReplaceAllString(e.property(key), "https://"+address)
		}
	}
}

func (s *service) changePassword(*testing.T) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.password = secondPassword
	return s.password
}

func (s *service) countCalls() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.calls)
}

func connectHTTP(t *testing.T, e *endpoint) {
	switch {
	case !e.isPort:
		connectUploader(t, e)
	case e.ResponseTo != nil:
		connectLookup(t, e)
	case strings.HasSuffix(e.property("url"), "/_bulk"):
		connectLogSystem(t, e)
	default:
		connectWebhook(t, e)
	}
}

func connectLookup(t *testing.T, e *endpoint) {
	e.serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
		customer := path.Base(r.URL.Path)
		e.service.calls[customer]++
		if customer == unknownTag {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintf(w, `{"id": %s, "name": "Acme", "tier": "gold"}`, customer)
	})
	e.setDown = nil // an outage affects the final destination
}

// connectWebhook starts a receiver that verifies signatures and ignores repeated IDs, as the recipe requires.
func connectWebhook(t *testing.T, e *endpoint) {
	key := func(password string) []byte { return bytes.Repeat([]byte(password), 6) }
	secret := func(password string) string { return "whsec_" + base64.StdEncoding.EncodeToString(key(password)) }
	var booked []arrival
	seen := map[string]bool{}
	e.serve(t, func(w http.ResponseWriter, r *http.Request, body string) {
		id, tag := r.Header.Get("Webhook-Id"), anyTag.FindString(body)
		mac := hmac.New(sha256.New, key(e.service.password))
		fmt.Fprintf(mac, "%s.%s.%s", id, r.Header.Get("Webhook-Timestamp"), body)
		if r.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		e.service.calls[tag]++
		if tag == unknownTag {
			w.WriteHeader(http.StatusUnprocessableEntity)
		} else if !seen[id] {
			seen[id] = true
			booked = append(booked, arrival{content: body, at: time.Now()})
		}
	})
	e.useSecret("signature", secret(firstPassword))
	e.changePassword = func(t *testing.T) string { return secret(e.service.changePassword(t)) }
	e.take = func() (taken []arrival, err error) {
		e.service.mu.Lock()
		defer e.service.mu.Unlock()
		taken, booked = booked, nil
		return taken, nil
	}
}

// connectLogSystem starts a bulk API, in which a repeated document replaces itself.
func connectLogSystem(t *testing.T, e *endpoint) {
	var indexed []arrival
	seen := map[string]bool{}
	e.serve(t, func(w http.ResponseWriter, r *http.Request, body string) {
		if _, password, _ := r.BasicAuth(); password != e.service.password {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if !seen[body] {
			seen[body] = true
			indexed = append(indexed, arrival{content: body, at: time.Now()})
		}
		fmt.Fprint(w, `{"errors": false}`)
	})
	e.useSecret("password", firstPassword)
	e.changePassword = e.service.changePassword
	e.take = func() (taken []arrival, err error) {
		e.service.mu.Lock()
		defer e.service.mu.Unlock()
		taken, indexed = indexed, nil
		return taken, nil
	}
}

// connectUploader acts as a partner who repeats each upload until it is accepted.
func connectUploader(t *testing.T, e *endpoint) {
	address := testhttp.ListenAddress(t)
	cert, key := filepath.Join(e.app.dir, "edi.crt"), filepath.Join(e.app.dir, "edi.key")
	must(t, e.app.week.certificate.Write(cert, key))
	e.values["listen"] = address
	e.values["tls.certificate"] = "${file:" + cert + "}"
	e.values["tls.key"] = "${file:" + key + "}"
	apiKey := rand.Text()
	e.useSecret("callers", apiKey)

	client := &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: e.app.week.tlsConfig()}}
	var uploads sync.WaitGroup
	t.Cleanup(uploads.Wait)
	post := func(it *item) (accepted bool) {
		body, w := io.Pipe()
		form := multipart.NewWriter(w)
		uploads.Go(func() { w.CloseWithError(writeForm(form, it)) })
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+address+e.property("path"), body)
		r.Header.Set("Content-Type", form.FormDataContentType())
		r.Header.Set("X-Api-Key", apiKey)
		response, err := client.Do(r)
		if err != nil {
			e.app.week.disturbances.add("%s refused a request: %v", e.fullName(), err)
			return false
		}
		response.Body.Close()
		if response.StatusCode != http.StatusAccepted {
			e.app.week.disturbances.add("%s refused a request: %s", e.fullName(), response.Status)
			return false
		}
		return true
	}
	e.pauses = true
	e.put = func(it *item) error {
		uploads.Go(func() { await.Every(t.Context(), 5*time.Second, time.Hour, func() bool { return post(it) }) })
		return nil
	}
}

func writeForm(form *multipart.Writer, it *item) error {
	if err := form.WriteField("batch", it.tag()); err != nil {
		return err
	}
	file, err := form.CreateFormFile("file", it.name)
	if err != nil {
		return err
	}
	return errors.Join(upload(file, it), form.Close())
}
