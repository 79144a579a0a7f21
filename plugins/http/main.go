// Command fairlead-adapter-http receives messages as HTTP requests, and sends messages to HTTP and
// SOAP services.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/http/internal/listener"
	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "http",
		Version: version,
		Summary: "Receives HTTP requests and webhooks, and sends messages to HTTP and SOAP services.",
		Receive: listener.Receiver(),
		Send:    send.Sender(),
		Context: listener.Context,
	}
}

func main() { sdk.Serve(adapter()) }
