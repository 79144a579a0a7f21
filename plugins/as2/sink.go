package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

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
}

var _ sdk.Examiner = (*sink)(nil)

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (_ sdk.Sink, err error) {
	s := &sink{props: p}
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
	var scratch smime.Scratch
	defer scratch.Close()
	out, err := s.pack(m, labels, &scratch, now)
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

	reply, err := s.client.Post(ctx, out.header, out.body)
	if err != nil {
		return s.explainFailure(out, reply, err, &scratch)
	}
	confirmed, err := s.confirm(out, reply, &scratch)
	if err != nil {
		return err
	}
	if err := proof.commit(m.DeliveryID()+"-sent", confirmed.evidence); err != nil {
		return fmt.Errorf("%s has the message, but its MDN was not archived: %w", s.props.Partner.ID, err)
	}
	m.ReportWritten(labels.name)
	m.ReportAnswer(reply.Address, confirmed.summary)
	return nil
}

// checkCertificates returns the reason why no message can be sent, or nil.
func (s *sink) checkCertificates(now time.Time) error {
	own := keys.Signer(s.keys.Own, now).Certificate
	isValid := func(c *x509.Certificate) bool { return keys.IsValid(c, now) }
	switch {
	case s.props.Sign != none && !isValid(own):
		return fmt.Errorf("our certificate %s is not valid now; replace identity, and give %s the new certificate", keys.Describe(own), s.props.Partner.ID)
	case s.props.Encrypt != none && len(keys.Recipients(s.keys.Trusted, now)) == 0,
		s.props.MDN == mdnSigned && !slices.ContainsFunc(s.keys.Trusted, isValid):
		return fmt.Errorf("partner.certificates has no RSA certificate that is valid now; ask %s for its current one", s.props.Partner.ID)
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
	return nil
}

// Close implements [sdk.Sink].
func (s *sink) Close() error { return s.client.Close() }
