package bindings

import (
	"net/url"
	"strings"
	"time"
)

func receivePOP3(e *entry, _ *section) (string, time.Duration) {
	p := e.props
	usual := "110"
	if p.flag("sslRequired") {
		usual = "995"
	}
	host := e.server(p.text("mailServer"), p.text("serverPort"), usual)
	user := p.text("userName")
	if user == "" {
		e.secret("user", "user-at-"+host, "user name for "+host+" (or write it directly in this file)")
		e.secret("password", "password-at-"+host, "password for "+host)
	} else {
		e.login(user, host)
	}
	if usual == "995" {
		e.set("tls", "implicit")
	} else {
		e.withoutTLS()
	}
	switch auth := strings.ToLower(p.text("authenticationScheme")); auth {
	case "digest":
		e.set("auth", "apop")
	case "spa":
		e.lacks("SPA (NTLM) authentication has no equivalent; see auth for the supported methods")
	}
	if p.flag("applyMIME") {
		e.set("content", "body")
		if index := p.number("bodyPartIndex"); index > 0 {
			e.set("body_index", index)
		}
		if kind := p.text("bodyPartContentType"); kind != "" {
			e.set("body_type", kind)
		}
		e.note("each message is the body of a mail, which is what BizTalk file ports received; to get the attachments instead, set split: attachments")
	}
	p.ignore("uri", "password", "errorThreshold", "bodyPartIndex", "bodyPartContentType")
	return "pop3", p.interval("pollingInterval", "pollingUnitOfMeasure")
}

func sendSMTP(e *entry) string {
	p := e.props
	host := p.text("SMTPHost")
	if host == "" {
		e.secret("address", "smtp-server", "SMTP server from the BizTalk send handler, such as mail.example:25 (or write it directly in this file)")
		host = "smtp-server"
	} else {
		e.server(host, "")
	}
	switch p.text("SMTPAuthenticate") {
	case "1":
		e.login(p.text("Username"), host)
		e.withoutTLS()
	case "2":
		e.lacks("authentication as the BizTalk host's Windows account has no equivalent; set user and password if the server requires a login")
	}
	if from := p.text("From"); from != "" {
		e.settings.add("from", e.template(from), "")
	} else {
		e.secret("from", "smtp-from", "sender address from the BizTalk send handler (or write it directly in this file)")
	}
	to := p.text("To")
	if to == "" {
		to = strings.TrimPrefix(strings.TrimPrefix(e.address, "mailto:"), "MAILTO:")
		if plain, err := url.PathUnescape(to); err == nil {
			to = plain
		}
	}
	list := func(text string) string { return strings.Join(strings.FieldsFunc(text, isSeparator), ", ") }
	e.settings.add("to", e.template(list(to)), "")
	if cc := p.text("CC"); cc != "" {
		e.settings.add("cc", e.template(list(cc)), "")
	}
	if subject := p.text("Subject"); subject != "" {
		e.settings.add("subject", e.template(subject), "")
	}
	e.mailBody()
	p.ignore("Username", "Password", "uri")
	return "smtp"
}

// withoutTLS keeps an unencrypted login, because the server may support no other.
func (e *entry) withoutTLS() {
	e.settings.add("tls", "none", "as in BizTalk; remove this line to encrypt the login")
}

func (e *entry) mailBody() {
	p := e.props
	text, parts := p.text("EmailBodyText"), p.number("MessagePartsAttachments")
	switch file := p.text("EmailBodyFile"); {
	case file != "":
		e.lacks("the mail's text came from file %s; copy its content to text", shortened(file))
	case text != "":
		e.settings.add("text", e.template(text), "")
		if parts == 0 {
			e.lacks("BizTalk sent only the fixed text, but Fairlead also attaches the message; check that the recipients may see it")
		}
	case parts < 2:
		e.set("send_as", "text")
	}
	if charset := p.text("EmailBodyTextCharset"); text != "" && charset != "" && !strings.EqualFold(charset, "utf-8") {
		e.note("the mail's text is sent as UTF-8 instead of %s", shortened(charset))
	}
	p.ignore("EmailBodyFileCharset")
}

func isSeparator(r rune) bool { return r == ';' || r == ',' || r == ' ' }
