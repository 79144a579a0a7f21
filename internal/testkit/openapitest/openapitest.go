// Package openapitest checks HTTP requests and responses against the API's OpenAPI document. It is
// stricter than the document: an undeclared field or query parameter is an error. Only tests import it.
package openapitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"go.yaml.in/yaml/v3"
)

// Spec is a valid OpenAPI document. It is safe for concurrent use.
type Spec struct {
	doc    *openapi3.T
	mux    *http.ServeMux
	routes map[string]*routers.Route
}

// Load parses and validates a document.
func Load(document []byte) (*Spec, error) {
	var tree any
	if err := yaml.Unmarshal(document, &tree); err != nil {
		return nil, fmt.Errorf("parse the OpenAPI document: %w", err)
	}
	closeObjects(tree)
	closed, err := json.Marshal(tree)
	if err != nil {
		return nil, fmt.Errorf("convert the OpenAPI document to JSON: %w", err)
	}
	doc, err := openapi3.NewLoader().LoadFromData(closed)
	if err != nil {
		return nil, fmt.Errorf("load the OpenAPI document: %w", err)
	}
	if err := doc.Validate(context.Background()); err != nil {
		return nil, fmt.Errorf("validate the OpenAPI document: %w", err)
	}
	s := &Spec{doc: doc, mux: http.NewServeMux(), routes: map[string]*routers.Route{}}
	for path, item := range doc.Paths.Map() {
		for method, o := range item.Operations() {
			s.routes[method+" "+path] = &routers.Route{Spec: doc, Path: path, PathItem: item, Method: method, Operation: o}
			s.mux.Handle(method+" "+path, http.NotFoundHandler())
		}
	}
	return s, nil
}

// closeObjects forbids undeclared fields in every schema of a struct. It must run before loading,
// because the loader copies a schema wherever a reference to it has a description.
func closeObjects(node any) {
	m, _ := node.(map[string]any)
	for _, child := range m {
		closeObjects(child)
	}
	if m["type"] == "object" && m["properties"] != nil {
		m["additionalProperties"] = false
	}
}

// Routes returns the document's routes, such as "GET /v1/hosts/{name}", sorted.
func (s *Spec) Routes() []string { return slices.Sorted(maps.Keys(s.routes)) }

// Route returns the route that a request matches, or "".
func (s *Spec) Route(r *http.Request) string {
	_, pattern := s.mux.Handler(r)
	return pattern
}

// Exchange is a request and its response.
type Exchange struct {
	// Request's own body is not read.
	Request     *http.Request
	RequestBody []byte

	Status int
	Header http.Header
	Body   []byte
}

// Check returns an error if the response does not match the document, or if the server accepted a
// request that does not match it.
func (s *Spec) Check(ctx context.Context, e Exchange) error {
	if err := s.check(ctx, e); err != nil {
		return fmt.Errorf("%s %s (status %d) does not match the OpenAPI document: %w\nresponse: %.2000s", e.Request.Method, e.Request.URL.RequestURI(), e.Status, err, e.Body)
	}
	return nil
}

func (s *Spec) check(ctx context.Context, e Exchange) error {
	route, accepted := s.routes[s.Route(e.Request)], e.Status < http.StatusMultipleChoices
	switch {
	case route == nil && accepted && strings.HasPrefix(e.Request.URL.Path, "/v1/"):
		return errors.New("the route is not declared")
	case route == nil, e.Status == http.StatusSeeOther: // the web console
		return nil
	}
	r := e.Request.Clone(ctx)
	r.Body, r.GetBody = io.NopCloser(bytes.NewReader(e.RequestBody)), nil
	kind := e.Header.Get("Content-Type")
	options := &openapi3filter.Options{
		AuthenticationFunc:  openapi3filter.NoopAuthenticationFunc,
		SkipSettingDefaults: true,
		ExcludeRequestBody:  len(e.RequestBody) == 0, // the server treats it as an empty object
	}
	request := &openapi3filter.RequestValidationInput{Request: r, Route: route, PathParams: pathParams(route.Path, r), Options: options}
	if accepted {
		if err := errors.Join(checkQuery(route.Operation, r), openapi3filter.ValidateRequest(ctx, request)); err != nil {
			return err
		}
	}
	if kind == "text/event-stream" {
		if err := s.checkStream(e.Body); err != nil {
			return err
		}
	}
	return openapi3filter.ValidateResponse(ctx, &openapi3filter.ResponseValidationInput{
		RequestValidationInput: request, Options: options,
		Status: e.Status, Header: e.Header, Body: io.NopCloser(bytes.NewReader(e.Body)),
	})
}

func pathParams(path string, r *http.Request) map[string]string {
	params, values := map[string]string{}, strings.Split(r.URL.EscapedPath(), "/")
	for i, segment := range strings.Split(path, "/") {
		if strings.HasPrefix(segment, "{") && i < len(values) {
			params[strings.Trim(segment, "{}")] = values[i]
		}
	}
	return params
}

func checkQuery(o *openapi3.Operation, r *http.Request) error {
	for name := range r.URL.Query() {
		if o.Parameters.GetByInAndName("query", name) == nil {
			return fmt.Errorf("the query parameter %q is not declared", name)
		}
	}
	return nil
}

// checkStream checks the data of server-sent events.
func (s *Spec) checkStream(body []byte) error {
	schema := "Event"
	for line := range strings.Lines(string(body)) {
		if line == "event: problem\n" {
			schema = "Problem"
		}
		data, ok := strings.CutPrefix(line, "data: ")
		if !ok || !strings.HasSuffix(data, "\n") {
			continue
		}
		var value any
		if err := json.Unmarshal([]byte(data), &value); err != nil {
			return fmt.Errorf("decode an event: %w", err)
		}
		if err := s.doc.Components.Schemas[schema].Value.VisitJSON(value); err != nil {
			return err
		}
	}
	return nil
}
