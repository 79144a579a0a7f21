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
		ports := slices.DeleteFunc(e.afterLookups(e.reach(location)), func(port string) bool { return !e.takesOnePart(port) })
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

// afterLookups replaces the ports that have response steps, and so may pass attachments on, with those
// that get their results.
func (e *endpointCheck) afterLookups(first []string) (last []string) {
	seen := map[string]bool{}
	for next := slices.Clone(first); len(next) > 0; next = next[1:] {
		port := next[0]
		switch {
		case seen[port]:
		case len(e.responseSteps(port)) > 0:
			next = append(next, e.responsePorts(port)...)
		default:
			last = append(last, port)
		}
		seen[port] = true
	}
	return last
}

// takesOnePart reports whether a port rejects multipart messages.
func (e *endpointCheck) takesOnePart(port string) bool {
	var says map[string]json.RawMessage
	err := json.Unmarshal(e.facts.Adapters[e.text("send_ports", port, "adapter")].SendSchema, &says)
	return err == nil && string(says[protocol.OnePartKeyword]) == "true"
}
