// Package as2test is a minimal AS2 partner for tests and benchmarks. It signs and encrypts with
// smallstep/pkcs7, and shares no code with the adapter.
package as2test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"

	"github.com/smallstep/pkcs7"
)

func init() { pkcs7.ContentEncryptionAlgorithm = pkcs7.EncryptionAlgorithmAES256CBC }

var (
	blankLine     = []byte("\r\n\r\n")
	firstBoundary = regexp.MustCompile(`(?m)^--\S+`)
)

// Partner exchanges signed and encrypted messages, with signed synchronous MDNs.
type Partner struct {
	own   tls.Certificate
	other []*x509.Certificate
}

// NewPartner takes its own key and certificate, and the other side's certificate, in PEM.
func NewPartner(identity, certificate []byte) (*Partner, error) {
	own, err := tls.X509KeyPair(identity, identity)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(certificate)
	if block == nil {
		return nil, errors.New("the certificate is not PEM")
	}
	other, err := x509.ParseCertificates(block.Bytes)
	return &Partner{own, other}, err
}

// Message can be sent repeatedly.
type Message struct {
	header http.Header
	body   []byte
	mic    string
}

// Pack returns a message with a new Message-ID.
func (p *Partner) Pack(from, to, name string, content []byte) (*Message, error) {
	entity := fmt.Appendf(nil, "Content-Type: application/edi-x12\r\nContent-Transfer-Encoding: binary\r\nContent-Disposition: attachment; filename=%q\r\n\r\n%s", name, content)
	contentType, signed, err := p.sign(entity)
	if err != nil {
		return nil, err
	}
	body, err := pkcs7.Encrypt(fmt.Appendf(nil, "Content-Type: %s\r\n\r\n%s", contentType, signed), p.other)
	header := http.Header{
		"AS2-Version": {"1.1"}, "AS2-From": {from}, "AS2-To": {to}, "Message-ID": {"<" + rand.Text() + "@test>"}, "Subject": {"test"},
		"Content-Type":                     {"application/pkcs7-mime; smime-type=enveloped-data"},
		"Disposition-Notification-To":      {"test@example.com"},
		"Disposition-Notification-Options": {"signed-receipt-protocol=optional, pkcs7-signature; signed-receipt-micalg=optional, sha-256"},
	}
	return &Message{header, body, micOf(entity)}, err
}

// Send returns nil only for a positive MDN with the right signature and digest.
func (p *Partner) Send(ctx context.Context, url string, m *Message) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(m.body))
	if err != nil {
		return err
	}
	request.Header = m.header
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	report, err := p.verify(body)
	if err != nil || !bytes.Contains(report, []byte("; processed\r\n")) || !bytes.Contains(report, []byte(m.mic)) {
		return errors.Join(err, fmt.Errorf("no positive MDN in the response: %s: %s", response.Status, body))
	}
	return nil
}

// Receive answers a request, and returns its document.
func (p *Partner) Receive(w http.ResponseWriter, header http.Header, body []byte) ([]byte, error) {
	entity, err := p.open(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return nil, err
	}
	const report = "Content-Type: multipart/report; boundary=b\r\n\r\n--b\r\nContent-Type: message/disposition-notification\r\n\r\n" +
		"Original-Message-ID: %s\r\nDisposition: automatic-action/MDN-sent-automatically; processed\r\nReceived-Content-MIC: %s, sha256\r\n\r\n--b--\r\n"
	contentType, signed, err := p.sign(fmt.Appendf(nil, report, header.Get("Message-ID"), micOf(entity)))
	w.Header().Set("Content-Type", contentType)
	_, _ = w.Write(signed)
	_, content, _ := bytes.Cut(entity, blankLine)
	return content, err
}

func (p *Partner) open(body []byte) ([]byte, error) {
	encrypted, err := pkcs7.Parse(body)
	if err != nil {
		return nil, err
	}
	signed, err := encrypted.Decrypt(p.own.Leaf, p.own.PrivateKey)
	if err != nil {
		return nil, err
	}
	return p.verify(signed)
}

func (p *Partner) sign(entity []byte) (contentType string, body []byte, _ error) {
	data, err := pkcs7.NewSignedData(entity)
	if err != nil {
		return "", nil, err
	}
	data.SetDigestAlgorithm(pkcs7.OIDDigestAlgorithmSHA256)
	if err := data.AddSigner(p.own.Leaf, p.own.PrivateKey, pkcs7.SignerInfoConfig{}); err != nil {
		return "", nil, err
	}
	data.Detach()
	signature, err := data.Finish()
	const format = "--%[1]s\r\n%[2]s\r\n--%[1]s\r\nContent-Type: application/pkcs7-signature\r\nContent-Transfer-Encoding: base64\r\n\r\n%[3]s\r\n--%[1]s--\r\n"
	boundary := rand.Text()
	body = fmt.Appendf(nil, format, boundary, entity, base64.StdEncoding.EncodeToString(signature))
	return `multipart/signed; protocol="application/pkcs7-signature"; micalg=sha-256; boundary=` + boundary, body, err
}

// verify returns the first part of a multipart/signed.
func (p *Partner) verify(multipart []byte) ([]byte, error) {
	pieces := bytes.Split(multipart, firstBoundary.Find(multipart))
	if len(pieces) != 4 {
		return nil, errors.New("the content is not signed")
	}
	_, signature, _ := bytes.Cut(pieces[2], blankLine)
	if decoded, err := base64.StdEncoding.AppendDecode(nil, signature); err == nil {
		signature = decoded
	}
	signed, err := pkcs7.Parse(signature)
	if err != nil {
		return nil, err
	}
	signed.Content = bytes.TrimSuffix(bytes.TrimPrefix(pieces[1], []byte("\r\n")), []byte("\r\n"))
	signed.Certificates = p.other
	return signed.Content, signed.Verify()
}

func micOf(entity []byte) string {
	digest := sha256.Sum256(entity)
	return base64.StdEncoding.EncodeToString(digest[:])
}
