//go:build linux

package combinations

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// scenario is a complete test case as plain data.
type scenario struct {
	// About says which behavior a named scenario protects.
	About string `yaml:"about,omitempty"`
	// Nodes is the size of the cluster. Default: 1.
	Nodes int `yaml:"nodes,omitempty"`
	// LowCPU keeps the long lease despite kills and polls less often, so that many runs can share a
	// machine.
	LowCPU bool `yaml:"low_cpu,omitempty"`
	// Strict also checks the name and encoding of each arrival. The steps must not change during
	// the run.
	Strict bool `yaml:"strict,omitempty"`
	// Lazy are the destinations whose consumer takes files only during a settle event. The
	// other consumers take each file as it appears.
	Lazy []string `yaml:"lazy,omitempty,flow"`
	// Disks is a kind of file system, such as xfs. The nodes and the folders then have disks of that
	// kind, whose power a cut event can cut. It needs root.
	Disks string `yaml:"disks,omitempty"`
	// Backlog is put into the sources before the first deployment.
	Backlog []event `yaml:"backlog,omitempty"`
	// Deployment is a deployment file with some abbreviations; see render.
	Deployment tree    `yaml:"deployment"`
	Events     []event `yaml:"events,omitempty"`
}

// event is one step of a scenario. An event whose object does not exist has no effect, so any
// subset of a scenario's events can run.
type event struct {
	// Do is a key of actions.
	Do string `yaml:"do"`
	// At is a place, or the ID of a location, port or host.
	At string `yaml:"at,omitempty"`
	// After delays the event until this many more messages have arrived, or traffic has paused.
	After int `yaml:"after,omitempty"`

	// Count and Size describe the items of a put. Repeat reuses names, and Folder moves all
	// items into the source at once, in a new subdirectory. With Lines, inputs share files. With
	// HL7, each is an HL7 message.
	Count  int  `yaml:"count,omitempty"`
	Size   int  `yaml:"size,omitempty"`
	Repeat bool `yaml:"repeat,omitempty"`
	Folder bool `yaml:"folder,omitempty"`
	Lines  bool `yaml:"lines,omitempty"`
	HL7    bool `yaml:"hl7,omitempty"`
	// With OneFile, all inputs are lines of one file. With Pairs, two files share each stem. Bad
	// inputs are those that some destinations always refuse; see refuses.
	OneFile bool `yaml:"one_file,omitempty"`
	Pairs   bool `yaml:"pairs,omitempty"`
	Bad     bool `yaml:"bad,omitempty"`

	// Seconds is the duration of an upload or a pause. The next events do not wait for it.
	Seconds int `yaml:"seconds,omitempty"`

	// Set has the changes of a deploy, by dotted path. A null value removes the key.
	Set tree `yaml:"set,omitempty"`

	// Part is what a kill hits: "runtime", "adapters", or by default the whole node, which
	// is a power cut if the scenario has Disks. Step is a protocol command, such as RNTO, after which the
	// kill happens and before the reply is sent.
	Part string `yaml:"part,omitempty"`
	Step string `yaml:"step,omitempty"`
	// Failover keeps a killed node down until another one owns the host.
	Failover bool `yaml:"failover,omitempty"`
	// LosesContent deletes the content that the killed node has stored.
	LosesContent bool `yaml:"loses_content,omitempty"`
}

func (e event) String() string {
	var n yaml.Node
	_ = n.Encode(e)
	n.Style = yaml.FlowStyle
	text, _ := yaml.Marshal(&n)
	return strings.TrimSpace(string(text))
}

// String returns the scenario's file, with one line for each endpoint and event.
func (s scenario) String() string {
	var root yaml.Node
	_ = root.Encode(s)
	for i := 0; i < len(root.Content); i += 2 {
		lines := root.Content[i+1].Content
		if root.Content[i].Value == "deployment" {
			lines = nil
			for _, section := range root.Content[i+1].Content {
				lines = append(lines, section.Content...)
			}
		}
		for _, n := range lines {
			if n.Kind == yaml.MappingNode {
				n.Style = yaml.FlowStyle
			}
		}
	}
	var b strings.Builder
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	_ = enc.Encode(&root)
	return b.String()
}

func parseScenario(text []byte) (s scenario, err error) {
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	if err := dec.Decode(&s); err != nil {
		return s, err
	}
	for _, e := range s.Events {
		if actions[e.Do] == nil {
			return s, fmt.Errorf("unknown event %q; use one of %v", e.Do, keys(actions))
		}
	}
	return s, nil
}

func loadScenario(file string) (scenario, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return scenario{}, err
	}
	return parseScenario(text)
}

func (s scenario) clone() scenario {
	s.Lazy, s.Backlog, s.Events = slices.Clone(s.Lazy), slices.Clone(s.Backlog), slices.Clone(s.Events)
	s.Deployment = clone(s.Deployment)
	for i := range s.Events {
		s.Events[i].Set = clone(s.Events[i].Set)
	}
	return s
}

func (s scenario) has(action string) bool {
	return slices.ContainsFunc(s.Events, func(e event) bool { return e.Do == action })
}

// interval scales one of the test's polling intervals.
func (s scenario) interval(usual time.Duration) time.Duration {
	if s.LowCPU {
		return 5 * usual
	}
	return usual
}

// tree is a YAML mapping. Its values are scalars, trees and []any.
type tree = map[string]any

// The sections of a deployment.
const (
	hosts     = "hosts"
	locations = "receive_locations"
	ports     = "send_ports"
)

func keys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// get returns the value at a path, or the zero value if there is none of that type.
func get[T any](t tree, path ...string) T {
	var v any = t
	for _, key := range path {
		m, _ := v.(tree)
		v = m[key]
	}
	found, _ := v.(T)
	return found
}

func text(t tree, path ...string) string { return get[string](t, path...) }

func texts(t tree, path ...string) (list []string) {
	for _, v := range get[[]any](t, path...) {
		list = append(list, fmt.Sprint(v))
	}
	return list
}

func list(texts ...string) (values []any) {
	for _, s := range texts {
		values = append(values, s)
	}
	return values
}

// set stores a value at a dotted path, or removes the key if the value is nil.
func set(t tree, path string, value any) {
	key, rest, nested := strings.Cut(path, ".")
	switch {
	case !nested && value == nil:
		delete(t, key)
	case !nested:
		t[key] = clone(value)
	case t[key] == nil && value == nil:
	default:
		if get[tree](t, key) == nil {
			t[key] = tree{}
		}
		set(t[key].(tree), rest, value)
	}
}

// edited returns a copy of a deployment with changes. It skips changes to missing endpoints.
func edited(d, changes tree) tree {
	d = clone(d)
	for _, path := range keys(changes) {
		if p := strings.Split(path, "."); len(p) > 2 && p[0] != hosts && get[tree](d, p[0], p[1]) == nil {
			continue
		}
		set(d, path, changes[path])
	}
	return d
}

func clone[T any](v T) T {
	switch x := any(v).(type) {
	case tree:
		c := maps.Clone(x)
		for key := range c {
			c[key] = clone(c[key])
		}
		return any(c).(T)
	case []any:
		c := slices.Clone(x)
		for i := range c {
			c[i] = clone(c[i])
		}
		return any(c).(T)
	}
	return v
}
