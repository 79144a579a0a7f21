package adapters

import (
	"context"
	"encoding/json"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// Adapters implements api.Backend.
func (b *Binaries) Adapters(context.Context) ([]api.Adapter, error) {
	list := []api.Adapter{}
	for _, binary := range b.List() {
		list = append(list, describe(binary))
	}
	return list, nil
}

// Adapter implements api.Backend.
func (b *Binaries) Adapter(_ context.Context, name string) (*api.Adapter, error) {
	for _, binary := range b.List() {
		if binary.Name == name {
			a := describe(binary)
			return &a, nil
		}
	}
	_, err := b.Lookup(name)
	return nil, api.NotFound("%v", err)
}

func describe(b handler.Binary) api.Adapter {
	a := api.Adapter{Name: b.Name, Version: b.Version, Summary: b.Summary, Path: b.Path, SHA256: b.SHA256}
	if b.Err != nil {
		a.Error = b.Err.Error()
	}
	side := func(s *handler.Side) *api.AdapterSide {
		if s == nil {
			return nil
		}
		return &api.AdapterSide{Schema: json.RawMessage(s.Schema), Exclusive: s.Exclusive, Probes: s.Probes}
	}
	a.Receive, a.Send = side(b.Receive), side(b.Send)
	return a
}

// Facts describes the adapters for deployment validation. end stops the processes that were
// started to check endpoints.
func (b *Binaries) Facts() (f config.Facts, end func()) {
	f = config.Facts{Adapters: map[string]config.AdapterFacts{}}
	var all []*handler.Checks
	for _, binary := range b.List() {
		if binary.Err != nil {
			continue
		}
		a := config.AdapterFacts{Version: binary.Version, Source: binary.Source}
		if binary.Receive != nil {
			a.ReceiveSchema, a.Exclusive = binary.Receive.Schema, binary.Receive.Exclusive
		}
		if binary.Send != nil {
			a.SendSchema, a.Probes = binary.Send.Schema, binary.Send.Probes
		}
		checks := handler.NewChecks(binary)
		all = append(all, checks)
		a.Check = func(ctx context.Context, receive bool, properties []byte) ([]config.Problem, error) {
			found, err := checks.Check(ctx, receive, properties)
			var problems []config.Problem
			for _, p := range found {
				problems = append(problems, config.Problem{Property: p.Property, Problem: p.Problem})
			}
			return problems, err
		}
		f.Adapters[binary.Name] = a
	}
	return f, func() {
		for _, checks := range all {
			checks.Close()
		}
	}
}
