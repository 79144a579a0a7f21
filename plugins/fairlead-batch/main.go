// Command fairlead-adapter-fairlead-batch implements the batch section of send ports.
//
// Its sink adds messages to batches on the embedded queue servers, and its source lists the closed
// batches as items. So both a member and a batch go through the ordinary delivery sequence. See
// internal/queue/batchstore for the invariant.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	stores := &stores{}
	return sdk.Adapter{
		Name:    batchconfig.Adapter,
		Version: version,
		Summary: "Gathers messages into one file, for send ports that have a batch section.",
		Receive: sdk.Polled(stores.openSource, sdk.Exclusive(), sdk.SuspendedAt("on the queue servers, as batch {{item.key}} of {{store}}")),
		Send:    sdk.Sends(stores.openSink, sdk.Probes(), sdk.OnePart()),
		Context: []string{"batch.id", "batch.name", "batch.group", "batch.date", "batch.count", "batch.opened", "batch.closed", "batch.reason"},
	}
}

func main() { sdk.Serve(adapter()) }
