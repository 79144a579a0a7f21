// Command fairlead-adapter-imap receives emails from IMAP mailboxes, in plain text or over TLS
// (RFC 3501, RFC 9051, RFC 4315).
//
// It identifies each email by mailbox, UIDVALIDITY and UID, and reads it without marking it as
// seen. It checks that the email still exists before marking, moving or deleting it, and deletes
// no other email. Every wait for the server has a timeout. The SDK and the runtime decide when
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
		Name:    "imap",
		Version: version,
		Summary: "Receives emails from IMAP mailboxes, and marks, moves, deletes or keeps them after delivery.",
		// Mailboxes cannot be locked, so two readers would both receive every email.
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt("in the mailbox, untouched")),
	}
}

func main() { sdk.Serve(adapter()) }
