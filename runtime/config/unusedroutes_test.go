package config

import (
	"errors"
	"strings"
	"testing"
)

const routedPorts = `
send_ports:
  out: {adapter: file, endpoint: {directory: /out}}
  edi: {adapter: file, endpoint: {directory: /edi}}
`

func TestUnusedRoutes(t *testing.T) {
	const (
		direct   = "in: {adapter: file, endpoint: {directory: /in}, to: [out]}"
		routed   = "other: {adapter: file, endpoint: {directory: /other}}"
		repeated = "p: {for_each: partners, adapter: file, endpoint: {directory: '/in/${row}'}"
	)
	for name, tt := range map[string]struct {
		locations, route, rows string
		unused                 bool
	}{
		"the only location has to": {direct, "", "", true},
		"another location":         {direct + ", " + routed, "", "", false},
		"a route for that one":     {direct + ", " + routed, `when: 'location == "in"',`, "", true},
		"a route for the other":    {direct + ", " + routed, `when: 'location == "other"',`, "", false},
		"no location yet":          {"", "", "", false},
		"every row has to":         {repeated + ", to: [out]}", "", "a: {}, b: {}", true},
		"a route for each row":     {repeated + ", to: [out]}", `for_each: partners, when: 'location == "p-${row}"',`, "a: {}, b: {}", true},
		"each row decides":         {repeated + ", to: '${row:to}'}", "", "a: {to: [out]}", false},
	} {
		file := "receive_locations: {" + tt.locations + "}\nroutes: [{" + tt.route + " to: [edi]}]" + routedPorts
		if tt.rows != "" {
			file += "tables: {partners: {rows: {" + tt.rows + "}}}\n"
		}
		_, err := ParseDeployment("app.yaml", []byte(file), Facts{RefuseUnusedRoutes: true})
		found, _ := errors.AsType[Findings](err)
		if (err != nil) != tt.unused || tt.unused && (found.Errors() != 1 || !strings.Contains(err.Error(), "can never apply")) {
			t.Errorf("%s: got %v", name, err)
		}
		d, err := ParseDeployment("app.yaml", []byte(file), Facts{})
		if err != nil || strings.Contains(d.Warnings.Error(), "can never apply") != tt.unused {
			t.Errorf("%s, where they are allowed: got %+v, %v", name, d, err)
		}
	}
}

func TestOnlyAnOverrideBypassesRoutes(t *testing.T) {
	app := func(to string) Part {
		return Part{Name: "app.yaml", Data: []byte("receive_locations: {in: {adapter: file, endpoint: {directory: /in}" + to + "}}" + routedPorts)}
	}
	routes := Part{Name: "routes.yaml", Data: []byte("routes: [{to: [edi]}]")}
	values := Part{Name: "test.yaml", Data: []byte("receive_locations: {in: {to: [out]}}"), Overlay: true}
	for name, tt := range map[string]struct {
		parts []Part
		set   []string
		want  bool
	}{
		"--set":                   {[]Part{app(""), routes}, []string{"receive_locations.in.to=[out]"}, true},
		"--values":                {[]Part{app(""), routes, values}, nil, true},
		"another override":        {[]Part{app(""), routes}, []string{"application=test"}, false},
		"a mistake":               {[]Part{app(", to: [out]"), routes}, nil, false},
		"a mistake and overrides": {[]Part{app(", to: [out]"), routes, values}, []string{"application=test"}, false},
	} {
		m, err := Merge(tt.parts, tt.set)
		if err != nil || m.BypassesRoutes() != tt.want {
			t.Errorf("%s: want %t; %v", name, tt.want, err)
		}
	}
}
