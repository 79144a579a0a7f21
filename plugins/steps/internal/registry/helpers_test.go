package registry

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

const (
	orderSchema = `{"type":"record","name":"shop.Order","fields":[{"name":"qty","type":"int"}]}`
	// order has the quantity 5, which is a newline in Avro.
	order, orderJSON = "\x00\x00\x00\x00\x01\x0a", `{"qty":5}`
	textKey          = "\x00\x00\x00\x00\x02\x04A7"
)

// fakeRegistry has the schemas 1 (orders-value) and 2 (orders-key), and refuses everything but GET.
type fakeRegistry struct {
	*httptest.Server

	mu       sync.Mutex
	answers  map[string]any
	requests int
	// intercept, if not nil, answers instead if it returns true.
	intercept func(http.ResponseWriter, *http.Request) bool
}

func startRegistry(t *testing.T) *fakeRegistry {
	r := newRegistry(t)
	r.Start()
	return r
}

func newRegistry(t *testing.T) *fakeRegistry {
	r := &fakeRegistry{answers: with{"/schemas/types": []string{typeAvro}}}
	r.add(1, "orders-value", with{"schema": orderSchema})
	r.add(2, "orders-key", with{"schema": `"string"`})
	r.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.Method != http.MethodGet {
			t.Errorf("got a %s request", request.Method)
		}
		r.mu.Lock()
		r.requests++
		answer, intercept := r.answers[request.URL.Path], r.intercept
		r.mu.Unlock()
		switch {
		case intercept != nil && intercept(w, request):
		case answer != nil:
			json.NewEncoder(w).Encode(answer)
		case strings.HasPrefix(request.URL.Path, "/schemas/ids/"):
			http.Error(w, `{"error_code":40403}`, http.StatusNotFound)
		default:
			http.Error(w, `{"error_code":40401}`, http.StatusNotFound)
		}
	}))
	t.Cleanup(r.Close)
	return r
}

// add registers a schema as version 1 of a subject, and as its latest.
func (r *fakeRegistry) add(id int, subject string, stored with) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers[fmt.Sprint("/schemas/ids/", id)] = stored
	version := maps.Clone(stored)
	version["id"] = id
	delete(version, "schemaType") // like Apicurio
	r.answers[versionPath(subject, "1")] = version
	r.answers[versionPath(subject, "latest")] = version
}

func (r *fakeRegistry) setIntercept(f func(http.ResponseWriter, *http.Request) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.intercept = f
}

func (r *fakeRegistry) answerAll(status int, body string) {
	r.setIntercept(func(w http.ResponseWriter, _ *http.Request) bool {
		http.Error(w, body, status)
		return true
	})
}

func (r *fakeRegistry) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.requests
}

func (r *fakeRegistry) open(t *testing.T, settings with) *steptest.Step {
	t.Helper()
	settings = maps.Clone(settings)
	settings["url"] = r.URL
	return mustOpen(t, steptest.Config{With: settings})
}

func mustOpen(t *testing.T, c steptest.Config) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, Step(), c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// run takes the names and values of properties in turn.
func run(t *testing.T, s *steptest.Step, content string, properties ...string) (steptest.Output, error) {
	in := steptest.Input{Content: []byte(content), Context: map[string]string{}}
	for i := 0; i < len(properties); i += 2 {
		in.Context[properties[i]] = properties[i+1]
	}
	outputs, err := s.Run(t.Context(), in)
	if err != nil {
		return steptest.Output{}, err
	}
	return outputs[0], nil
}

func wantContent(t *testing.T, s *steptest.Step, content, want string, properties ...string) steptest.Output {
	t.Helper()
	out, err := run(t, s, content, properties...)
	if err != nil || string(out.Content) != want {
		t.Fatalf("got %q, %v, want %q", out.Content, err, want)
	}
	return out
}

func wantWait(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || errors.As(err, new(*steptest.Failure)) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %T %v, want a wait with %q", err, err, want)
	}
}

func prefixed(id byte, record string) string { return string([]byte{0, 0, 0, 0, id}) + record }

func refersTo(subjects ...string) (list []with) {
	for _, subject := range subjects {
		list = append(list, with{"name": subject, "subject": subject, "version": 1})
	}
	return list
}
