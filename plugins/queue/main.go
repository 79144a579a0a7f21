// Command fairlead-adapter-queue receives from and sends to message queues. It has one driver
// per kind of broker. All drivers are built on package mq.
//
// A send succeeds when the broker has confirmed the message. A received message is acknowledged
// after its delivery is committed; until then the broker keeps it, whatever happens to this
// process.
//
// The broker is responsible for storage, replication and syncing to disk before it confirms. The
// SDK is responsible for concurrency, backoff and the lease.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

// adapter returns the adapter definition used by main and the conformance tests.
func adapter() sdk.Adapter {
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

func main() { sdk.Serve(adapter()) }
