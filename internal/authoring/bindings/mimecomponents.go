package bindings

import (
	"cmp"
	"slices"
	"strings"
)

// checkMIMETransport blocks the adapters, such as HTTP and SMTP, that may carry MIME headers
// outside the content.
func (b *stepBuilder) checkMIMETransport() {
	if b.requireDesign(); !b.uses("FILE", "FTP", "SFTP", "MSMQ") {
		b.needs("the mime step has its headers in the content, but BizTalk's %s adapter may have used the protocol's; check what the partner uses", shortened(b.adapter))
	}
}

func decodeMIME(b *stepBuilder, p *properties) {
	b.checkMIMETransport()
	p.ignore("ValidateCRL")
	// Whether messages are signed or encrypted is the sender's choice, so the export does not show it.
	with := &section{fields: mapping("action", "decode", "allow_unsigned", true).fields}
	with.add("identity", b.c.secretReference("smime-identity-"+b.host, "the host's decryption certificate and private key in PEM, or none"), "")
	with.add("partner_certificates", b.c.secretReference("smime-signers-"+b.name, "the certificates of the senders that sign, in PEM, or none"), "")
	if p.flag("AllowNonMIMEMessage") {
		with.add("allow_other", true, "")
	}
	b.transform("mime", with)
	b.warn("MIME messages with several parts fail unless you set split; signers must be in partner_certificates, and revocation lists are not checked")
}

var transferEncodings = map[string]string{"": "base64", "base64": "base64", "quotedprintable": "quoted-printable", "quoted-printable": "quoted-printable", "binary": "binary"}

func encodeMIME(b *stepBuilder, p *properties) {
	b.checkMIMETransport()
	p.ignore("ValidateCRL", "AddSigningCertToMessage", "EncryptionAlgorithm")
	if slices.ContainsFunc(b.c.locations, func(l *location) bool { return l.uses("POP3") }) {
		b.needs("BizTalk encoded all parts of an email, but the mime step encodes only the body; check that no email reaches this port")
	}
	encoding := transferEncodings[strings.ToLower(p.text("ContentTransferEncoding"))]
	if encoding == "" {
		b.needs("MIME transfer encoding %s has no equivalent; choose a transfer_encoding that the partner accepts", shortened(p.text("ContentTransferEncoding")))
	}
	with := &section{fields: mapping("action", "encode", "transfer_encoding", cmp.Or(encoding, "base64")).fields}
	if p.flag("SendBodyPartAsAttachment") {
		with.add("attachment", true, "")
	}
	switch kind := p.text("SignatureType"); kind {
	case "", "0":
	case "1", "2":
		with.add("sign", map[string]string{"1": "detached", "2": "opaque"}[kind], "")
		with.add("identity", b.c.secretReference("smime-signing-identity", "the BizTalk group's signing certificate and private key in PEM"), "")
		b.warn("S/MIME signatures use SHA-256, where BizTalk may have used SHA-1")
	default:
		b.needs("S/MIME signature type %s is unknown; set sign in the mime step", shortened(kind))
	}
	if p.flag("EnableEncryption") {
		const firstAES = 3 // after 3DES, DES and RC2
		with.add("encrypt", true, "")
		with.add("partner_certificates", b.c.secretReference("smime-recipient-"+b.name, "the port's encryption certificate in PEM"), "")
		if b.warn("S/MIME encryption uses AES-256, and revocation lists are not checked"); p.number("EncryptionAlgorithm") < firstAES {
			b.needs("BizTalk encrypted with 3DES, DES or RC2; check that the partner accepts AES-256")
		}
	}
	b.transform("mime", with)
	b.warn("MIME headers may differ from BizTalk's: there is no Content-ID, the content type is always stated, and an attachment has the received name")
}

// checkEncryption reports a certificate that no known component accounts for.
func (p *port) checkEncryption() {
	cert := cmp.Or(p.certificate, &element{})
	name := cmp.Or(cert.attribute("LongName"), cert.attribute("ShortName"), cert.attribute("ThumbPrint"))
	if name != "" && !slices.ContainsFunc(p.pipeline.components, func(c component) bool { return c.kind != nil && c.kind.writesMIME }) {
		p.lacksAt(cert, "has encryption certificate %s, but no known S/MIME encoder; add a mime step if BizTalk encrypted its messages", shortened(name))
	}
}
