package sdk

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Reads declares which items of its source a receive location reads, so that a deployment can
// report locations that read the same items. The properties of a receive location declare it with
// the method
//
//	func (receiveProperties) Reads() sdk.Reads
//
// Unless noted otherwise, a field names endpoint properties. All fields are optional. Two locations
// with the same source overlap if none of the fields separates them.
type Reads struct {
	// Directory holds a slash-separated path, and Depth how many levels below it are read.
	Directory string `json:"directory,omitempty"`
	Depth     string `json:"depth,omitempty"`
	// Pattern holds a pattern for names, as in path.Match, and IgnoreCase a boolean for it.
	Pattern    string `json:"pattern,omitempty"`
	IgnoreCase string `json:"ignore_case,omitempty"`
	// Members hold the parts of the source that are read, such as mailboxes or partitions, each as
	// one value or a list. All is the value that stands for every part. Member is the noun for one
	// part, for Problem.
	Members []string `json:"members,omitempty"`
	All     string   `json:"all,omitempty"`
	Member  string   `json:"member,omitempty"`
	// Topic holds the name of the topic that is read. Different names separate two locations unless
	// one is empty or contains one of the characters in Wildcards.
	Topic     string `json:"topic,omitempty"`
	Wildcards string `json:"wildcards,omitempty"`
	// Equal separate two locations if their values differ.
	Equal []string `json:"equal,omitempty"`
	// Filters select items in ways that cannot be compared. A location that sets one is assumed to
	// overlap with no other.
	Filters []string `json:"filters,omitempty"`
	// Cursor names the reader's own position in the source, such as a consumer group. Locations
	// with different cursors do not compete: each gets every item.
	Cursor string `json:"cursor,omitempty"`

	// Keeps is the condition, PROPERTY=VALUE, under which delivered items stay at the source.
	// Locations that both keep their items may overlap, and so may those that both meet one of the
	// conditions in Shared.
	Keeps  string   `json:"keeps,omitempty"`
	Shared []string `json:"shared,omitempty"`
	// Lock is a condition under which the source admits one location at a time. Locations that both
	// meet it may even have identical endpoints.
	Lock string `json:"lock,omitempty"`
	// Keys change the keys of the items. After a change of one, the location no longer recognizes
	// the items that it has delivered and kept, so it is held until an operator releases it.
	Keys []string `json:"keys,omitempty"`

	// Requires limits the report of overlaps to locations that set this property.
	Requires string `json:"requires,omitempty"`
	// Refuse makes an overlap of enabled locations an error instead of a warning.
	Refuse bool `json:"refuse,omitempty"`
	// Problem and Remedy are the texts of the report. In Problem, {{other}} stands for the other
	// location, and {{shared}} for the patterns or members that both read.
	Problem string `json:"problem,omitempty"`
	Remedy  string `json:"remedy,omitempty"`
}

// markReads writes the result of t's method Reads, if it has one, into its schema.
func markReads(s *jsonschema.Schema, t reflect.Type) error {
	declares, ok := reflect.New(t).Interface().(interface{ Reads() Reads })
	if !ok {
		return nil
	}
	r := declares.Reads()
	single := []string{r.Directory, r.Depth, r.Pattern, r.IgnoreCase, r.Topic, r.Cursor, r.Keeps, r.Lock, r.Requires}
	for _, named := range slices.Concat(single, r.Members, r.Equal, r.Filters, r.Shared, r.Keys) {
		name, _, _ := strings.Cut(named, "=")
		if _, ok := s.Properties.Get(name); name != "" && !ok {
			return fmt.Errorf("method Reads of %s: there is no property %q", t, name)
		}
	}
	s.Extras = map[string]any{protocol.ReadsKeyword: r}
	return nil
}
