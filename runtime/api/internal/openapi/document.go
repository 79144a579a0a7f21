// Package openapi generates the API's OpenAPI 3.1 document from the routes and the source of
// apitypes, and the reference page from that document. Nodes do not link it: they embed its output.
package openapi

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/invopop/jsonschema"
	orderedmap "github.com/pb33f/ordered-map/v2"
	"go.yaml.in/yaml/v3"
)

// Document is an OpenAPI document.
type Document struct {
	OpenAPI    string                                                `json:"openapi"`
	Info       info                                                  `json:"info"`
	Servers    []server                                              `json:"servers"`
	Tags       []tag                                                 `json:"tags"`
	Paths      *orderedmap.OrderedMap[string, map[string]*operation] `json:"paths"`
	Components components                                            `json:"components"`
}

type info struct {
	Title       string `json:"title"`
	Version     string `json:"version"`
	Description string `json:"description"`
}

type server struct {
	URL         string `json:"url"`
	Description string `json:"description"`
}

type tag struct {
	Name string `json:"name"`
}

type components struct {
	SecuritySchemes map[string]securityScheme `json:"securitySchemes"`
	Parameters      map[string]parameter      `json:"parameters"`
	Headers         map[string]parameter      `json:"headers"`
	Responses       map[string]response       `json:"responses"`
	Schemas         jsonschema.Definitions    `json:"schemas"`
}

type securityScheme struct {
	Type        string `json:"type"`
	Scheme      string `json:"scheme,omitempty"`
	Description string `json:"description"`
}

type operation struct {
	ID          string                `json:"operationId"`
	Tags        []string              `json:"tags"`
	Summary     string                `json:"summary"`
	Description string                `json:"description,omitempty"`
	Role        string                `json:"x-required-role"`
	Security    []map[string][]string `json:"security"`
	Parameters  []parameter           `json:"parameters,omitempty"`
	Body        *requestBody          `json:"requestBody,omitempty"`
	Responses   map[string]response   `json:"responses"`
}

// parameter is also used for response headers, which have no Name and no In.
type parameter struct {
	Ref         string             `json:"$ref,omitempty"`
	Name        string             `json:"name,omitempty"`
	In          string             `json:"in,omitempty"`
	Required    bool               `json:"required,omitempty"`
	Description string             `json:"description,omitempty"`
	Schema      *jsonschema.Schema `json:"schema,omitempty"`
}

type requestBody struct {
	Required bool             `json:"required"`
	Content  map[string]media `json:"content"`
}

type response struct {
	Ref         string               `json:"$ref,omitempty"`
	Description string               `json:"description,omitempty"`
	Headers     map[string]parameter `json:"headers,omitempty"`
	Content     map[string]media     `json:"content,omitempty"`
}

type media struct {
	Schema *jsonschema.Schema `json:"schema,omitempty"`
}

// YAML encodes the document.
func (d *Document) YAML() ([]byte, error) {
	// Schemas only encode as JSON. Converting through a node preserves the order of their keys.
	data, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("encode the OpenAPI document: %w", err)
	}
	var root yaml.Node
	if err := yaml.Unmarshal(data, &root); err != nil {
		return nil, fmt.Errorf("convert the OpenAPI document to YAML: %w", err)
	}
	restyle(&root)
	out := bytes.NewBufferString("# Generated from Fairlead's routes and types. DO NOT EDIT.\n")
	e := yaml.NewEncoder(out)
	e.SetIndent(2)
	if err := e.Encode(&root); err != nil {
		return nil, fmt.Errorf("write the OpenAPI document: %w", err)
	}
	return out.Bytes(), e.Close()
}

// restyle replaces JSON's style with block style. Lists of scalars and maps with a single scalar
// stay on one line.
func restyle(n *yaml.Node) {
	flat := n.Kind == yaml.SequenceNode || n.Kind == yaml.MappingNode && len(n.Content) <= 2
	for _, child := range n.Content {
		restyle(child)
		flat = flat && child.Kind == yaml.ScalarNode
	}
	if !flat {
		n.Style = 0
	}
}
