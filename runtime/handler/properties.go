package handler

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// property is an endpoint property, with its annotations from the adapter's schema.
type property struct {
	name           string
	defaultValue   any
	required       bool
	source         bool
	destination    any // the value of protocol.DestinationKeyword
	secret         bool
	command        bool // the value is a program with its arguments
	localPath      bool // the value is a path on the node
	pattern        string
	choices        []any
	address        bool // the value contains addresses
	replacesOthers bool // if set, its addresses replace those of all other properties
	// ports holds the default ports for addresses without one. Its keys are conditions of the
	// form "property=value", and "" for the fallback.
	ports map[string]string
	// destinationMembers are the members of a mapping that identify the destination.
	destinationMembers []string
}

// schemaProperties is sorted by name.
type schemaProperties []property

// properties returns the schema's properties.
func (s *Side) properties() schemaProperties {
	s.parse()
	return s.read
}

// Listens reports whether the adapter's receive locations wait for senders to connect.
func (b Binary) Listens() bool {
	if b.Receive == nil {
		return false
	}
	b.Receive.parse()
	return b.Receive.listens
}

// ChangedDefaults returns the properties whose default differs from that in another version.
func (b Binary) ChangedDefaults(other Binary, receive bool) (names []string) {
	own, theirs := b.Send, other.Send
	if receive {
		own, theirs = b.Receive, other.Receive
	}
	if own == nil || own == theirs {
		return nil
	}
	defaultOf := own.properties().valuesOf(nil)
	for _, p := range cmp.Or(theirs, &Side{}).properties() {
		if own.properties().has(p.name) && !reflect.DeepEqual(p.defaultValue, defaultOf(p.name)) {
			names = append(names, p.name)
		}
	}
	return names
}

// Roles returns the roles that the schema declares for its properties. A nil Side declares none.
func (s *Side) Roles() propertyrole.Roles {
	if s == nil {
		return propertyrole.Roles{}
	}
	s.parse()
	return s.roles
}

// parse parses the schema only once, because a deployment may have thousands of endpoints.
// Unexpected parts of the schema are ignored.
func (s *Side) parse() {
	s.once.Do(func() {
		var schema struct {
			Properties  map[string]json.RawMessage `json:"properties"`
			Required    json.RawMessage            `json:"required"`
			SuspendedAt json.RawMessage            `json:"x-fairlead-suspended-at"`
			Reads       json.RawMessage            `json:"x-fairlead-reads"`
			Listens     json.RawMessage            `json:"x-fairlead-listens"`
		}
		if json.Unmarshal(s.Schema, &schema) != nil {
			return
		}
		_ = json.Unmarshal(schema.SuspendedAt, &s.suspendedAt)
		var reads struct{ Cursor string }
		_ = json.Unmarshal(schema.Reads, &reads)
		s.roles = propertyrole.Parse(s.Schema)
		s.cursor = reads.Cursor
		s.listens = string(schema.Listens) == "true"
		var required []string
		_ = json.Unmarshal(schema.Required, &required)
		for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
			p := readProperty(name, schema.Properties[name])
			p.required = slices.Contains(required, name)
			s.read = append(s.read, p)
		}
	})
}

func readProperty(name string, schema json.RawMessage) property {
	p := property{name: name}
	var keywords map[string]json.RawMessage
	if json.Unmarshal(schema, &keywords) != nil {
		return p
	}
	for keyword, to := range map[string]any{
		"default": &p.defaultValue, protocol.SourceKeyword: &p.source, protocol.ReachKeyword: &p.address,
		protocol.ReachInsteadKeyword: &p.replacesOthers, protocol.ReachPortsKeyword: &p.ports,
		protocol.DestinationKeyword: &p.destination, "writeOnly": &p.secret, "pattern": &p.pattern, "enum": &p.choices,
		protocol.CommandKeyword: &p.command, protocol.LocalPathKeyword: &p.localPath,
	} {
		_ = json.Unmarshal(keywords[keyword], to) // the field keeps its zero value on error
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(keywords["properties"], &members)
	for member, schema := range members {
		if readProperty(member, schema).destination == true {
			p.destinationMembers = append(p.destinationMembers, member)
		}
	}
	return p
}

// valuesOf returns a function that looks up an endpoint's value for a property, falling back to
// the default.
func (s schemaProperties) valuesOf(properties map[string]any) func(name string) any {
	return func(name string) any {
		if v, ok := properties[name]; ok {
			return v
		}
		i, ok := slices.BinarySearchFunc(s, name, func(p property, name string) int { return strings.Compare(p.name, name) })
		if !ok {
			return nil
		}
		return s[i].defaultValue
	}
}

// portBy returns the default port, which may depend on the values of other properties.
func (p property) portBy(value func(string) any) string {
	port := p.ports[""]
	for _, condition := range slices.Sorted(maps.Keys(p.ports)) {
		other, want, ok := strings.Cut(condition, "=")
		if ok && fmt.Sprint(value(other)) == want {
			port = p.ports[condition]
		}
	}
	return port
}
