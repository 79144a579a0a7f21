package main

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/sdk"
)

var adapter = sdk.Adapter{
	Name: "floor", Version: "1.0.0", Summary: "Invents messages and discards them.",
	Receive: sdk.Pushed(func(_ context.Context, p properties, _ sdk.Env) (sdk.PushedSource, error) {
		return source{control: p.Control}, nil
	}),
	Send: sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) {
		server, err := serveControl(p.Control, notASource)
		return sink{server}, err
	}),
}

type properties struct {
	Control string `json:"control" jsonschema:"required" jsonschema_description:"Address for the benchmark's requests."`
}

type source struct{ control string }

func (s source) Run(ctx context.Context, deliver sdk.Deliver) error {
	server, err := serveControl(s.control, func(ctx context.Context, key string) error {
		verdict, err := deliver(ctx, sdk.Delivery{
			Item: sdk.Item{Key: key, Size: int64(len(content))},
			Open: func(context.Context) (*sdk.Content, error) {
				return sdk.Body(io.NopCloser(bytes.NewReader(content))), nil
			},
			Settle: func(context.Context, sdk.Verdict) error { return nil },
		})
		if err == nil && verdict != sdk.Delivered {
			return fmt.Errorf("message %s has the verdict %v", key, verdict)
		}
		return err
	})
	if err != nil {
		return err
	}
	<-ctx.Done()
	return server.Close()
}

func (source) Close() error { return nil }

type sink struct{ io.Closer }

func (sink) Send(context.Context, *sdk.Message) error { return nil }
