package openapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/invopop/jsonschema"
	orderedmap "github.com/pb33f/ordered-map/v2"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

const (
	jsonType       = "application/json"
	noQuorumHeader = "Fairlead-No-Quorum"
	// noRole is the required role of a route that needs no authentication.
	noRole = "none"
)

const introduction = "Every node serves this API on its unix socket and on `listen.http`, and accepts commands for the whole cluster. " +
	"Each operation's `x-required-role` is the minimum role: `viewer`, `operator` or `admin`. " +
	"The unix socket needs no credentials. If `listen.http_access` is `open`, neither do loopback clients, nor viewer GET requests. " +
	"Later versions add routes, response fields and event kinds, so ignore those you do not know."

// problems lists the error responses, and which operations declare them. Any operation can return
// the default response.
var problems = []struct {
	status      int
	name, about string
	applies     func(*operation) bool
}{
	{http.StatusBadRequest, "BadRequest", "The request is malformed.", hasInput},
	{http.StatusUnauthorized, "Unauthorized", "Credentials are missing or invalid.", hasRole},
	{http.StatusForbidden, "Forbidden", "The caller's role or scope does not allow the request.", hasRole},
	{http.StatusNotFound, "NotFound", "The object does not exist.", hasPathParameter},
	{http.StatusConflict, "Conflict", "The request is not possible in the current state.", hasBody},
	{http.StatusUnprocessableEntity, "Invalid", "Validation failed and nothing changed. `findings` lists the errors.", hasFields},
	{http.StatusServiceUnavailable, "Unavailable", "There is no quorum or leader, or a node is unavailable. A command may still take effect.", needsCluster},
	{http.StatusGatewayTimeout, "TimedOut", "The request timed out. A command may still take effect.", hasBody},
}

func hasRole(o *operation) bool      { return o.Role != noRole }
func hasBody(o *operation) bool      { return o.Body != nil }
func hasInput(o *operation) bool     { return hasBody(o) || len(o.Parameters) > 0 }
func hasJSON(o *operation) bool      { return hasBody(o) && o.Body.Content[jsonType].Schema != nil }
func hasFields(o *operation) bool    { return hasJSON(o) && o.Body.Content[jsonType].Schema.Ref != "" }
func needsCluster(o *operation) bool { return o.ID != "getHealth" }

func hasPathParameter(o *operation) bool {
	return slices.ContainsFunc(o.Parameters, func(p parameter) bool { return p.In == "path" })
}

// Generate builds the document. typesDir has the source of apitypes, and isPublic reports whether a
// path needs no authentication.
func Generate(sections []routes.Section, typesDir string, isPublic func(path string) bool) (*Document, error) {
	comments, err := readComments(typesDir)
	if err != nil {
		return nil, err
	}
	types := &schemas{comments: comments, named: jsonschema.Definitions{}, inResponse: map[string]bool{}}
	d := &Document{
		OpenAPI:    "3.1.0",
		Info:       info{Title: "Fairlead API", Version: product.Version, Description: introduction},
		Servers:    []server{{URL: "/", Description: "The node that served this document."}},
		Paths:      orderedmap.New[string, map[string]*operation](),
		Components: sharedComponents(types),
	}
	for _, section := range sections {
		d.Tags = append(d.Tags, tag{section.Title})
		for _, route := range section.Routes {
			method, path, _ := strings.Cut(route.Pattern, " ")
			if isPublic(path) {
				route.Role = noRole
			}
			o, err := newOperation(route, types)
			if err != nil {
				return nil, fmt.Errorf("route %s: %w", route.Pattern, err)
			}
			o.Tags = []string{section.Title}
			if d.Paths.Value(path) == nil {
				d.Paths.Set(path, map[string]*operation{})
			}
			d.Paths.Value(path)[strings.ToLower(method)] = o
		}
	}
	return d, nil
}

func sharedComponents(types *schemas) components {
	problem := map[string]media{"application/problem+json": {types.response(apitypes.Problem{})}}
	responses := map[string]response{"Problem": {
		Description: "Another error, such as 413 (body too large), 415 (body not JSON), 429 (too many streams) or 500 (see the node's log).",
		Content:     problem,
	}}
	for _, p := range problems {
		responses[p.name] = response{Description: p.about, Content: problem}
	}
	return components{
		SecuritySchemes: map[string]securityScheme{
			"token":       {Type: "http", Scheme: "bearer", Description: "A token from `fairlead token create`, or an OpenID Connect ID token. Requires TLS from other machines."},
			"certificate": {Type: "mutualTLS", Description: "A client certificate issued by the cluster."},
		},
		Parameters: map[string]parameter{"timeout": {
			Name: "timeout", In: "query", Schema: &jsonschema.Schema{Type: "string", Default: "3m"},
			Description: "How long to wait for a leader and for the command's effect, such as `90s`. The maximum is `1h`.",
		}},
		Headers: map[string]parameter{noQuorumHeader: {
			Schema:      &jsonschema.Schema{Type: "boolean"},
			Description: "Set on a JSON response if the node has no quorum. The response may be stale.",
		}},
		Responses: responses,
		Schemas:   types.named,
	}
}

func newOperation(route routes.Route, types *schemas) (*operation, error) {
	if route.ID == "" || route.Role == "" || route.Summary == "" {
		return nil, errors.New("set its ID, Role and Summary")
	}
	params, err := parameters(route, types)
	if err != nil {
		return nil, err
	}
	o := &operation{
		ID: route.ID, Summary: route.Summary, Description: route.Details, Role: route.Role, Parameters: params,
		Security: []map[string][]string{},
		Responses: map[string]response{
			"200":     success(route, types),
			"default": {Ref: "#/components/responses/Problem"},
		},
	}
	if hasRole(o) {
		// The empty requirement is for the unix socket.
		o.Security = []map[string][]string{{"token": {route.Role}}, {"certificate": {route.Role}}, {}}
	}
	if strings.HasPrefix(route.Pattern, http.MethodPost) {
		// Even an empty body is declared as required. Otherwise generated clients would omit the
		// Content-Type header, which the server requires.
		o.Body = &requestBody{Required: true, Content: map[string]media{jsonType: {types.request(route.Body)}}}
		if route.Upload {
			o.Body.Content = map[string]media{"application/octet-stream": rawBody()}
		}
		if !route.FixedTimeout {
			o.Parameters = append(o.Parameters, parameter{Ref: "#/components/parameters/timeout"})
		}
	}
	for _, p := range problems {
		if p.applies(o) {
			o.Responses[strconv.Itoa(p.status)] = response{Ref: "#/components/responses/" + p.name}
		}
	}
	return o, nil
}

// rawBody describes a body that is not JSON. Without a schema, generated clients discard it. Text is
// binary too, because they decode only the media types that they know.
func rawBody() media { return media{&jsonschema.Schema{Type: "string", Format: "binary"}} }

func success(route routes.Route, types *schemas) response {
	r := response{Description: "Success.", Headers: map[string]parameter{}, Content: map[string]media{}}
	if route.Reply != nil || len(route.Media) == 0 {
		r.Content[jsonType] = media{types.response(route.Reply)}
		r.Headers[noQuorumHeader] = parameter{Ref: "#/components/headers/" + noQuorumHeader}
	}
	for _, kind := range route.Media {
		r.Content[kind] = rawBody()
	}
	for _, h := range route.Headers {
		r.Headers[h.Name] = parameter{Description: h.Description, Schema: types.response(h.Type)}
	}
	return r
}

func parameters(route routes.Route, types *schemas) ([]parameter, error) {
	var all []parameter
	add := func(p routes.Param, in string) {
		s := types.request(p.Type)
		for _, v := range p.Values {
			s.Enum = append(s.Enum, v)
		}
		all = append(all, parameter{Name: p.Name, In: in, Required: in == "path", Description: p.Description, Schema: s})
	}
	segments := strings.Split(route.Pattern, "/")
	for i, segment := range segments {
		if name, ok := strings.CutPrefix(segment, "{"); ok {
			p, err := pathParam(strings.TrimSuffix(name, "}"), segments[i-1])
			if err != nil {
				return nil, err
			}
			add(p, "path")
		}
	}
	if route.Query != nil {
		for name, s := range types.fields(route.Query).FromOldest() {
			description := s.Description
			s.Description = ""
			all = append(all, parameter{Name: name, In: "query", Description: description, Schema: s})
		}
	}
	for _, p := range route.Params {
		if p.InHeader {
			add(p, "header")
		} else {
			add(p, "query")
		}
	}
	return all, nil
}

// pathParams describes the wildcards in paths, other than {name}.
var pathParams = []routes.Param{
	{Name: "id", Type: "", Description: "The message's ID, or a unique prefix of at least eight characters."},
	{Name: "version", Type: "", Description: "The deployment's version number, or `newest`."},
	{Name: "sequence", Type: 0, Description: "The message's sequence number, starting at 1."},
}

// pathParam describes a wildcard that follows the path segment collection, such as "hosts".
func pathParam(name, collection string) (routes.Param, error) {
	if name == "name" {
		return routes.Param{Name: name, Type: "", Description: "The " + strings.TrimSuffix(collection, "s") + "'s name."}, nil
	}
	for _, p := range pathParams {
		if p.Name == name {
			return p, nil
		}
	}
	return routes.Param{}, fmt.Errorf("the wildcard {%s} has no description: add it to pathParams", name)
}
