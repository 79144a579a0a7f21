package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

const (
	processed        = "processed"
	notificationType = "message/disposition-notification"
	maxMDNBytes      = 1 << 20
)

// mdn is the content of a receipt (RFC 4130, 7.4).
type mdn struct {
	originalID string
	// disposition is the part after the mode, such as "processed/error: decryption-failed".
	disposition string
	mic         mic // zero if there is none
	explanation string
}

var comment = regexp.MustCompile(`\((\\.|[^()\\]|\([^()]*\))*\)`)

// bareDisposition returns the disposition in lower case, without comments.
func (m mdn) bareDisposition() string {
	return comment.ReplaceAllString(strings.ToLower(m.disposition), "")
}

// isPositive reports whether the message was processed, with a warning at most.
func (m mdn) isPositive() bool {
	kind, modifier, _ := strings.Cut(m.bareDisposition(), "/")
	modifier, _, _ = strings.Cut(modifier, ":")
	modifier = strings.TrimSpace(modifier)
	return strings.TrimSpace(kind) == processed && (modifier == "" || modifier == "warning")
}

// code returns the error or warning in the disposition, such as "decryption-failed".
func (m mdn) code() string {
	_, code, _ := strings.Cut(m.bareDisposition(), ":")
	return strings.TrimSpace(code)
}

// packedMDN is an MDN that is ready to send.
type packedMDN struct {
	header   http.Header
	body     *io.SectionReader
	evidence smime.Evidence
	summary  string
	// archived is the proof to confirm once the MDN is sent.
	archived unconfirmedProof
}

// pack encodes the answer to a request. It is signed if the request asks for that and signer is not nil.
func (m mdn) pack(request envelope, signer *cms.Identity) (packedMDN, error) {
	fields := "Reporting-UA: Fairlead\r\n" +
		"Original-Recipient: rfc822; " + quoteName(request.to) + "\r\n" +
		"Final-Recipient: rfc822; " + quoteName(request.to) + "\r\n" +
		"Original-Message-ID: " + m.originalID + "\r\n" +
		"Disposition: automatic-action/MDN-sent-automatically; " + m.disposition + "\r\n"
	if m.mic.digest != "" {
		fields += "Received-Content-MIC: " + m.mic.String() + "\r\n"
	}
	entity := smime.NewMultipart("multipart/report; report-type=disposition-notification",
		textPart("text/plain", toASCII(m.explanation)+"\r\n"), textPart(notificationType, fields))
	evidence := smime.Evidence{Content: entity.Whole}
	if request.wantsSignedMDN && signer != nil {
		algorithm := cmp.Or(request.micAlgorithm, m.mic.algorithm, defaultAlgorithm)
		var err error
		if entity, evidence, err = smime.Sign(entity, *signer, hashNamed(algorithm), algorithm); err != nil {
			return packedMDN{}, fmt.Errorf("sign the MDN: %w", err)
		}
	}
	header := newHeader(request.to, request.from, messageID(rand.Text()), entity)
	header.Set("Subject", "Message Disposition Notification")
	return packedMDN{header: header, body: entity.Body, evidence: evidence, summary: m.describe(evidence.Signer)}, nil
}

func textPart(contentType, text string) *io.SectionReader {
	return smime.Text("Content-Type: " + contentType + "\r\nContent-Transfer-Encoding: 7bit\r\n\r\n" + text)
}

func toASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, text)
}

// parseMDN reads a receipt, and ignores its signature.
func parseMDN(e smime.Entity, scratch *smime.Scratch) (m mdn, _ error) {
	if e.Header.MediaType() == "multipart/signed" {
		if members, _, _ := e.Parts(); len(members) > 0 { // otherwise the type is refused below
			e = members[0]
		}
	}
	if mediaType := e.Header.MediaType(); mediaType != "multipart/report" {
		return m, fmt.Errorf("its type is %.60q", mediaType)
	}
	members, _, err := e.Parts()
	if err != nil {
		return m, err
	}
	for i, part := range members {
		body, err := scratch.Decode(part)
		if err != nil {
			return m, err
		}
		text, err := io.ReadAll(body)
		if err != nil {
			return m, err
		}
		if part.Header.MediaType() == notificationType {
			m.setFields(parts.ParseHeader(bytes.TrimSpace(text)))
		} else if i == 0 {
			m.explanation = string(text)
		}
	}
	if m.disposition == "" {
		return m, errors.New("it has no disposition")
	}
	return m, nil
}

func (m *mdn) setFields(fields parts.Header) {
	_, disposition, _ := strings.Cut(fields.Get("Disposition"), ";")
	m.disposition = strings.TrimSpace(disposition)
	m.originalID = fields.Get("Original-Message-Id")
	m.mic = parseMIC(fields.Get("Received-Content-Mic"))
	if cause := cmp.Or(fields.Get("Error"), fields.Get("Failure")); cause != "" {
		m.explanation = cause + "\n" + m.explanation // an excerpt has only the start
	}
}

// describe summarizes the MDN for the history. signer is nil without a verified signature.
func (m mdn) describe(signer *x509.Certificate) string {
	text := fmt.Sprintf("MDN for %.150s: %.80s", m.originalID, m.disposition)
	if m.mic.digest != "" {
		text += fmt.Sprintf("; MIC %.100s", m.mic)
	}
	if signer == nil {
		return text + "; no verified signature"
	}
	return fmt.Sprintf("%s; signed by %.100s, serial number %X", text, signer.Subject, signer.SerialNumber.Bytes())
}
