package bindings

import (
	"slices"
	"testing"
)

func TestOnlyTextOutputsMayBeXML(t *testing.T) {
	in, out, number := &sqlField{Name: "name", Type: "string"}, &sqlField{Name: "result", Type: "string"}, &sqlField{Name: "id", Type: "integer"}
	request := &sqlField{Fields: []*sqlField{in, out, number}}
	operations := sqlOperations{byKey: map[string]*sqlOperation{
		"call":    {Request: request, Response: &sqlField{Fields: []*sqlField{out, number}}},
		"one way": {Request: request},
	}}
	if got := operations.textOutputs(); !slices.Equal(got, []string{"result"}) {
		t.Errorf("got %q, want result", got)
	}
}
