// Command fairlead-adapter-pop3 receives emails from POP3 maildrops, in plain text or over TLS
// (RFC 1939, 1734, 2449, 2595, 5034).
//
// It identifies each email by its UIDL alone and reads it byte for byte. An email counts as
// deleted only after the server confirms QUIT. The adapter holds the maildrop's lock only while
// it has work, and every wait for the server has a timeout. The SDK and the runtime decide when
// to poll, track what was delivered, and handle retries. The adapter does not send.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "pop3",
		Version: version,
		Summary: "Receives emails from POP3 servers, and deletes or keeps them after delivery.",
		// Popular servers disable the RFC 1939 lock by default, and keeping emails on the server
		// requires a single reader anyway.
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt("in the mailbox, untouched")),
	}
}

func main() { sdk.Serve(adapter()) }
