package sdk

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Reads declares which items a receive location reads from its source, so that deployment
// validation can detect locations that overlap. To declare it, add this method to the receive
// properties:
//
//	func (receiveProperties) Reads() sdk.Reads
//
// Unless noted otherwise, each field holds the names of endpoint properties, not their values.
// All fields are optional. Two locations with the same source overlap unless a field
// distinguishes them.
type Reads struct {
	// Directory names a slash-separated path. Depth names the number of levels read below it.
	Directory string `json:"directory,omitempty"`
	Depth     string `json:"depth,omitempty"`
	// Pattern names a file name pattern, as in path.Match. IgnoreCase names a boolean that makes
	// it case-insensitive.
	Pattern    string `json:"pattern,omitempty"`
	IgnoreCase string `json:"ignore_case,omitempty"`
	// Files is true if the properties embed Selection and PickupOptions of package files, and the
	// items have the properties of [FileContext]. The runtime can then tell exactly which of a
	// port's files the location picks up; see [Writes].
	Files bool `json:"files,omitempty"`
	// Members name the parts of the source to read, such as mailboxes or partitions. Each may be
	// a single value or a list. All is the literal value that means every part. Member is the
	// noun for one part, used in Problem.
	Members []string `json:"members,omitempty"`
	All     string   `json:"all,omitempty"`
	Member  string   `json:"member,omitempty"`
	// Topic names the topic to read. Different topics distinguish two locations, unless one is
	// empty or contains one of the literal characters in Wildcards.
	Topic     string `json:"topic,omitempty"`
	Wildcards string `json:"wildcards,omitempty"`
	// Equal names properties that distinguish two locations when their values differ.
	Equal []string `json:"equal,omitempty"`
	// Filters select items in ways that cannot be compared. A location that sets one is assumed to
	// overlap with no other.
	Filters []string `json:"filters,omitempty"`
	// Cursor names the reader's position in the source, such as a consumer group. Locations with
	// different cursors do not compete: each gets every item.
	Cursor string `json:"cursor,omitempty"`

	// Keeps is the condition, PROPERTY=VALUE, under which delivered items stay at the source.
	// Locations that both keep their items may overlap, and so may those that both meet one of the
	// conditions in Shared.
	Keeps  string   `json:"keeps,omitempty"`
	Shared []string `json:"shared,omitempty"`
	// Lock is a condition under which the source allows only one reader at a time. Locations
	// that both meet it may even have identical endpoints.
	Lock string `json:"lock,omitempty"`
	// Competing is a condition under which several nodes may read one location at the same time,
	// although the adapter is [Exclusive]. Solitary is the opposite, for an adapter that is not
	// Exclusive: a location that sets one of these properties must run on one node at a time.
	Competing string   `json:"competing,omitempty"`
	Solitary  []string `json:"solitary,omitempty"`
	// Keys names the properties that affect item keys. When one changes, the location no longer
	// recognizes the items it has delivered and kept, so it is held until an operator releases
	// it.
	Keys []string `json:"keys,omitempty"`

	// Requires restricts overlap reports to locations that set this property.
	Requires string `json:"requires,omitempty"`
	// Refuse makes an overlap of enabled locations an error instead of a warning.
	Refuse bool `json:"refuse,omitempty"`
	// Problem and Remedy are the text of the report. In Problem, {{other}} expands to the other
	// location, and {{shared}} to the patterns or members that both read.
	Problem string `json:"problem,omitempty"`
	Remedy  string `json:"remedy,omitempty"`
}

// markReads adds the result of t's Reads method, if it has one, to its schema.
func markReads(s *jsonschema.Schema, t reflect.Type) error {
	declares, ok := reflect.New(t).Interface().(ReadsDeclarer)
	if !ok {
		return nil
	}
	r := declares.Reads()
	single := []string{r.Directory, r.Depth, r.Pattern, r.IgnoreCase, r.Topic, r.Cursor, r.Keeps, r.Lock, r.Competing, r.Requires}
	for _, named := range slices.Concat(single, r.Members, r.Equal, r.Filters, r.Shared, r.Solitary, r.Keys) {
		name, _, _ := strings.Cut(named, "=")
		if _, ok := s.Properties.Get(name); name != "" && !ok {
			return fmt.Errorf("the Reads method of %s: no such property %q", t, name)
		}
	}
	if s.Extras == nil {
		s.Extras = map[string]any{}
	}
	s.Extras[protocol.ReadsKeyword] = r
	return nil
}
