// Command fairlead-adapter-discard drops messages on purpose.
//
// Each message counts as delivered, so its source is settled and the port's counters include it.
package main

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "discard",
		Version: version,
		Summary: "Drops messages on purpose, and counts them as delivered.",
		Send:    sdk.Sends(openSink, sdk.Probes()),
	}
}

func main() { sdk.Serve(adapter()) }

type properties struct{}

type sink struct{}

var _ sdk.Prober = sink{}

func openSink(context.Context, properties, sdk.Env) (sdk.Sink, error) { return sink{}, nil }

func (sink) Send(_ context.Context, m *sdk.Message) error {
	m.ReportAnswer("", "dropped on purpose")
	return nil
}

// Probe returns Absent because discarding a message twice is harmless, so none is ever in doubt.
func (sink) Probe(context.Context, *sdk.Message) (sdk.Arrival, error) { return sdk.Absent, nil }

func (sink) Close() error { return nil }
