package sdk

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/spelling"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// problems converts a validation error into one problem per joined error. It skips properties
// that contain a reference (${...}), because their values are not known yet.
func problems(properties []byte, err error) []*adapterpb.CheckResponse_Problem {
	var raw map[string]json.RawMessage
	_ = json.Unmarshal(properties, &raw) // if properties are not an object, err reports that
	var out []*adapterpb.CheckResponse_Problem
	for _, err := range flatten(err) {
		p := &adapterpb.CheckResponse_Problem{Problem: errorText(err)}
		var propertyErr *PropertyError
		if errors.As(err, &propertyErr) {
			p.Property = propertyErr.Property
			p.Problem = propertyErr.Problem
		}
		top, _, _ := strings.Cut(p.GetProperty(), ".")
		if !strings.Contains(string(raw[top]), "${") {
			out = append(out, p)
		}
	}
	return out
}

// flatten returns the errors combined by errors.Join. It does not split an error that wraps
// several others in a single message.
func flatten(err error) []error {
	if err == nil {
		return nil
	}
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok || reflect.TypeOf(err) != reflect.TypeOf(errors.Join(err)) {
		return []error{err}
	}
	var all []error
	for _, e := range joined.Unwrap() {
		all = append(all, flatten(e)...)
	}
	return all
}

// nearest returns the candidate most similar to a misspelled name, or "" if none is close.
func nearest(name string, candidates []string) string {
	best := ""
	bestDistance := 1 + max(1, len(name)/3)
	for _, c := range candidates {
		if d := spelling.Distance(strings.ToLower(name), strings.ToLower(c)); d < bestDistance {
			best = c
			bestDistance = d
		}
	}
	return best
}

// unnamedRecords returns the result of the properties' UnnamedRecords method, or ""; see [Item].Record.
func unnamedRecords[P any](data []byte) string {
	var p P
	explainer, ok := any(&p).(RecordsExplainer)
	if !ok {
		return ""
	}
	p, err := DecodeProperties[P](data)
	if err != nil {
		return ""
	}
	return escapeInvalid(explainer.UnnamedRecords())
}
