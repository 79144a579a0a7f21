package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// Which mails are taken: the values of the property search.
const (
	searchUnseen = "unseen"
	searchAll    = "all"
)

// What becomes of a mail after delivery: the values of after_delivery.
const (
	afterMark   = "mark"
	afterDelete = "delete"
	afterKeep   = "keep"
	afterMove   = "move"
)

// ports of IMAP (RFC 3501, RFC 8314).
var ports = mail.Ports{Plain: "143", Implicit: "993"}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	mail.Server   `reach:"address:143,tls=implicit:993"`
	Mailbox       string   `json:"mailbox" jsonschema:"minLength=1,default=INBOX" jsonschema_description:"Mailbox to read, by its full name with the server's own separator."`
	Mailboxes     []string `json:"mailboxes,omitempty" jsonschema_description:"Further mailboxes to read."`
	Search        string   `json:"search" jsonschema:"enum=unseen,enum=all,default=unseen" jsonschema_description:"Which mails to take: unseen (not marked as seen, by whomever) or all. Mails marked as deleted are never taken."`
	SearchFrom    string   `json:"search_from,omitempty" jsonschema_description:"Take only mails with this text in the sender's name or address."`
	SearchSubject string   `json:"search_subject,omitempty" jsonschema_description:"Take only mails with this text in the subject."`
	SearchFlag    string   `json:"search_flag,omitempty" jsonschema:"example=\\Flagged" jsonschema_description:"Take only mails that somebody has given this flag or keyword."`
	SearchDays    int      `json:"search_days" jsonschema:"minimum=0,default=0" jsonschema_description:"Take only mails that came in the last so many days. 0: of any age."`
	AfterDelivery string   `json:"after_delivery" jsonschema:"enum=mark,enum=delete,enum=move,enum=keep,default=mark" jsonschema_description:"What happens to a delivered mail: mark it as seen (only with search: unseen), delete it, move it to move_to, or keep it as it is. A kept mail is known for as long as it is listed."`
	MoveTo        string   `json:"move_to,omitempty" jsonschema_description:"With after_delivery: move, the mailbox that delivered mails go to. It is made if it is not there."`
	CopyTo        string   `json:"copy_to,omitempty" jsonschema_description:"With after_delivery: mark or delete, a mailbox that gets a copy first."`
	Auth          string   `json:"auth" jsonschema:"enum=auto,enum=plain,enum=login,enum=xoauth2,enum=oauthbearer,default=auto" jsonschema_description:"How to log in: plain, login, xoauth2 or oauthbearer (both with an access token), or auto: what the server offers."`
	Idle          bool     `json:"idle" jsonschema:"default=true" jsonschema_description:"Let the server tell of new mails in the first mailbox between two polls, if it can."`
	Content       string   `json:"content" several:"parts" several_refused_with:"body_index,body_type,text_charset" jsonschema:"enum=raw,enum=parts,enum=body,default=raw" jsonschema_description:"What a message consists of: raw (the mail as it is, header and all), parts (the decoded MIME parts, the body first) or body (the body alone). A mail that cannot be read travels raw in any case."`
	mail.Division
}

// Reads declares which mails a location reads.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Members: []string{"mailbox", "mailboxes"},
		Equal:   []string{"search_from", "search_subject", "search_flag", "search_days"},
		Problem: "reads the same mailbox as {{other}}: both may deliver each mail",
		Remedy:  "read it with one location that has all ports in to",
	}
}

var _ sdk.Properties = receiveProperties{}

// Validate finds what the schema cannot say.
func (p receiveProperties) Validate() error {
	errs := append(p.Server.Problems(), p.Division.Problems(p.Content)...)
	errs = append(errs,
		mail.OneOf("search", p.Search, searchUnseen, searchAll),
		mail.OneOf("after_delivery", p.AfterDelivery, afterMark, afterDelete, afterMove, afterKeep),
	)
	if p.Mailbox == "" || strings.ContainsFunc(p.Mailbox, unicode.IsControl) {
		errs = append(errs, mail.Problem("mailbox", "is empty or contains a control character"))
	}
	for i, mailbox := range p.Mailboxes {
		if mailbox == "" || strings.ContainsFunc(mailbox, unicode.IsControl) || mailbox == p.Mailbox || slices.Contains(p.Mailboxes[:i], mailbox) {
			errs = append(errs, mail.Problem(fmt.Sprintf("mailboxes.%d", i), "is empty, contains a control character, or is read already"))
		}
	}
	if p.Auth != "" {
		errs = append(errs, p.AuthProblems(p.Auth)...)
	}
	errs = append(errs, p.placeProblems()...)
	if p.AfterDelivery == afterMark && p.Search == searchAll {
		errs = append(errs, mail.Problem("after_delivery", "mark has no effect with search: all, which takes marked mails again; want search: unseen, or after_delivery: delete or keep"))
	}
	return errors.Join(errs...)
}

// placeProblems are those of where delivered mails go.
func (p receiveProperties) placeProblems() []error {
	var errs []error
	switch moves := p.AfterDelivery == afterMove; {
	case moves && p.MoveTo == "":
		errs = append(errs, mail.Problem("move_to", "is missing: after_delivery: move needs a mailbox to move to"))
	case !moves && p.MoveTo != "":
		errs = append(errs, mail.Problem("move_to", "has no effect without after_delivery: move"))
	}
	if p.CopyTo != "" && p.AfterDelivery != afterMark && p.AfterDelivery != afterDelete {
		errs = append(errs, mail.Problem("copy_to", "has no effect with after_delivery: %s", p.AfterDelivery))
	}
	for name, mailbox := range map[string]string{"move_to": p.MoveTo, "copy_to": p.CopyTo} {
		if mailbox != "" && isAmong(p.mailboxes(), mailbox) {
			errs = append(errs, mail.Problem(name, "is a mailbox that is read: its mails would be taken again"))
		}
	}
	return errs
}

// mailboxes are all that are read, each once.
func (p receiveProperties) mailboxes() []string {
	all := []string{p.Mailbox}
	for _, mailbox := range p.Mailboxes {
		if !isAmong(all, mailbox) {
			all = append(all, mailbox)
		}
	}
	return all
}

// isAmong compares names of mailboxes. INBOX is the same in capitals and small letters (RFC 3501, 5.1).
func isAmong(mailboxes []string, name string) bool {
	return slices.ContainsFunc(mailboxes, func(other string) bool {
		return other == name || strings.EqualFold(name, "INBOX") && strings.EqualFold(other, "INBOX")
	})
}
