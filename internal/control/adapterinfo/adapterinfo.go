// Package adapterinfo selects the plugin binaries to load, and describes them in the API's terms. It is
// for nodes and for commands that read a directory of adapters themselves.
package adapterinfo

import (
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// Describe returns the description of a binary.
func Describe(b handler.Binary) apitypes.Adapter {
	a := apitypes.Adapter{Name: b.Name, Version: b.Version, Summary: b.Summary, Path: b.Path, SHA256: b.SHA256, Receive: side(b.Receive), Send: side(b.Send)}
	if b.Err != nil {
		a.Error = b.Err.Error()
	}
	var steps apitypes.AdapterSteps
	for _, s := range b.Steps.List() {
		steps = append(steps, apitypes.AdapterStep{Name: s.GetName(), Summary: s.GetSummary(), Schema: s.GetSchema(), Context: s.GetContext(), Splits: s.GetSplits()})
	}
	if len(steps) > 0 {
		a.Steps = &steps
	}
	return a
}

func side(s *handler.Side) *apitypes.AdapterSide {
	if s == nil {
		return nil
	}
	return &apitypes.AdapterSide{Schema: s.Schema, Exclusive: s.Exclusive, Probes: s.Probes}
}
