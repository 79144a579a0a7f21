package msmq

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const (
	sources       = "../../packaging/msmq-relay"
	token         = "test-token-0123456789"
	maxBody       = 4<<20 - 8<<10
	correlationID = `01234567-89ab-cdef-0123-456789abcdef\17`
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func freeAddress(t *testing.T) string {
	t.Helper()
	port, release, err := freeport.Take(1)
	must(t, err)
	t.Cleanup(release)
	return fmt.Sprint("127.0.0.1:", port)
}

// writeConfig returns the path of a new configuration file, and gives each entry the token.
func writeConfig(t *testing.T, entries string) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "token"), []byte(token+"\r\n"), 0o600))
	path := filepath.Join(dir, "relay.xml")
	must(t, os.WriteFile(path, []byte("<relay>"+strings.ReplaceAll(entries, "/>", ` tokenFile="token"/>`)+"</relay>"), 0o600))
	return path
}

// post returns the status, or 0 if there is no answer.
func post(t *testing.T, url, bearer, body string) int {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	must(t, err)
	r.Close = true
	r.Header.Set("Authorization", "Bearer "+bearer)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0
	}
	response.Body.Close()
	return response.StatusCode
}

// recorder is a server that records every request, including duplicates. It rejects the body "bad".
type recorder struct {
	*httptest.Server
	mu     sync.Mutex
	bodies []string
	last   *http.Request
	// hooks holds a function to call before the next answer.
	hooks chan func()
}

func newRecorder(t *testing.T) *recorder {
	r := &recorder{hooks: make(chan func(), 1)}
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *recorder) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, _ := io.ReadAll(request.Body)
	if string(body) == "bad" {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		io.WriteString(w, `{"code":"rejected"}`)
		return
	}
	select {
	case hook := <-r.hooks:
		hook()
	default:
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bodies, r.last = append(r.bodies, string(body)), request
	w.Header().Set("Fairlead-Message-Id", "1")
}

// expect waits for exactly these bodies since the previous call, and returns the last request.
func (r *recorder) expect(t *testing.T, want ...string) *http.Request {
	t.Helper()
	await.Until(t, "the requests arrive", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return len(r.bodies) >= len(want)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.bodies, want) {
		t.Errorf("received %.40q, want %.40q", r.bodies, want)
	}
	r.bodies = nil
	return r.last
}
