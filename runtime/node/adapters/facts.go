package adapters

import (
	"context"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// Adapters implements api.Backend.
func (b *Binaries) Adapters(context.Context) ([]api.Adapter, error) {
	list := []api.Adapter{}
	for _, binary := range b.List() {
		list = append(list, adapterinfo.Describe(binary))
	}
	return list, nil
}

// Adapter implements api.Backend.
func (b *Binaries) Adapter(_ context.Context, name string) (*api.Adapter, error) {
	for _, binary := range b.List() {
		if binary.Name == name {
			a := adapterinfo.Describe(binary)
			return &a, nil
		}
	}
	_, err := b.Lookup(name)
	return nil, api.NotFound("%v", err)
}

// AdapterByChecksum describes the installed or stored binary whose checksum starts with prefix.
func (b *Binaries) AdapterByChecksum(name, prefix string) (*api.Adapter, error) {
	for _, binary := range slices.Concat(b.List(), b.Stored()) {
		if binary.Name == name && strings.HasPrefix(binary.SHA256, strings.ToLower(prefix)) {
			a := adapterinfo.Describe(binary)
			return &a, nil
		}
	}
	return nil, api.NotFound("this node has no adapter %s with checksum %s; see `fairlead adapter list`", name, prefix)
}

// Facts describes the adapters for deployment validation. end stops the processes that were
// started to check endpoints.
func (b *Binaries) Facts() (f config.Facts, end func()) {
	f = config.Facts{Adapters: map[string]config.AdapterFacts{}, Remedies: b.remedies(), Failures: map[string]error{}}
	var all []*handler.Checks
	for _, binary := range b.List() {
		if binary.Err != nil {
			f.Failures[binary.Name] = binary.Err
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
		a.UnnamedRecords = checks.UnnamedRecords
		stepconfig.AddFacts(&a, binary, checks)
		f.Adapters[binary.Name] = a
	}
	return f, func() {
		for _, checks := range all {
			checks.Close()
		}
	}
}
