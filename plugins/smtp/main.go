// Command fairlead-adapter-smtp sends messages as emails (RFC 5321, 3207, 4954, 1870, 3463).
//
// An email has the same Message-ID on every attempt, and is sent to all of its recipients or
// none. The adapter distinguishes permanent from temporary rejections, and every wait for the
// server has a timeout. The runtime decides when to retry. The adapter does not receive and does
// no MX lookups: it submits all emails to one relay.
//
// A problem with the server or account pauses the port, even if its code is 5xx. So does a refusal to
// relay, if the recipients are fixed or the port could log in but has no user. A failed lookup (4.3.0)
// of an address that comes from the message delays only that message.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "smtp",
		Version: version,
		Summary: "Sends messages as emails through an SMTP server, with their parts as attachments or text.",
		Send:    sdk.Sends(openSink),
	}
}

func main() { sdk.Serve(adapter()) }
