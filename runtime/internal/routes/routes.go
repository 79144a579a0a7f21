// Package routes has the types that describe a route of the HTTP API. Package api declares the
// routes, each with its handler.
package routes

import (
	"net/url"
	"strings"
)

// Section is a group of related routes.
type Section struct {
	Title  string
	Routes []Route
}

// Route describes one method on one path.
type Route struct {
	// Pattern is the method and the path, such as "POST /v1/hosts/{name}/move".
	Pattern string
	// ID is the OpenAPI operation ID. Generated clients use it as a method name, so it must not change.
	ID string
	// Role is the minimum role.
	Role string
	// Access applies to callers who lack the role, but have rights in some applications.
	Access Access
	// Event is the kind of audit event that the server records for a successful request. A route needs none
	// if its command leaves an event in the ledger, or if it returns CSV, which counts as an export.
	Event string
	// NoSessionKey lets a web console session use an admin route with only its cookie.
	NoSessionKey bool
	// MatchMethod leaves requests with other methods to another route, or to 404, instead of
	// rejecting them with 405. A GET route needs it if a POST route has the same path.
	MatchMethod bool

	// Summary is one sentence. Details is optional, and may use Markdown.
	Summary, Details string

	// Params are the query and header parameters. Each field of the struct Query is another query
	// parameter.
	Params []Param
	Query  any
	// FixedTimeout marks a POST route that does not accept ?timeout=.
	FixedTimeout bool

	// Body and Reply are zero values of the JSON bodies' types. A POST route without a Body takes an
	// empty object. A route with neither Reply nor Media returns one. To require a field of a
	// request, tag it `jsonschema:"required"`.
	Body, Reply any
	// Upload means that the request's body is a file instead of JSON.
	Upload bool
	// Media lists the media types of responses that are not JSON.
	Media []string
	// Headers are the response headers.
	Headers []Param
}

// Param describes a parameter or a header.
type Param struct {
	Name string
	// Type is a zero value of the parameter's type.
	Type        any
	Description string
	// Values, if set, lists the allowed values.
	Values []string
	// InHeader is true for a request header.
	InHeader bool
}

// Fill replaces the wildcards of a path with the escaped values, in order. Wildcards without a value
// remain.
func Fill(path string, values ...string) string {
	for _, value := range values {
		before, wildcard, _ := strings.Cut(path, "{")
		_, after, _ := strings.Cut(wildcard, "}")
		path = before + url.PathEscape(value) + after
	}
	return path
}
