// Older AS2 products have issued certificates with negative serial numbers.
//go:debug x509negativeserial=1

// Command fairlead-adapter-as2 exchanges documents with trading partners over AS2 (RFC 4130).
//
// A receipt is called an MDN, and the digest in it a MIC. The runtime remembers Message-IDs and decides
// when to resend, so the adapter stores only the asynchronous MDNs that it could not post.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

// The properties of a received message.
const (
	fromProperty    = "as2.from"
	toProperty      = "as2.to"
	idProperty      = "as2.message_id"
	subjectProperty = "as2.subject"
	nameProperty    = "as2.name"
	signerProperty  = "as2.signer"
)

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "as2",
		Version: version,
		Summary: "Exchanges signed and encrypted documents with trading partners over AS2.",
		Receive: newReceiver(),
		Send:    newSender(),
		Context: []string{fromProperty, toProperty, idProperty, subjectProperty, nameProperty, signerProperty},
	}
}

func main() { sdk.Serve(adapter()) }
