// Command fairlead-adapter-mllp receives and sends HL7 v2 messages over the Minimal Lower Layer
// Protocol.
//
// A connection carries one message at a time. The adapter reads only the MSH segment of a message
// and the MSA and ERR segments of an acknowledgment (ACK). The runtime detects repeated messages and decides
// when to resend.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "mllp",
		Version: version,
		Summary: "Receives and sends HL7 v2 messages over MLLP.",
		Receive: sdk.Pushed(openSource, sdk.Listens()),
		Send:    sdk.Sends(openSink, sdk.Responds(), sdk.OnePart()),
		Context: contextNames(),
	}
}

func main() { sdk.Serve(adapter()) }
