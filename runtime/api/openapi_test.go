package api

import (
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/openapitest"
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
