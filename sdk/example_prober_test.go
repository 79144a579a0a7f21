package sdk_test

import (
	"context"
	"io"

	"github.com/fairlead-io/fairlead/sdk"
)

// archiveClient stands for the library of an archive that stores each document atomically, keeps
// one per ID and never removes any. Wrap its connections with sdk.Guard.
type archiveClient interface {
	Put(ctx context.Context, id string, content io.Reader) error
	Has(ctx context.Context, id string) (bool, error)
	Close() error
}

var newArchiveClient func(address, collection string) archiveClient

type archiveProperties struct {
	Address    string `json:"address" jsonschema:"required" reach:"443" jsonschema_description:"Server, as host:port."`
	Collection string `json:"collection" jsonschema:"required" destination:"true" jsonschema_description:"Collection to write to."`
}

type archive struct{ client archiveClient }

var _ sdk.Prober = archive{}

func openArchive(_ context.Context, p archiveProperties, _ sdk.Env) (sdk.Sink, error) {
	return archive{newArchiveClient(p.Address, p.Collection)}, nil
}

func (a archive) Send(ctx context.Context, m *sdk.Message) error {
	body, err := m.Body().Open()
	if err != nil {
		return sdk.NotSent(err)
	}
	defer body.Close()
	// A plain error means that the message may have arrived, so the runtime calls Probe.
	return a.client.Put(ctx, m.DeliveryID(), body)
}

func (a archive) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	found, err := a.client.Has(ctx, m.DeliveryID())
	if err != nil {
		return sdk.Unknown, err
	}
	if found {
		return sdk.Arrived, nil
	}
	// Return Unknown instead if a consumer could have removed the message.
	return sdk.Absent, nil
}

func (a archive) Close() error { return a.client.Close() }

var archiveAdapter = sdk.Adapter{
	Name: "archive", Version: "1.0.0", Summary: "Stores messages in a document archive.",
	Send: sdk.Sends(openArchive, sdk.Probes(), sdk.OnePart()),
}

// This sink can tell whether an interrupted send has arrived.
func ExampleProber() { sdk.Serve(archiveAdapter) }
