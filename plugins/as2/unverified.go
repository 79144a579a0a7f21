package main

import (
	"fmt"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/plugins/http/client"
)

const (
	maxUnverified   = 4096
	maxKeptMDNBytes = 16 << 10
)

// unverifiedError reports a positive MDN that fails verification. It wraps nothing and must get no SDK
// tag, because every tag promises that the message did not arrive.
type unverifiedError struct {
	text  string
	reply *client.Reply // nil if it cannot be verified again
}

func (e *unverifiedError) Error() string { return e.text }

type deliveryKey struct{ url, partner, id string }

// unverifiedMDNs keeps a retry from resending a document that the partner has accepted. It outlives the
// ports, so that a retry can verify the same MDN after a deployment has corrected the certificates.
type unverifiedMDNs = lru.Cache[deliveryKey, *unverifiedError]

func (s *sink) unverifiedError(out *outgoing, reply *client.Reply, summary string, cause error) error {
	const format = "%s probably has message %s (%s), but %v. Retries do not resend it; " +
		"discard it if the partner has it, or else save its content, discard it, and submit the content as a new item"
	e := &unverifiedError{text: fmt.Sprintf(format, s.props.Partner.ID, out.id, summary, cause)}
	if reply != nil && len(reply.Body) <= maxKeptMDNBytes {
		e.reply = reply
	}
	return e
}
