package main

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"io"
	"mime"
	"net/http"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

const defaultType = "application/octet-stream"

var ciphers = map[string]cms.Cipher{
	"aes-256-cbc": cms.AES256CBC, "aes-192-cbc": cms.AES192CBC, "aes-128-cbc": cms.AES128CBC, "3des": cms.TripleDES,
}

// labels describe a document to the partner.
type labels struct{ name, subject, contentType string }

func (s *sink) labelsOf(m *sdk.Message, now time.Time) (l labels, err error) {
	if len(m.Parts) > 1 {
		return l, fmt.Errorf("the message has %d parts, but AS2 carries one document; receive the parts as separate messages", len(m.Parts))
	}
	if l.name, err = s.props.Name.Expand(m, now); err != nil {
		return l, fmt.Errorf("name: %w", err)
	}
	if l.subject, err = s.props.Subject.ExpandText(m, now); err != nil {
		return l, fmt.Errorf("subject: %w", err)
	}
	l.contentType = cmp.Or(documentType(s.props.ContentType), documentType(m.Body().ContentType), defaultType)
	return l, nil
}

// attempt holds the inputs for packing a message.
type attempt struct {
	labels
	now        time.Time
	recipients []*x509.Certificate
}

// outgoing is a message that is ready to send.
type outgoing struct {
	id          string
	contentType string
	header      http.Header
	body        *io.SectionReader
	evidence    smime.Evidence
	// digestible lists what the MIC may cover. Products disagree on that unless the message is signed.
	digestible []*io.SectionReader
}

// outgoingID changes after a refusal, because some products ignore a Message-ID that they have refused.
func outgoingID(m *sdk.Message) string {
	if m.Refusals() == 0 {
		return messageID(m.DeliveryID())
	}
	return messageID(fmt.Sprintf("%s-r%d", m.DeliveryID(), m.Refusals()))
}

// pack signs before it compresses, because products disagree on the MIC for the other order.
func (s *sink) pack(m *sdk.Message, a attempt, scratch *smime.Scratch) (*outgoing, error) {
	content, err := copyBody(m, scratch)
	if err != nil {
		return nil, fmt.Errorf("read the message: %w", err)
	}
	entity := smime.NewEntity(a.contentType, mime.FormatMediaType("attachment", map[string]string{"filename": a.name}), content)
	out := &outgoing{id: outgoingID(m), contentType: a.contentType, evidence: smime.Evidence{Content: entity.Whole}}
	out.digestible = []*io.SectionReader{entity.Whole}
	algorithm := defaultAlgorithm
	if s.props.Sign != none {
		algorithm = s.props.Sign
		if entity, out.evidence, err = smime.Sign(entity, keys.Signer(s.keys.Own, a.now), hashNamed(algorithm), algorithm); err != nil {
			return nil, fmt.Errorf("sign: %w", err)
		}
	}
	if s.props.Compress {
		if entity, err = scratch.Compress(entity); err != nil {
			return nil, fmt.Errorf("compress: %w", err)
		}
	}
	if s.props.Sign == none {
		out.digestible = append(out.digestible, content, entity.Whole, entity.Body)
	}
	if s.props.Encrypt != none {
		if entity, err = scratch.Encrypt(entity, ciphers[s.props.Encrypt], a.recipients); err != nil {
			return nil, fmt.Errorf("encrypt: %w", err)
		}
	}
	out.body = entity.Body
	out.header = newHeader(s.props.ID, s.props.Partner.ID, out.id, entity)
	out.header.Set("Subject", mime.QEncoding.Encode("utf-8", plaintext.OneLine(a.subject)))
	if s.props.MDN != none {
		out.header.Set("Disposition-Notification-To", "as2@fairlead.invalid") // required, but never used as an address
	}
	if s.props.MDN == mdnSigned {
		out.header.Set("Disposition-Notification-Options", "signed-receipt-protocol=optional, pkcs7-signature; signed-receipt-micalg=optional, "+algorithm)
	}
	return out, nil
}

func copyBody(m *sdk.Message, scratch *smime.Scratch) (*io.SectionReader, error) {
	body, err := m.Body().Open()
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return scratch.Copy(body)
}
