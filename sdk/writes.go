package sdk

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Writes declares where a send port puts its messages, so that the runtime can detect a flow that
// reads its own output. To declare it, add this method to the send properties:
//
//	func (sendProperties) Writes() sdk.Writes
//
// The port's output is compared with the [Reads] of the same adapter's locations. The properties
// that identify a source must have the same names on both sides. All fields are optional.
type Writes struct {
	// Directory and Name name the [Template] properties for a file's directory and name.
	Directory string `json:"directory,omitempty"`
	Name      string `json:"name,omitempty"`
	// Renames is the condition, PROPERTY=VALUE, under which a file whose name is taken gets a suffix
	// before its extension.
	Renames string `json:"renames,omitempty"`
	// Topic names the property for the topic of the messages.
	Topic string `json:"topic,omitempty"`
}

// markWrites adds the result of t's Writes method, if it has one, to its schema.
func markWrites(s *jsonschema.Schema, t reflect.Type) error {
	declares, ok := reflect.New(t).Interface().(WritesDeclarer)
	if !ok {
		return nil
	}
	w := declares.Writes()
	for _, named := range []string{w.Directory, w.Name, w.Renames, w.Topic} {
		name, _, _ := strings.Cut(named, "=")
		if _, ok := s.Properties.Get(name); name != "" && !ok {
			return fmt.Errorf("the Writes method of %s: no such property %q", t, name)
		}
	}
	if s.Extras == nil {
		s.Extras = map[string]any{}
	}
	s.Extras[protocol.WritesKeyword] = w
	return nil
}
