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
	"github.com/fairlead-io/fairlead/plugins/queue/internal/adapter"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func main() { sdk.Serve(adapter.New(version)) }
