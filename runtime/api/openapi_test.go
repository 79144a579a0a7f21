package api

import (
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/openapitest"
)

var loadSpec = sync.OnceValues(func() (*openapitest.Spec, error) { return openapitest.Load([]byte(openAPI)) })

// spec returns the embedded document, and fails the test if it is not valid.
func spec(t *testing.T) *openapitest.Spec {
	t.Helper()
	s, err := loadSpec()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// newCheckedServer returns a server whose requests and responses must match the OpenAPI document.
func newCheckedServer(t *testing.T, b Backend, o Options) *Server {
	t.Helper()
	s := NewServer(b, o)
	s.handler = spec(t).Handler(t, s.handler)
	s.http.Handler = s.handler
	return s
}

// TestEachRoleOnEachRoute checks that Rights has exactly the routes that the server registers.
func TestOpenAPIHasEveryRoute(t *testing.T) {
	want := Rights()
	delete(want, notFoundRoute)
	if got := spec(t).Routes(); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
		t.Errorf("openapi.yaml has %d routes that differ from the server's %d: run %s", len(got), len(want), regenerate)
	}
}

func TestOpenAPICheckIsStrict(t *testing.T) {
	const reply = `{"node": "a", "state": "paused", "moved": []`
	for name, tt := range map[string]struct{ path, body, reply, want string }{
		"valid":               {"/v1/nodes/a/pause?timeout=1s", `{}`, reply + `}`, ""},
		"undeclared field":    {"/v1/nodes/a/pause", `{}`, reply + `, "extra": 1}`, "extra"},
		"nested field":        {"/v1/nodes/a/pause", `{}`, reply + `, "readiness": {"risks": [], "extra": 1}}`, "extra"},
		"field in {}":         {"/v1/secret-key/rotate", `{}`, `{"extra": 1}`, "extra"},
		"null list":           {"/v1/nodes/a/pause", `{}`, `{"node": "a", "state": "paused", "moved": null}`, "null"},
		"null object":         {"/v1/nodes/a/pause", `{}`, reply + `, "readiness": null}`, "null"},
		"missing field":       {"/v1/nodes/a/pause", `{}`, `{"node": "a", "state": "paused"}`, "moved"},
		"undeclared query":    {"/v1/nodes/a/pause?force=1", `{}`, reply + `}`, "force"},
		"undeclared argument": {"/v1/nodes/a/pause", `{"force": true}`, reply + `}`, "force"},
		"missing argument":    {"/v1/secrets/a", `{}`, `{}`, "value"},
		"undeclared route":    {"/v1/nodes/a/reboot", `{}`, `{}`, "not declared"},
	} {
		header := http.Header{"Content-Type": {"application/json"}}
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, tt.path, nil)
		r.Header = header
		err := spec(t).Check(t.Context(), openapitest.Exchange{Request: r, RequestBody: []byte(tt.body), Status: http.StatusOK, Header: header, Body: []byte(tt.reply)})
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(errors.Unwrap(err).Error(), tt.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, tt.want)
		}
	}
}
