package main

import (
	"errors"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// How a message becomes a mail: the values of the property send_as.
const (
	asAttachment = "attachment"
	asText       = "text"
	asMail       = "mail"
)

// ports of SMTP (RFC 5321, RFC 8314).
var ports = mail.Ports{Plain: "25", Implicit: "465"}

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	mail.Connection `reach:"address:25,tls=implicit:465"`
	User            string     `json:"user,omitempty" jsonschema_description:"Name to log in with. Without one nobody logs in."`
	Password        sdk.Secret `json:"password,omitempty" jsonschema_description:"Password to log in with."`
	mail.Tokens
	Auth      string `json:"auth" jsonschema:"enum=auto,enum=plain,enum=login,enum=xoauth2,enum=oauthbearer,default=auto" jsonschema_description:"How to log in: plain, login, xoauth2 or oauthbearer (both with an access token), or auto: what the server offers."`
	HelloName string `json:"hello_name,omitempty" jsonschema_description:"Name by which this client introduces itself. Default: the machine's host name."`

	From           sdk.Template `json:"from" jsonschema:"required,example=orders@example.com" jsonschema_description:"Sender's address, such as orders@example.com or Orders <orders@example.com>. Placeholders may be used here and below."`
	To             sdk.Template `json:"to" destination:"true" jsonschema:"required,example={{mail.header.Reply-To}}" jsonschema_description:"Recipients' addresses, separated by commas."`
	Cc             sdk.Template `json:"cc,omitzero" destination:"true" jsonschema_description:"Recipients of copies."`
	Bcc            sdk.Template `json:"bcc,omitzero" destination:"true" jsonschema_description:"Recipients of copies that the others are not told of."`
	Subject        sdk.Template `json:"subject" jsonschema:"default={{fairlead.id}}" jsonschema_description:"The mail's subject."`
	SendAs         string       `json:"send_as" jsonschema:"enum=attachment,enum=text,enum=mail,default=attachment" jsonschema_description:"attachment: every part of the message is an attachment. text: its body is the mail's text, and other parts are attachments. mail: the message is a mail already, as from a mailbox with content: raw, and is sent on as it is."`
	Text           sdk.Template `json:"text,omitzero" jsonschema_description:"With send_as: attachment, the mail's text."`
	AttachmentName sdk.Template `json:"attachment_name,omitzero" jsonschema:"example={{ftp.name}}" jsonschema_description:"Name of the body as an attachment. Default: the name that it came with, else the message's ID."`
	MaxSize        int64        `json:"max_size" jsonschema:"minimum=0,default=0" jsonschema_description:"Size in bytes of the largest mails that are sent, as they travel; a larger message is suspended. 0: as the server says."`
}

var _ sdk.Properties = sendProperties{}

// server is what the mail adapters have in common.
func (p sendProperties) server() mail.Server {
	return mail.Server{Connection: p.Connection, User: p.User, Password: p.Password, Tokens: p.Tokens}
}

// Validate finds what the schema cannot say.
func (p sendProperties) Validate() error {
	errs := append(p.Connection.Problems(), mail.OneOf("send_as", p.SendAs, asAttachment, asText, asMail))
	switch {
	case p.User != "":
		errs = append(errs, p.server().LoginProblems()...)
		errs = append(errs, p.server().AuthProblems(p.Auth)...)
	case p.Password != "" || p.UsesToken() || p.Auth != mail.AuthAuto:
		errs = append(errs, mail.Problem("user", "is missing: there is something to log in with, and nobody to log in"))
	}
	if strings.ContainsFunc(p.HelloName, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) {
		errs = append(errs, mail.Problem("hello_name", "contains a blank"))
	}
	for _, a := range []struct {
		name string
		text sdk.Template
	}{{"from", p.From}, {"to", p.To}, {"cc", p.Cc}, {"bcc", p.Bcc}} {
		if a.text.String() == "" || a.text.Varies() {
			continue
		}
		if list, err := parseAddresses(a.text.String()); err != nil {
			errs = append(errs, mail.Problem(a.name, "%v", err))
		} else if a.name == "from" && len(list) > 1 {
			errs = append(errs, mail.Problem(a.name, "has %d addresses, and a mail has one sender", len(list)))
		}
	}
	if p.SendAs != asAttachment && p.Text.String() != "" {
		errs = append(errs, mail.Problem("text", "has no effect with send_as: %s", p.SendAs))
	}
	if p.SendAs != asAttachment && p.AttachmentName.String() != "" {
		errs = append(errs, mail.Problem("attachment_name", "has no effect with send_as: %s", p.SendAs))
	}
	return errors.Join(errs...)
}
