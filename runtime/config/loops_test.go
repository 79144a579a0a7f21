package config

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

type folderReader struct {
	files.Selection
	files.PickupOptions
	Server    string `json:"server"`
	Directory string `json:"directory"`
}

func (folderReader) Reads() sdk.Reads { return files.Reads() }

type folderWriter struct {
	Server    string `json:"server"`
	Directory string `json:"directory" jsonschema:"example=out/{{now:2006}}"`
	Name      string `json:"name" jsonschema:"default={{fairlead.id}}"`
	IfExists  string `json:"if_exists"`
	KeepTime  bool   `json:"keep_time"`
}

func (folderWriter) Writes() sdk.Writes { return files.Writes() }

func loopFacts(t *testing.T) Facts {
	t.Helper()
	receive, err := sdk.Schema[folderReader]()
	if err != nil {
		t.Fatal(err)
	}
	send, err := sdk.Schema[folderWriter]()
	if err != nil {
		t.Fatal(err)
	}
	source := func(values map[string]any) string { return fmt.Sprint(values["server"]) }
	return Facts{Adapters: map[string]AdapterFacts{
		"file": {Source: source, ReceiveSchema: receive, SendSchema: send, Steps: []StepFacts{{Name: "map", Schema: []byte(`{}`)}}},
		"web":  {SendSchema: []byte(`{"x-fairlead-responds": true}`)},
		"bus": {
			Source:        source,
			ReceiveSchema: []byte(`{"x-fairlead-reads": {"topic": "about", "wildcards": "#"}, "properties": {"broker": {"x-fairlead-reach": true}}}`),
			SendSchema:    []byte(`{"x-fairlead-writes": {"topic": "about"}}`),
		},
		batchconfig.Adapter: {ReceiveSchema: []byte(`{}`), SendSchema: []byte(`{}`)},
	}}
}

// loopVerdict returns refused, warned or accepted.
func loopVerdict(t *testing.T, facts Facts, source string) string {
	t.Helper()
	d, err := ParseDeployment("app.yaml", []byte(source), facts)
	switch {
	case err != nil && !strings.Contains(err.Error(), "reads its own output"):
		t.Fatalf("%v\n%s", err, source)
	case err != nil:
		return "refused"
	case strings.Contains(d.Warnings.Error(), "may read its own output"):
		return "warned"
	}
	return "accepted"
}

func TestAPortsFilesAreComparedWithTheSelection(t *testing.T) {
	facts := loopFacts(t)
	for _, c := range []struct{ location, port, want string }{
		{`directory: /in`, `directory: /in/`, "refused"},
		{`directory: /in`, `directory: /in2`, "accepted"},
		{`directory: /in`, `directory: /in, server: b`, "accepted"},
		{`directory: /in`, `directory: in`, "warned"},
		{`directory: .`, `directory: .`, "refused"},
		{`directory: 'C:\In', max_depth: 1`, `directory: 'c:\in\{{now:2006}}'`, "refused"},
		{`directory: '\\nas\edi\in'`, `directory: '\\NAS\edi\in'`, "refused"},
		{`directory: 'C:\in', max_depth: 1, after_delivery: move, move_to: 'a\{{now:2006}}'`, `directory: 'C:\in\a'`, "accepted"},
		{`directory: /in`, `directory: /in/a`, "accepted"},
		{`directory: /in, max_depth: 1`, `directory: /in/a`, "refused"},
		{`directory: /in, max_depth: 1`, `directory: "/in/{{now:2006/01}}"`, "accepted"},
		{`directory: /in, max_depth: 2`, `directory: "/in/{{now:2006/01}}"`, "refused"},
		{`directory: /in, max_depth: 1`, `directory: /in/.a`, "accepted"},
		{`directory: /in, max_depth: 1, exclude_directories: [a]`, `directory: /in/a`, "accepted"},
		{`directory: /in, max_depth: 2, after_delivery: move, move_to: a`, `directory: /in/a/b`, "accepted"},
		{`directory: /edi/in`, `directory: "/edi/{{custom.partner}}"`, "warned"},
		{`directory: /edi/in`, `directory: "/edi/{{custom.partner}}/out"`, "accepted"},
		{`directory: /edi/in`, `directory: "/edi/{{now:2006}}"`, "accepted"},
		{`directory: /in, pattern: "*.csv"`, `directory: /in`, "accepted"},
		{`directory: /in, pattern: "*.csv"`, `directory: /in, name: "{{filename}}.out"`, "accepted"},
		{`directory: /in, pattern: "*.csv"`, `directory: /in, name: "{{filename}}"`, "refused"},
		{`directory: /in, pattern: "*.csv"`, `directory: /in, name: "new-{{file.name}}"`, "refused"},
		{`directory: /in, pattern: "*.csv", ignore_case: false`, `directory: /in, name: "{{fairlead.id}}.CSV"`, "accepted"},
		{`directory: /in, pattern: "*.csv"`, `directory: /in, name: "{{fairlead.id}}.CSV"`, "refused"},
		{`directory: /in, pattern: "in-*"`, `directory: /in, name: "out-{{filename}}"`, "accepted"},
		{`directory: /in, pattern: "*_in.csv"`, `directory: /in, name: "{{filename}}", if_exists: rename`, "warned"},
		{`directory: /in`, `directory: /in, name: "{{filename}}.tmp"`, "accepted"},
		{`directory: /in, exclude: ["*.out"]`, `directory: /in, name: "{{filename}}.out"`, "accepted"},
		{`directory: /in, regexp: "[a-z]+"`, `directory: /in, name: "{{filename}}"`, "warned"},
		{`directory: /in, done_file: "{{name}}.ok"`, `directory: /in`, "warned"},
		{`directory: /in, after_delivery: keep, retake: never`, `directory: /in, name: "{{filename}}"`, "warned"},
		{`directory: /in, after_delivery: keep, retake: never`, `directory: /in`, "refused"},
	} {
		source := fmt.Sprintf("receive_locations: {in: {adapter: file, endpoint: {%s}, to: [out]}}\nsend_ports: {out: {adapter: file, endpoint: {%s}}}", c.location, c.port)
		if got := loopVerdict(t, facts, source); got != c.want {
			t.Errorf("location {%s}, port {%s}: %s, want %s", c.location, c.port, got, c.want)
		}
	}
}

// flowSource returns a deployment. In its parts, @x stands for the adapter and endpoint of the directory /x.
func flowSource(locations, ports, more string) string {
	source := fmt.Sprintf("receive_locations: {%s}\nsend_ports: {%s}\n%s", locations, ports, more)
	for _, dir := range []string{"a", "b", "c"} {
		source = strings.ReplaceAll(source, "@"+dir, "adapter: file, endpoint: {directory: /"+dir)
	}
	return source
}

func TestLoopsFollowTheFlow(t *testing.T) {
	facts := loopFacts(t)
	const bus = "adapter: bus, endpoint: {about: "
	for name, c := range map[string]struct{ locations, ports, more, want string }{
		"chain":             {`a: {@a}, to: [p]}, b: {@b}, to: [q]}`, `p: {@b}}, q: {@c}}`, "", "accepted"},
		"cycle":             {`a: {@a}, to: [p]}, b: {@b}, to: [q]}`, `p: {@b}}, q: {@a}}`, "", "refused"},
		"disabled":          {`a: {@a}, to: [p]}, b: {@b}, to: [q], enabled: false}`, `p: {@b}}, q: {@a}}`, "", "accepted"},
		"size limit":        {`a: {@a}, to: [p]}, b: {@b, max_size: 9}, to: [q]}`, `p: {@b}}, q: {@a}}`, "", "warned"},
		"route for all":     {`a: {@a}}`, `p: {@a}}`, `routes: [{to: [p]}]`, "refused"},
		"route by location": {`a: {@a}}`, `p: {@a}}`, `routes: [{when: 'location == "a"', to: [p]}]`, "refused"},
		"route for another": {`a: {@a}}, b: {@b}}`, `p: {@a}}, q: {@c}}`, `routes: [{when: 'location == "b"', to: [p]}, {to: [q]}]`, "accepted"},
		"conditional route": {`a: {@a}}`, `p: {@a}}`, `routes: [{when: 'context["file.name"] == "x"', to: [p]}]`, "warned"},
		"backup":            {`a: {@a}, to: [p]}`, `p: {@b}, backup: q}, q: {@a}}`, "", "warned"},
		"failed_to":         {`a: {@a}, to: [p], failed_to: q}`, `p: {@b}}, q: {@a}}`, "", "warned"},
		"steps":             {`a: {@a}, to: [p]}`, `p: {@a}, steps: [{step: map}]}`, "", "warned"},
		"response":          {`a: {@a}, to: [p]}`, `p: {adapter: web, response_to: [q]}, q: {@a}}`, "", "refused"},
		"second response":   {`a: {@a}, to: [p]}`, `p: {adapter: web, response_to: [q]}, q: {adapter: web, response_to: [r]}, r: {@a}}`, "", "refused"},
		"response steps":    {`a: {@a}, to: [p]}`, `p: {adapter: web, response_steps: [{step: map}], response_to: [q]}, q: {@a}}`, "", "warned"},
		"batch":             {`a: {@a}, to: [p]}`, `p: {@a}, batch: {max_messages: 2}}`, "", "refused"},
		"queue":             {`a: {` + bus + `x}, to: [p]}`, `p: {` + bus + `x}}`, "", "refused"},
		"templated topic":   {`a: {` + bus + `x.de}, to: [p]}`, `p: {` + bus + `"x.{{custom.a}}"}}`, "", "warned"},
		"other template":    {`a: {` + bus + `x.de}, to: [p]}`, `p: {` + bus + `"y.{{custom.a}}"}}`, "", "accepted"},
		"same broker":       {`a: {` + bus + `x, broker: one}, to: [p]}`, `p: {` + bus + `x, broker: one}}`, "", "refused"},
		"other account":     {`a: {` + bus + `x, user: one}, to: [p]}`, `p: {` + bus + `x, user: two}}`, "", "warned"},
		"other broker":      {`a: {` + bus + `x, broker: one}, to: [p]}`, `p: {` + bus + `x, broker: two}}`, "", "accepted"},
		"other topic":       {`a: {` + bus + `"in.#"}, to: [p]}`, `p: {` + bus + `out.x}}`, "", "accepted"},
		"wildcard":          {`a: {` + bus + `"in.#"}, to: [p]}`, `p: {` + bus + `in.x}}`, "", "warned"},
		"folder and queue":  {`a: {@a}, to: [p]}, b: {` + bus + `x}, to: [q]}`, `p: {` + bus + `x}}, q: {@a}}`, "", "refused"},
		"separate nodes": {
			`a: {@a}, host: g, to: [p]}`, `p: {@a}, host: h}`,
			`hosts: {g: {clustered: true, possible_owners: [m]}, h: {clustered: true, possible_owners: [k]}}`, "warned",
		},
	} {
		if got := loopVerdict(t, facts, flowSource(c.locations, c.ports, c.more)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestLoopsAcrossApplications(t *testing.T) {
	facts := loopFacts(t)
	parse := func(application, from, to string) *Deployment {
		d, err := ParseDeployment("app.yaml", []byte(flowSource("in: {"+from+"}, to: [out]}", "out: {"+to+"}}", "application: "+application)), facts)
		if err != nil {
			t.Fatal(err)
		}
		return d.Qualified()
	}
	finder, others := NewConflictFinder(facts.Adapters), []*Deployment{parse("one", "@a", "@b")}
	if found := finder.Find(parse("two", "@b", "@c"), others); len(found) > 0 {
		t.Errorf("a chain was refused: %q", found)
	}
	const want = "location two.in -> port two.out -> location one.in -> port one.out -> location two.in"
	if found := finder.Find(parse("two", "@b", "@a"), others); len(found) != 1 || !strings.Contains(found[0], want) {
		t.Errorf("got %q, want the loop %s", found, want)
	}
}

func TestAFilesThirdRoundIsReported(t *testing.T) {
	facts := loopFacts(t)
	const steps = `steps: [{step: map}]`
	d, err := ParseDeployment("app.yaml", []byte(flowSource(
		`a: {@a, max_depth: 1}, to: [p]}, b: {@b}, to: [q]}`, `p: {@a/old}, `+steps+`, backup: r}, q: {@a}, `+steps+`}, r: {@b}}`, "")), facts)
	if err != nil {
		t.Fatal(err)
	}
	flows := d.LoopGraph(facts.Adapters)
	// A visit is one version of a file at a location, and the copy that a port makes of it.
	type visit struct{ location, file, modified, port, copy string }
	for name, c := range map[string]struct {
		visits   []visit
		reported bool
	}{
		"unpacked in place": {[]visit{{"a", "x.gz", "1", "p", "old/x"}, {"a", "old/x", "2", "", ""}}, false},
		"a nested archive": {[]visit{
			{"a", "x.tar.gz", "1", "p", "old/x.tar"}, {"a", "old/x.tar", "2", "p", "old/x"}, {"a", "old/x", "3", "", ""},
		}, false},
		"archived twice": {[]visit{
			{"a", "x", "1", "p", "old/x"}, {"a", "old/x", "2", "p", "old/x-2"}, {"a", "old/x-2", "3", "p", ""},
		}, true},
		"overwritten twice": {[]visit{
			{"a", "x", "1", "p", "old/x"}, {"a", "old/x", "2", "p", "old/x"}, {"a", "old/x", "3", "p", ""},
		}, true},
		"through two locations": {[]visit{
			{"a", "x", "1", "r", "x"}, {"b", "x", "2", "q", "x"}, {"a", "x", "3", "r", "x"}, {"b", "x", "4", "q", "x"},
			{"a", "x", "5", "r", ""},
		}, true},
		"a new file with the name of a copy": {[]visit{
			{"a", "x", "1", "r", "x"}, {"b", "x", "2", "q", "x"}, {"a", "x", "3", "", ""},
			{"a", "x", "4", "r", "x"}, {"b", "x", "5", "q", "x"}, {"a", "x", "6", "r", "x"},
		}, false},
	} {
		var trails overlap.Trails
		for i, v := range c.visits {
			item := overlap.Item{Location: v.location, Properties: map[string]string{"file.path": v.file, "file.modified": v.modified}}
			want := c.reported && i == len(c.visits)-1
			err := trails.Check(flows, item, []string{v.port})
			if warning := trails.Warning(flows, v.location); err != nil || (warning != "") != want {
				t.Errorf("%s: %+v: got %v and %q, want reported = %t", name, v, err, warning, want)
			}
			if v.copy != "" {
				directory, _ := d.SendPorts[v.port].Endpoint["directory"].(string)
				trails.Wrote(flows, item, v.port, path.Join(directory, path.Base(v.copy)))
			}
		}
	}
}

func TestATwoWaySyncIsNotReported(t *testing.T) {
	facts := loopFacts(t)
	const mirror = `, name: "{{filename}}", if_exists: replace, keep_time: true}}`
	source := flowSource(`a: {@a, after_delivery: keep}, to: [p]}, b: {@b, after_delivery: keep}, to: [q]}`, `p: {@b`+mirror+`, q: {@a`+mirror, "")
	d, err := ParseDeployment("app.yaml", []byte(source), facts)
	if err != nil {
		t.Fatal(err)
	}
	flows := d.LoopGraph(facts.Adapters)
	var trails overlap.Trails
	for edit := range 5 {
		for _, hop := range []struct{ location, port, copy string }{{"a", "p", "/b/x"}, {"b", "q", "/a/x"}} {
			item := overlap.Item{Location: hop.location, Properties: map[string]string{"file.path": "x", "file.modified": fmt.Sprint(edit)}}
			err := trails.Check(flows, item, []string{hop.port})
			if warning := trails.Warning(flows, hop.location); err != nil || warning != "" {
				t.Fatalf("edit %d: got %v and %q", edit, err, warning)
			}
			trails.Wrote(flows, item, hop.port, hop.copy)
		}
	}
}
