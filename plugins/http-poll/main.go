// Command fairlead-adapter-http-poll polls a URL for a document or for JSON records.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/http/poller"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func main() { sdk.Serve(poller.Adapter(version)) }
