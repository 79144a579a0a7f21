package sdk

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// markInFlight adds the `in_flight` tags of t to its schema; see [Properties].
func markInFlight(s *jsonschema.Schema, t reflect.Type) error {
	for _, f := range reflect.VisibleFields(t) {
		tag := f.Tag.Get("in_flight")
		if tag == "" {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		at, ok := s.Properties.Get(name)
		n, err := strconv.Atoi(tag)
		positive := err == nil && n > 0
		if !ok || !positive {
			return fmt.Errorf("`in_flight` tag on %s.%s: want a positive number on a property, got %q", t, f.Name, tag)
		}
		if at.Extras == nil {
			at.Extras = map[string]any{}
		}
		at.Extras[protocol.InFlightKeyword] = n
	}
	return nil
}
