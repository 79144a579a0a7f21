//go:build linux

package regression

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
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

// useService points a send port or a polling location at the run's HTTP service.
func useService(t *testing.T, r *run, e endpoint) {
	t.Helper()
	if r.service == nil {
		s := &service{t: t, run: r}
		r.service = httptest.NewServer(s)
		t.Cleanup(r.service.Close)
		r.probes = append(r.probes, s.read)
	}
	address, err := url.Parse(text(e.properties, "url"))
	must(t, err)
	e.properties["url"] = r.service.URL + address.RequestURI()
}

// service records every request except polls.
type service struct {
	t   *testing.T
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
	answer := s.run.Service[req.RequestURI]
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
	merge(e.properties, object{"listen": address, "tls": nil})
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

// send fails while the listener is closed, or answers that it is not ready.
func (r request) send(t *testing.T, address string) (status int, err error) {
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+r.Path, strings.NewReader(r.Body))
	must(t, err)
	req.Close = true
	for name, value := range r.Headers {
		req.Header.Set(name, secretReference.ReplaceAllLiteralString(value, password))
	}
	resp, err := (&http.Client{Timeout: testcluster.Timeout}).Do(req)
	if err != nil {
		return 0, err
	}
	resp.Body.Close()
	if resp.StatusCode == http.StatusServiceUnavailable || resp.StatusCode == http.StatusGatewayTimeout {
		return 0, fmt.Errorf("POST %s: %s", r.Path, resp.Status)
	}
	return resp.StatusCode, nil
}
