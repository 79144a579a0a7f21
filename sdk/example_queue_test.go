package sdk_test

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/sdk"
)

// brokerClient stands for your broker's library. Wrap its connections with sdk.Guard.
type brokerClient interface {
	Receive(ctx context.Context) (id string, body []byte, err error)
	Ack(ctx context.Context, id string) error
	DeadLetter(ctx context.Context, id, reason string) error
	Requeue(ctx context.Context, id string) error
	Close() error
}

var newBrokerClient func(address, queue string) brokerClient

type jobProperties struct {
	Address string `json:"address" jsonschema:"required" reach:"7400" source:"true" jsonschema_description:"Broker, as host:port."`
	Queue   string `json:"queue" jsonschema:"required" source:"true" jsonschema_description:"Queue to receive from."`
}

type jobQueue struct{ client brokerClient }

func openJobs(_ context.Context, p jobProperties, env sdk.Env) (sdk.Queue, error) {
	if env.Ordered {
		return nil, sdk.Permanent(errors.New("ordered delivery is not supported: a requeued message goes to the back"))
	}
	return jobQueue{newBrokerClient(p.Address, p.Queue)}, nil
}

func (q jobQueue) Next(ctx context.Context) (sdk.Delivery, error) {
	id, body, err := q.client.Receive(ctx)
	if err != nil {
		return sdk.Delivery{}, sdk.Disconnected(err)
	}
	return sdk.Delivery{
		// The ID is the same for each redelivery, which prevents duplicates.
		Item: sdk.Item{Key: id, Size: int64(len(body)), SizeIs: sdk.Exact},
		Open: func(context.Context) (*sdk.Content, error) {
			return sdk.Body(io.NopCloser(bytes.NewReader(body))), nil
		},
		Settle: func(ctx context.Context, v sdk.Verdict) error {
			switch v {
			case sdk.Delivered:
				return q.client.Ack(ctx, id)
			case sdk.Suspended:
				return q.client.DeadLetter(ctx, id, sdk.Reason(ctx))
			default:
				return q.client.Requeue(ctx, id)
			}
		},
	}, nil
}

func (q jobQueue) Close() error { return q.client.Close() }

var jobAdapter = sdk.Adapter{
	Name: "jobs", Version: "1.0.0", Summary: "Receives messages from a job queue.",
	Receive: sdk.Pulled(openJobs),
}

// This adapter receives messages from a broker's queue.
func ExamplePulled() { sdk.Serve(jobAdapter) }
