package config

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// multipart reports single-part ports that get multipart messages, such as email with
// attachments. For settings that predate this check it is a warning, because running deployments
// use them and single-part messages still arrive. For newer settings it is an error.
func (e *endpointCheck) multipart(location string, s *schema, values map[string]any) {
	for _, property := range properties(s.raw) {
		those, _ := subschema(s.raw, property)[protocol.SeveralPartsKeyword].([]any)
		value, _ := valueOr(s, values, property).(string)
		if !slices.Contains(those, any(value)) {
			continue
		}
		ports := slices.DeleteFunc(slices.Clone(e.reach(location)), func(port string) bool { return !e.takesOnePart(port) })
		if len(ports) == 0 {
			continue
		}
		severity := Warning
		younger, _ := subschema(s.raw, property)[protocol.SeveralRefusedKeyword].([]any)
		for _, name := range younger {
			if name, _ := name.(string); values[name] != nil {
				severity = Error
			}
		}
		e.add(severity, keyPath{"receive_locations", location, "endpoint", property}, false,
			fmt.Sprintf("%s produces multipart messages, but %s accepts only one part: emails with attachments will be suspended", value, strings.Join(ports, ", ")),
			"set split: attachments to get one message per attachment, or remove "+property)
	}
}

// takesOnePart reports whether a port rejects multipart messages.
func (e *endpointCheck) takesOnePart(port string) bool {
	var says map[string]json.RawMessage
	err := json.Unmarshal(e.facts.Adapters[e.text("send_ports", port, "adapter")].SendSchema, &says)
	return err == nil && string(says[protocol.OnePartKeyword]) == "true"
}
