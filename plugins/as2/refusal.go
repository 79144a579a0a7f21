package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

// The error codes of a negative MDN.
const (
	authenticationFailed = "authentication-failed"
	decompressionFailed  = "decompression-failed"
	decryptionFailed     = "decryption-failed"
	insufficientSecurity = "insufficient-message-security"
	integrityCheckFailed = "integrity-check-failed"
	unexpectedError      = "unexpected-processing-error"
	unknownPartner       = "unknown-trading-partner"
)

// errNotNow is a delay that needs no alert from the adapter.
var errNotNow = errors.New("the message cannot be accepted now")

// refusal is an error that resending cannot fix. After any other error, the sender is asked to resend.
type refusal struct {
	code string
	// status, if not 0, is sent instead of an MDN.
	status                 int
	forSender, forOperator string
}

func refuse(code, forSender, forOperator string, args ...any) *refusal {
	return &refusal{code: code, forSender: forSender, forOperator: fmt.Sprintf(forOperator, args...)}
}

func (r *refusal) Error() string { return r.forOperator }

func unknownNames(e envelope, own receiveProperties) *refusal {
	const forSender = "The receiver does not know this pair of AS2-From and AS2-To. Check both names, including their case."
	if !own.hasName(e.to) {
		return refuse(unknownPartner, forSender, "it is addressed to %.128q, but id is %q; the sender must correct our AS2 name, unless you add it to other_ids", e.to, own.ID)
	}
	return refuse(unknownPartner, forSender, "the sender is not in partners; add it, or have it correct its AS2 name")
}

func wrongMDNURL(url string) *refusal {
	url, _, _ = strings.Cut(url, "?") // the query may hold a credential
	return refuse(unexpectedError, "The URL in Receipt-Delivery-Option is not configured for you. Ask the receiver to set it, or request a synchronous MDN.",
		"it asks for an asynchronous MDN at %.200q; confirm the exact URL with the partner, and set it as the partner's mdn_url", url)
}

func tooLarge(limit int64) *refusal {
	r := refuse(unexpectedError, fmt.Sprintf("The message exceeds the receiver's limit of %d bytes.", limit), "it exceeds %d bytes; raise max_size", limit)
	r.status = http.StatusRequestEntityTooLarge
	return r
}

func unencrypted() *refusal {
	return refuse(insufficientSecurity, "The message must be encrypted.", "it is not encrypted; the partner must encrypt its messages, unless you set allow_unencrypted")
}

// judge returns the reason to refuse a message after unpacking it, or nil.
func judge(in *incoming, m *smime.Unpacked, err error) *refusal {
	var r *refusal
	if err != nil {
		r = unreadable(m, err, in.signer)
	} else {
		r = checkProtection(in, m)
	}
	if r != nil && m.Recipient != nil {
		// A sender that can tell these failures apart can decrypt intercepted messages.
		r.code = decryptionFailed
		r.forSender = "The message cannot be decrypted, or its content or signature is not accepted. " +
			"Check that it is signed, and that the receiver has your current certificate. The receiver's log has the cause."
	}
	return r
}

func unreadable(m *smime.Unpacked, err error, own *cms.Identity) *refusal {
	_, unknown := errors.AsType[*cms.UnknownCertificateError](err)
	switch {
	case unknown && slices.Contains(m.Layers, cms.Signed):
		return refuse(authenticationFailed, "The receiver does not have the certificate that signed the message. Send it your current certificate.",
			"it is signed with an %v; get the partner's current certificate, and add it as next_certificates", err)
	case unknown:
		current := keys.Describe(own.Certificate)
		return refuse(decryptionFailed, "The message is encrypted for another certificate. Use the receiver's certificate "+current+".",
			"it is encrypted for an %v; the partner must install our certificate %s", err, current)
	case errors.As(err, new(cms.ExpiredError)):
		return refuse(authenticationFailed, "The certificate that signed the message has expired.",
			"%v; the partner must use its current one, unless you set allow_expired", err)
	case errors.Is(err, smime.ErrUnencrypted):
		return unencrypted()
	case errors.Is(err, cms.ErrSignature):
		return refuse(integrityCheckFailed, "The signature does not match the content. Send the content with Content-Transfer-Encoding: binary.",
			"its signature does not match its content; the partner must send it as binary, and no proxy may change it")
	case errors.Is(err, cms.ErrTooLarge):
		return refuse(decompressionFailed, "The decompressed message exceeds the receiver's limit.", "%v; raise max_size", err)
	}
	r := refuse(unexpectedError, "The message cannot be read: "+err.Error()+".", "%v", err)
	if !strings.Contains(r.forOperator, "base64") {
		r.forOperator += "; the partner must check its algorithms and certificates"
	}
	return r
}

func checkProtection(in *incoming, m *smime.Unpacked) *refusal {
	coding := strings.ToLower(in.request.Header.Get("Content-Encoding"))
	switch {
	case m.Signer == nil && !in.partner.AllowUnsigned:
		return refuse(insufficientSecurity, "The message must be signed.", "it is not signed; the partner must sign its messages, unless you set allow_unsigned")
	case m.Recipient == nil && !in.partner.AllowUnencrypted:
		return unencrypted()
	case m.Signer != nil && !in.partner.accepts(m.Signer, time.Now()):
		return refuse(authenticationFailed, "The certificate that signed the message is not valid now.",
			"it is signed with certificate %s, which is not valid now; the partner must use its current one, unless you set allow_expired", keys.Describe(m.Signer))
	case len(m.Layers) == 0 && coding != "" && coding != "identity": // the encoded bytes would be delivered
		return refuse(unexpectedError, "Content-Encoding is not supported. Use AS2 compression.", "it has a Content-Encoding; the partner must use AS2 compression instead")
	case m.Payload.Header.MediaType() == "multipart/report":
		return refuse(unexpectedError, "The receiver accepts only synchronous MDNs.", "it is an asynchronous MDN; the partner must return its MDNs synchronously")
	}
	return nil
}

// notAccepted returns the error for an answer of the runtime, whose reason may name internal systems.
func notAccepted(a sdk.Answer) error {
	switch {
	case a.Outcome == sdk.Conflict:
		return refuse(unexpectedError, "This Message-ID was already used for another document. Send the document with a new one.",
			"its Message-ID was already used for another document; the partner must send it with a new one")
	case a.Outcome == sdk.Rejected && a.Partial:
		return refuse(unexpectedError, "The document was processed only in part. Contact the receiver before you send it again.", "%s", a.Reason)
	case a.Outcome == sdk.Rejected:
		return refuse(unexpectedError, "The document was rejected. The receiver's log has the cause.", "%s", a.Reason)
	}
	return errNotNow
}
