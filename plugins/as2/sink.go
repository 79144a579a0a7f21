package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/sdk"
)

// sink sends messages to one partner.
type sink struct {
	props        sendProperties
	keys         smime.Keys
	certificates inventory
	client       *client.Client
	unverified   *unverifiedMDNs
	rotation     *rotation
}

var (
	_ sdk.Examiner = (*sink)(nil)
	_ sdk.Prober   = (*sink)(nil)
)

func newSender() sdk.Sender {
	unverified, _ := lru.New[deliveryKey, *unverifiedError](maxUnverified) // the size is valid
	return sdk.Sends(func(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
		return openSink(ctx, p, env, unverified)
	}, sdk.OnePart(), sdk.Probes())
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env, unverified *unverifiedMDNs) (_ sdk.Sink, err error) {
	s := &sink{props: p, unverified: unverified, rotation: newRotation()}
	if s.keys.Own, err = s.certificates.loadIdentities(p.Station); err != nil {
		return nil, err
	}
	if s.keys.Trusted, err = s.certificates.loadPartner(p.Partner); err != nil {
		return nil, err
	}
	if s.client, err = client.New(ctx, p.clientConfig(), env); err != nil {
		return nil, err
	}
	s.certificates.watch(ctx)
	watchArchive(ctx, p.ArchiveDirectory, env)
	return s, nil
}

// Send implements [sdk.Sink].
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	now := time.Now()
	if err := s.checkCertificates(now); err != nil {
		return sdk.ConnectFailed(err)
	}
	labels, err := s.labelsOf(m, now)
	if err != nil {
		return sdk.Permanent(err)
	}
	err = s.deliverInTurn(ctx, m, attempt{labels: labels, now: now})
	if sdk.IsPermanent(err) && m.Redelivered {
		return fmt.Errorf("an earlier attempt may have arrived, so ask the partner before you resend; this time, %w", err)
	}
	return err
}

// deliverInTurn makes one attempt. It leaves the next certificate to the runtime's retry, because the
// runtime must record a refusal before the Message-ID changes.
func (s *sink) deliverInTurn(ctx context.Context, m *sdk.Message, a attempt) error {
	recipients := keys.Recipients(s.usable(a.now))
	if len(recipients) < 2 || s.props.Encrypt == none {
		a.recipients = recipients
		return s.deliver(ctx, m, a)
	}
	t := s.rotation.turnOf(m.DeliveryID())
	first := t.first % len(recipients)
	a.recipients = slices.Concat(recipients[first:], recipients[:first])
	err := s.deliver(ctx, m, a)
	switch {
	case err == nil:
		s.rotation.succeeded(m.DeliveryID(), t)
	case !isFailedAnswer(err):
	case s.props.MDN == none && !isUndecryptable(err): // a wrong guess could count as delivered
	case s.rotation.failed(m.DeliveryID(), t, err, len(recipients)):
		return sdk.Busy(fmt.Errorf("retrying with the partner's other certificate: %w", err))
	}
	return err
}

// Probe implements [sdk.Prober]. AS2 has no way to ask, but rechecking an MDN sends nothing.
func (s *sink) Probe(_ context.Context, m *sdk.Message) (sdk.Arrival, error) {
	if _, remembered := s.unverified.Get(s.keyOf(m)); remembered {
		return sdk.Repeatable, nil
	}
	return sdk.Unknown, nil
}

func (s *sink) keyOf(m *sdk.Message) deliveryKey {
	return deliveryKey{s.props.URL, s.props.Partner.ID, m.DeliveryID()}
}

// deliver packs a message, and gets and archives its MDN.
func (s *sink) deliver(ctx context.Context, m *sdk.Message, a attempt) error {
	var scratch smime.Scratch
	defer scratch.Close()
	out, err := s.pack(m, a, &scratch)
	if errors.Is(err, sdk.ErrBufferFailed) {
		return sdk.Busy(err)
	} else if err != nil {
		return sdk.NotSent(err)
	}
	proof, err := beginProof(s.props.ArchiveDirectory, out.evidence)
	if err != nil {
		return sdk.ConnectFailed(err)
	}
	defer proof.close()

	key := s.keyOf(m)
	confirmed, err := s.exchange(ctx, key, out, &scratch)
	if unverified, ok := errors.AsType[*unverifiedError](err); ok {
		s.unverified.Add(key, unverified)
		return errors.Join(err, proof.commit(m.DeliveryID()+unconfirmedSuffix, confirmed.evidence))
	}
	if err != nil {
		return err
	}
	if err := proof.commit(m.DeliveryID()+sentSuffix, confirmed.evidence); err != nil {
		return fmt.Errorf("%s has the message, but its MDN was not archived: %w", s.props.Partner.ID, err)
	}
	m.ReportWritten(a.name)
	m.ReportAnswer(confirmed.address, confirmed.summary)
	return nil
}

// exchange posts a message, unless the partner has accepted it before, and verifies the MDN.
func (s *sink) exchange(ctx context.Context, key deliveryKey, out *outgoing, scratch *smime.Scratch) (confirmation, error) {
	if earlier, ok := s.unverified.Get(key); ok {
		if earlier.reply == nil {
			return confirmation{}, earlier
		}
		return s.confirm(out, earlier.reply, scratch)
	}
	reply, err := s.client.Post(ctx, out.header, out.body)
	if err != nil {
		return confirmation{}, s.explainFailure(out, reply, err, scratch)
	}
	return s.confirm(out, reply, scratch)
}

// usable returns the partner's certificates that may be used now.
func (s *sink) usable(now time.Time) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(s.keys.Trusted), func(c *x509.Certificate) bool { return !s.props.Partner.accepts(c, now) })
}

// checkCertificates returns the reason why no message can be sent, or nil.
func (s *sink) checkCertificates(now time.Time) error {
	own := keys.Signer(s.keys.Own, now).Certificate
	usable := s.usable(now)
	switch {
	case s.props.Sign != none && !keys.IsValid(own, now):
		return fmt.Errorf("our certificate %s is not valid now; replace identity, and give %s the new certificate", keys.Describe(own), s.props.Partner.ID)
	case s.props.Encrypt != none && len(keys.Recipients(usable)) == 0,
		s.props.MDN == mdnSigned && len(usable) == 0:
		return fmt.Errorf("partner.certificates has no RSA certificate that is valid now; ask %s for its current one, or set partner.allow_expired", s.props.Partner.ID)
	}
	return nil
}

// Examine implements [sdk.Examiner].
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	s.certificates.examine(x)
	if s.props.MDN != mdnSigned {
		x.Warn("mdn is %s, so you get no proof that the partner has received a message", s.props.MDN)
	}
	if s.props.Encrypt == none && !strings.HasPrefix(strings.ToLower(s.props.URL), "https:") {
		x.Warn("messages travel unencrypted; set encrypt, or use an https:// URL")
	}
	if err := errors.Join(s.checkCertificates(time.Now()), examineArchive(s.props.ArchiveDirectory, x), s.client.Examine(ctx, x)); err != nil {
		return err
	}
	x.Step("message", "not sent; only a real message shows whether the partner has the same names and certificates")
	x.Step("credentials", "not checked; only a real message shows whether the server accepts them")
	return nil
}

// Close implements [sdk.Sink].
func (s *sink) Close() error { return s.client.Close() }
