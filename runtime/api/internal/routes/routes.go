// Package routes is the one table of the HTTP API's routes. The server takes each route's role from
// it, and the OpenAPI document and the reference page are generated from it.
package routes

import "iter"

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

// All iterates over the routes of all sections.
func All() iter.Seq[*Route] {
	return func(yield func(*Route) bool) {
		for _, section := range Sections {
			for i := range section.Routes {
				if !yield(&section.Routes[i]) {
					return
				}
			}
		}
	}
}
