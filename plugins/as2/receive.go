package main

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

// incoming is a request on its way to the runtime.
type incoming struct {
	envelope
	request *http.Request
	scratch smime.Scratch
	// partner and signer, which signs the MDN, are nil unless both AS2 names are known.
	partner *partner
	signer  *cms.Identity
	// message is nil until the request is verified.
	message *smime.Unpacked
	mic     mic
	// messageID is the runtime's, if it is known.
	messageID string
	// end lets the location stop. It is nil once a poster has taken it over.
	end func()
	// mayBeDelivered means that some port has the message, or may still get it.
	mayBeDelivered bool
	// submitted means that the runtime records the outcome.
	submitted bool
}

func (in *incoming) key() string {
	return strings.Join([]string{quoteName(in.from), quoteName(in.to), bareID(in.id)}, " ")
}

func (in *incoming) close() {
	in.scratch.Close()
	if in.end != nil {
		in.end()
	}
}

func (s *source) serve(w http.ResponseWriter, r *http.Request) {
	end, begun := s.Begin()
	in := &incoming{envelope: parseEnvelope(r.Header), request: r, end: end}
	defer in.close()
	switch {
	case s.props.VerifiesClients() && !s.HasTrustedCertificate(r):
		writeStatus(w, http.StatusForbidden, "The TLS client certificate is missing or is not accepted.")
	case !begun:
		writeStatus(w, http.StatusServiceUnavailable, tryLater)
	case r.Method == http.MethodGet, r.Method == http.MethodHead: // partners test the URL in a browser
		writeStatus(w, http.StatusOK, "This URL accepts AS2 messages.")
	case r.Method != http.MethodPost, !in.isValid():
		writeStatus(w, http.StatusBadRequest, "An AS2 message is a POST with valid AS2-From, AS2-To and Message-ID headers.")
	default:
		if err := s.receive(w, in); err != nil {
			s.fail(w, in, err)
		}
	}
}

// receive answers a request, unless it returns an error.
func (s *source) receive(w http.ResponseWriter, in *incoming) error {
	wire := http.MaxBytesReader(w, in.request.Body, s.props.MaxSize)
	err := s.identify(in)
	if in.request.ContentLength > s.props.MaxSize {
		return tooLarge(s.props.MaxSize)
	}
	if err != nil {
		_, _ = io.CopyN(io.Discard, wire, maxDrainBytes) // most senders read no answer before their upload ends
		return err
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(s.props.ReadTimeout.D()))
	body, err := in.scratch.Copy(wire)
	if _, exceeded := errors.AsType[*http.MaxBytesError](err); exceeded {
		return tooLarge(s.props.MaxSize)
	} else if err != nil {
		return fmt.Errorf("the upload did not finish: %w", err)
	}
	if err := s.verify(in, body); err != nil {
		return err
	}
	receipt, err := s.accept(in)
	if err != nil {
		return err
	}
	s.alerts.accepted(in.from, bareID(in.id))
	s.answer(w, in, receipt)
	return nil
}

// maxDrainBytes is how much is read of a request that is refused because of its headers.
const maxDrainBytes = 16 << 20

// identify finds the partner, and checks the headers against its settings.
func (s *source) identify(in *incoming) error {
	p := s.partners[in.from]
	if p == nil || !s.props.hasName(in.to) {
		return unknownNames(in.envelope, s.props)
	}
	in.partner = p
	in.signer = new(keys.Signer(s.identities, time.Now()))
	if in.mdnURL != "" && in.mdnURL != p.MDNURL {
		return wrongMDNURL(in.mdnURL)
	}
	return p.unusable
}

// verify unpacks the message, and checks that it is protected as the partner's settings require.
func (s *source) verify(in *incoming, body *io.SectionReader) error {
	ctx, cancel := context.WithTimeout(in.request.Context(), s.props.Timeout.D())
	defer cancel()
	if s.unpacking.Acquire(ctx, 1) != nil {
		return errNotNow
	}
	defer s.unpacking.Release(1)
	entity := smime.FromHTTP(in.request.Header, body)
	partnerKeys := smime.Keys{
		Own: s.identities, Trusted: in.partner.trusted,
		AllowExpired: in.partner.AllowExpired, RequireEncryption: !in.partner.AllowUnencrypted,
	}
	m, err := in.scratch.Unpack(entity, partnerKeys, s.props.MaxSize)
	if errors.Is(err, sdk.ErrBufferFailed) {
		return err
	}
	if m.Recipient != nil { // during a renewal, this is the certificate that the partner has
		in.signer = new(keys.Signer(append([]cms.Identity{*m.Recipient}, s.identities...), time.Now()))
	}
	if refused := judge(in, m, err); refused != nil {
		return refused
	}
	in.message = m
	in.mic, err = computeMIC(m.Content, cmp.Or(in.micAlgorithm, hashNames[m.Hash], hashNames[crypto.SHA1]))
	return err
}

// accept passes a verified message to the runtime, and returns its positive MDN.
func (s *source) accept(in *incoming) (receipt packedMDN, err error) {
	if in.wantsMDN {
		positive := mdn{in.id, processed, in.mic, "The message was received. This does not confirm that its content is valid."}
		if receipt, err = positive.pack(in.envelope, in.signer); err != nil {
			return receipt, err
		}
	}
	request, err := s.newRequest(in)
	if err != nil {
		return receipt, err
	}
	proof, err := beginProof(s.props.ArchiveDirectory, in.message.Evidence)
	if err != nil {
		return receipt, err
	}
	defer proof.close()
	// The delivery continues if the partner disconnects, so it keeps its content.
	result := s.Submit(context.WithoutCancel(in.request.Context()), request)
	in.submitted = true
	in.messageID = result.MessageID
	in.mayBeDelivered = result.Outcome != sdk.Unavailable || result.Partial
	// After a timeout the message's ID is unknown. The hash gives all repeats one name.
	id := cmp.Or(result.MessageID, fmt.Sprintf("%.16x", sha256.Sum256(append([]byte(request.Key), request.Fingerprint...))))
	if result.Outcome == sdk.Accepted {
		receipt.archived, err = proof.commitUnconfirmed(id, receipt.evidence)
		return receipt, err
	}
	if result.Outcome == sdk.Undecided || result.Partial {
		if err := proof.commitOriginal(id); err != nil {
			s.alerts.raise(alertKey{Kind: failedArchive}, alertLifetime, fmt.Sprintf("message %.100q from %s may be delivered without its archive: %v", in.id, in.from, err))
			s.store.saveAlerts(context.WithoutCancel(in.request.Context()))
		}
	}
	return receipt, notAccepted(result)
}

func (s *source) newRequest(in *incoming) (sdk.Request, error) {
	payload := in.message.Payload
	document := payload.Document()
	// A repeat may be signed and encrypted again, so only the body identifies it.
	fingerprint, err := cms.Digest(crypto.SHA256, smime.Open(payload.Body))
	request := sdk.Request{
		Key:         in.key(),
		Remember:    max(s.props.Remember.D(), time.Millisecond),
		Fingerprint: fingerprint,
		Timeout:     s.props.Timeout.D(),
		Sender:      in.request.Context(),
		Context:     in.properties(),
		Size:        document.Size(),
		Open: func(context.Context) (*sdk.Content, error) {
			part := sdk.Part{ContentType: payload.Header.Get("Content-Type"), Reader: smime.Open(document)}
			return &sdk.Content{Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) }}, nil
		},
	}
	if s.props.PartnerOrder {
		request.Feed = in.from
	}
	return request, err
}

// properties sets every property, so that a route's condition never lacks one.
func (in *incoming) properties() map[string]string {
	name := in.message.Payload.Header.FileName()
	name = name[strings.LastIndexAny(name, `/\`)+1:]
	var signer string
	if in.message.Signer != nil {
		signer = in.message.Signer.Subject.String()
	}
	return map[string]string{
		fromProperty:    in.from,
		toProperty:      in.to,
		idProperty:      in.id,
		subjectProperty: in.subject,
		nameProperty:    itemcontext.PathElement(name),
		signerProperty:  signer,
	}
}
