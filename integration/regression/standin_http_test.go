//go:build linux

package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// response describes how the HTTP service answers at one path. The default is an empty JSON object.
type response struct {
	// Run is a statement that the service runs on the case's database. It then waits until the
	// query Until returns a row.
	Run   string `yaml:"run"`
	Until string `yaml:"until"`

	ContentType string `yaml:"content_type"`
	Body        string `yaml:"body"`
}

// origin matches the scheme and host of a URL, whose other parts may have placeholders.
var origin = regexp.MustCompile(`^https?://[^/?]+`)

// useService points a send port or a polling location at an HTTP service. The run's ports share one.
func useService(t *testing.T, r *run, e endpoint) {
	t.Helper()
	server := r.service
	if server == nil || !e.isPort {
		s := &service{run: r}
		server = httptest.NewServer(s)
		t.Cleanup(server.Close)
		if e.isPort { // polls are not deliveries, whatever their method
			r.service = server
			r.probes = append(r.probes, s.read)
		}
	}
	e.properties["url"] = server.URL + origin.ReplaceAllString(text(e.properties, "url"), "")
	if e.properties["token_url"] != nil {
		tokens := httptest.NewServer(http.HandlerFunc(issueToken))
		t.Cleanup(tokens.Close)
		e.properties["token_url"] = tokens.URL
	}
}

func issueToken(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	io.WriteString(w, `{"access_token": "token", "token_type": "Bearer", "expires_in": 3600}`)
}

// service answers with the case's responses, and records every request except GET.
type service struct {
	run *run

	mu       sync.Mutex
	received []struct{ target, body string }
}

func (s *service) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return
	}
	if req.Method != http.MethodGet {
		target := fmt.Sprintf("%s %s (%s)", req.Method, req.RequestURI, req.Header.Get("Content-Type"))
		s.mu.Lock()
		s.received = append(s.received, struct{ target, body string }{target, string(body)})
		s.mu.Unlock()
	}
	answer := cmp.Or(s.run.Service[req.RequestURI], s.run.Service[req.URL.Path])
	if err := s.useDatabase(req.Context(), answer); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", cmp.Or(answer.ContentType, "application/json"))
	io.WriteString(w, cmp.Or(answer.Body, "{}"))
}

func (s *service) useDatabase(ctx context.Context, answer response) error {
	if answer.Run != "" {
		if _, err := s.run.db.ExecContext(ctx, answer.Run); err != nil {
			return err
		}
	}
	if answer.Until == "" {
		return nil
	}
	return await.Poll(ctx, testcluster.Timeout, func() error { return s.run.db.QueryRowContext(ctx, answer.Until).Scan(new(any)) })
}

func (s *service) read(o *outcome) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, req := range s.received {
		o.addArrival(req.target, i+1, req.body)
	}
	return nil
}

// request is a POST to the case's HTTP listener.
type request struct {
	Path    string            `yaml:"path"`
	Headers map[string]string `yaml:"headers"`
	Body    string            `yaml:"body"`
}

// useCaller moves a listener to loopback, and sends it the case's requests once it is open.
func useCaller(t *testing.T, r *run, e endpoint) {
	t.Helper()
	port, release, err := freeport.Take(1)
	must(t, err)
	t.Cleanup(release)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	// With its default timeout, the listener of a busy node answers 504 and still delivers the message.
	merge(e.properties, object{"listen": address, "tls": nil, "timeout": testcluster.Timeout.String()})
	var statuses []int
	r.backlogs = append(r.backlogs, func() (int, error) {
		for _, req := range r.Requests[len(statuses):] {
			status, err := req.send(t, address)
			if err != nil {
				return 0, err
			}
			statuses = append(statuses, status)
		}
		return 0, nil
	})
	r.probes = append(r.probes, func(o *outcome) error {
		o.add("responses: %v", statuses)
		return nil
	})
}

// send fails while the listener is closed, or answers that it is not ready. Only then is it safe to
// repeat a request without a key, so any other failure is a result: status 0 means no response.
func (r request) send(t *testing.T, address string) (status int, err error) {
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+r.Path, strings.NewReader(r.Body))
	must(t, err)
	req.Close = true
	for name, value := range r.Headers {
		req.Header.Set(name, secretReference.ReplaceAllLiteralString(value, password))
	}
	resp, err := (&http.Client{Timeout: testcluster.Timeout}).Do(req)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return 0, err
	}
	if err != nil {
		t.Logf("POST %s: %v", r.Path, err)
		return 0, nil
	}
	resp.Body.Close()
	if resp.StatusCode == http.StatusServiceUnavailable {
		return 0, fmt.Errorf("POST %s: %s", r.Path, resp.Status)
	}
	return resp.StatusCode, nil
}

func TestARequestIsRepeatedOnlyIfItWasNotDelivered(t *testing.T) {
	for status, wantRepeat := range map[int]bool{http.StatusServiceUnavailable: true, http.StatusGatewayTimeout: false, 0: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if status == 0 {
				panic(http.ErrAbortHandler) // breaks the connection
			}
			w.WriteHeader(status)
		}))
		if _, err := (request{Path: "/"}).send(t, server.Listener.Addr().String()); (err != nil) != wantRepeat {
			t.Errorf("status %d: got error %v, want a repeat: %t", status, err, wantRepeat)
		}
		server.Close()
	}
}
