package main

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/sdk"
)

// confirmation is a partner's proof of delivery.
type confirmation struct {
	address  string
	summary  string
	evidence smime.Evidence
}

// confirm checks that a 2xx response proves the delivery of a message. With an *unverifiedError, it
// also returns the MDN.
func (s *sink) confirm(out *outgoing, reply *client.Reply, scratch *smime.Scratch) (confirmation, error) {
	if s.props.MDN == none {
		return confirmation{address: reply.Address, summary: fmt.Sprintf("status %d for %s; no MDN was requested", reply.Status, out.id)}, nil
	}
	partner := s.props.Partner.ID
	entity := smime.FromHTTP(reply.Header, smime.Text(reply.Body))
	opened, signatureErr := scratch.Unpack(entity, smime.Keys{Trusted: s.keys.Trusted, AllowExpired: s.props.Partner.AllowExpired}, maxMDNBytes)
	if signatureErr == nil {
		entity = opened.Payload
	}
	receipt, err := parseMDN(entity, scratch)
	switch {
	case err != nil:
		return confirmation{}, fmt.Errorf("the response of %s is not an MDN (%w), but the message may have arrived; check url, and ask the partner to return synchronous MDNs", partner, err)
	case receipt.refuses(out.id):
		return confirmation{}, s.refusal(out, receipt)
	case !receipt.isPositive():
		return confirmation{}, fmt.Errorf("%s returned an MDN for %q instead of %s, but the message may have arrived; ask the partner to check its AS2 server", partner, s.client.Excerpt(receipt.originalID), out.id)
	}
	c := confirmation{reply.Address, s.describe(receipt, opened.Signer), cmp.Or(opened.Evidence, smime.Evidence{Content: entity.Whole})}
	if err := cmp.Or(s.checkID(out, receipt), s.checkSigner(opened, signatureErr), s.checkMIC(out, receipt)); err != nil {
		return c, s.unverifiedError(out, reply, c.summary, err)
	}
	return c, nil
}

// describe summarizes a partner's MDN, whose fields may hold any text.
func (s *sink) describe(m mdn, signer *x509.Certificate) string {
	for _, field := range []*string{&m.originalID, &m.disposition, &m.mic.digest, &m.mic.algorithm} {
		*field = s.client.Excerpt(*field)
	}
	return m.describe(signer)
}

func (m mdn) isOnlyDuplicate() bool { return m.mic.digest == "" && m.code() == "duplicate-document" }

// refuses needs no signature, because a partner cannot sign for a sender that it does not know.
func (m mdn) refuses(id string) bool {
	return !m.isPositive() && (m.originalID == "" || bareID(m.originalID) == bareID(id))
}

func (s *sink) checkID(out *outgoing, receipt mdn) error {
	if bareID(receipt.originalID) == bareID(out.id) {
		return nil
	}
	return fmt.Errorf("its MDN is for %q instead of %s; ask the partner to check its AS2 server", s.client.Excerpt(receipt.originalID), out.id)
}

func (s *sink) checkSigner(opened *smime.Unpacked, err error) error {
	unknown, isUnknown := errors.AsType[*cms.UnknownCertificateError](err)
	switch {
	case s.props.MDN != mdnSigned:
		return nil
	case isUnknown:
		return fmt.Errorf("its MDN is signed with an %w; get the partner's current certificate, and add it as partner.next_certificates", unknown)
	case err != nil:
		return fmt.Errorf("its MDN cannot be verified: %w; check partner.certificates, and that no proxy changes the response", err)
	case opened.Signer == nil:
		return errors.New("its MDN is not signed; ask the partner to sign MDNs, or set mdn: unsigned")
	case !s.props.Partner.accepts(opened.Signer, time.Now()):
		return fmt.Errorf("its MDN is signed with certificate %s, which is not valid now; the partner must use its current one, unless you set partner.allow_expired", keys.Describe(opened.Signer))
	}
	return nil
}

func (s *sink) checkMIC(out *outgoing, receipt mdn) error {
	// Several products omit the MIC unless both the message and the MDN are signed.
	required := s.props.MDN == mdnSigned && s.props.Sign != none
	switch {
	case receipt.isOnlyDuplicate():
		return errors.New("its MDN only reports a known Message-ID, which some products also do after refusing the message")
	case receipt.mic.digest == "" && required:
		return errors.New("its MDN has no digest (MIC), and proves nothing about the content")
	case receipt.mic.digest == "", slices.ContainsFunc(out.digestible, receipt.mic.covers):
		return nil
	}
	return errors.New("the digest (MIC) in its MDN differs from that of the message; the partner must keep line endings unchanged, and use the algorithm in sign")
}

// explainFailure returns the error for a failed request. Some partners send a negative MDN with status 4xx.
func (s *sink) explainFailure(out *outgoing, reply *client.Reply, failure error, scratch *smime.Scratch) error {
	if reply == nil {
		return failure
	}
	receipt, err := parseMDN(smime.FromHTTP(reply.Header, smime.Text(reply.Body)), scratch)
	switch {
	case err == nil && receipt.isPositive():
		return s.unverifiedError(out, nil, s.describe(receipt, nil), fmt.Errorf("the HTTP status is %d; ask the partner to check its AS2 server", reply.Status))
	case !isFailedAnswer(failure):
		return failure
	case !sdk.IsPermanent(failure):
		return fmt.Errorf("%w%s", failure, out.typeHint())
	case err == nil && receipt.refuses(out.id):
		return s.refusal(out, receipt)
	}
	failure = fmt.Errorf("%w; check url, id and partner.id with the partner%s", failure, out.typeHint())
	if reply.Status == http.StatusConflict { // the partner may be reporting a duplicate
		return failure
	}
	return sdk.Refused(failure)
}

func (out *outgoing) typeHint() string {
	if out.contentType != defaultType {
		return ""
	}
	return "; if the partner does not accept " + defaultType + ", set content_type"
}

// undecryptableError is a refusal that another of the partner's certificates may avoid.
type undecryptableError struct{ error }

func isUndecryptable(err error) bool { return errors.As(err, new(undecryptableError)) }

func (s *sink) refusal(out *outgoing, receipt mdn) error {
	err := fmt.Errorf("%s refused the message with %q; %s; its explanation: %q",
		s.props.Partner.ID, s.client.Excerpt(receipt.disposition), s.remedy(out, receipt), s.client.Excerpt(receipt.explanation))
	switch {
	case strings.Contains(receipt.code(), "duplicate"): // a new Message-ID would defeat the partner's check
		return sdk.Permanent(err)
	case receipt.code() == decryptionFailed:
		err = undecryptableError{err}
	}
	return sdk.Refused(sdk.Permanent(err))
}

func (s *sink) remedy(out *outgoing, receipt mdn) string {
	names := fmt.Sprintf("the partner must know us as %q and itself as %q", s.props.ID, s.props.Partner.ID)
	certificate := "the partner must have our certificate " + keys.Describe(keys.Signer(s.keys.Own, time.Now()).Certificate)
	switch receipt.code() {
	case unknownPartner, "unknown-trading-relationship":
		return names
	case authenticationFailed:
		return names + ", and " + certificate
	case integrityCheckFailed:
		return certificate
	case decryptionFailed:
		return "partner.certificates must have the partner's current certificate, and " + certificate
	case insufficientSecurity, "unsupported mic-algorithms":
		return "set sign and encrypt as the partner requires"
	case decompressionFailed:
		return "set compress: false"
	}
	return "ask the partner to check its log" + out.typeHint()
}
