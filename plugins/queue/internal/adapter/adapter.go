// Package adapter defines the queue adapter. It declares and validates the endpoint properties,
// and configures the driver that the broker property selects.
package adapter

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
)

// New returns the adapter definition.
func New(version string) sdk.Adapter {
	return sdk.Adapter{
		Name:    "queue",
		Version: version,
		Summary: "Message queues: NATS JetStream, RabbitMQ, AMQP 1.0, Kafka.",
		Receive: sdk.Pushed(openSource, sdk.SuspendedAt(
			"in the dead-letter queue, under the subject {{dead_letter_subject}}",
			"in the dead-letter queue {{dead_letter_queue}}",
			"in the stream {{stream}} (not redelivered)",
			"in the topic {{topic}} (not redelivered)",
			"with the broker (not redelivered)",
		)),
		Send: sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

// OpenSource opens a receive location from JSON properties, so that a test can call it directly.
func OpenSource(ctx context.Context, properties []byte, env sdk.Env) (sdk.PushedSource, error) {
	p, err := sdk.DecodeProperties[receiveProperties](properties)
	if err != nil {
		return nil, err
	}
	return openSource(ctx, p, env)
}

// OpenSink opens a send port from JSON properties, so that a test can call it directly.
func OpenSink(ctx context.Context, properties []byte, env sdk.Env) (sdk.Sink, error) {
	p, err := sdk.DecodeProperties[sendProperties](properties)
	if err != nil {
		return nil, err
	}
	return openSink(ctx, p, env)
}
