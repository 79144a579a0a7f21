package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the search property.
const (
	searchUnseen = "unseen"
	searchAll    = "all"
	searchAuto   = "auto"
)

// Values of the after_delivery property.
const (
	afterMark   = "mark"
	afterDelete = "delete"
	afterKeep   = "keep"
	afterMove   = "move"
)

// ports are the default IMAP ports (RFC 3501, RFC 8314).
var ports = mail.Ports{Plain: "143", Implicit: "993"}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	mail.Server `reach:"address:143,tls=implicit:993"`
	Mailbox     string   `json:"mailbox" jsonschema:"minLength=1,default=INBOX" jsonschema_description:"Full name of the mailbox to read, using the server's hierarchy separator."`
	Mailboxes   []string `json:"mailboxes,omitempty" jsonschema_description:"Additional mailboxes to read."`
	filter
	AfterDelivery string `json:"after_delivery" jsonschema:"enum=mark,enum=delete,enum=move,enum=keep,default=mark" jsonschema_description:"What to do with an email after delivery: mark (mark it as seen and remember its UID; not allowed with search: all), delete, move (to the mailbox move_to) or keep (leave it unchanged). A kept email is not delivered again as long as the search keeps returning it."`
	MoveTo        string `json:"move_to,omitempty" jsonschema_description:"Mailbox to which delivered emails are moved. It is created if missing. Required with after_delivery: move."`
	CopyTo        string `json:"copy_to,omitempty" jsonschema_description:"Mailbox to which each delivered email is copied before it is marked or deleted. It is created if missing. Requires after_delivery: mark or delete."`
	Auth          string `json:"auth" jsonschema:"enum=auto,enum=user,enum=plain,enum=login,enum=xoauth2,enum=oauthbearer,default=auto" jsonschema_description:"Authentication method: user (the LOGIN command), plain or login (SASL), xoauth2, oauthbearer, or auto to choose from those that the server offers. xoauth2 and oauthbearer require an access token."`
	Idle          bool   `json:"idle" jsonschema:"default=true" jsonschema_description:"Use IMAP IDLE, if the server supports it, to pick up new emails between polls. Only the mailbox named by the mailbox property is watched."`
	Content       string `json:"content" several:"parts" several_refused_with:"body_index,body_type,text_charset" jsonschema:"enum=raw,enum=parts,enum=body,default=raw" jsonschema_description:"Form of the message: raw (the whole email, byte for byte), parts (its decoded MIME parts, body first) or body (only the body). An email that cannot be parsed is always delivered raw."`
	mail.PartOptions
}

// filter holds the properties that select emails.
type filter struct {
	Search        string `json:"search" jsonschema:"enum=unseen,enum=all,enum=auto,default=auto" jsonschema_description:"Which emails to receive: unseen (not marked as seen by any client), all, or auto. auto is like all, except that after_delivery: mark skips the emails that were already seen at the first poll. Emails marked as deleted are always skipped."`
	SearchFrom    string `json:"search_from,omitempty" jsonschema_description:"Receive only emails whose sender name or address contains this text."`
	SearchSubject string `json:"search_subject,omitempty" jsonschema_description:"Receive only emails whose subject contains this text."`
	SearchFlag    string `json:"search_flag,omitempty" jsonschema:"example=\\Flagged" jsonschema_description:"Receive only emails that have this IMAP flag or keyword."`
	SearchDays    int    `json:"search_days" jsonschema:"minimum=0,default=0" jsonschema_description:"Receive only emails that arrived within this many days. 0 means no limit."`
}

// JSONSchemaExtend declares the default of max_in_flight, which limits how many emails are settled together.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	withoutCopies := map[string]any{"properties": map[string]any{"copy_to": false}}
	inflight.Rule{If: withoutCopies, Messages: 128}.Declare(s)
}

// Reads declares which emails a location reads.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Members: []string{"mailbox", "mailboxes"},
		Equal:   []string{"search_from", "search_subject", "search_flag", "search_days"},
		Keys:    []string{"split"},
		Problem: "reads the same mailbox as {{other}}, so emails may be delivered twice",
		Remedy:  "use a single location that lists all send ports in to",
	}
}

var _ sdk.Properties = receiveProperties{}

// Validate returns the errors that the schema cannot express.
func (p receiveProperties) Validate() error {
	errs := append(p.Server.Problems(), p.PartOptions.Problems(p.Content)...)
	errs = append(errs,
		mail.OneOf("search", p.Search, searchUnseen, searchAll, searchAuto),
		mail.OneOf("after_delivery", p.AfterDelivery, afterMark, afterDelete, afterMove, afterKeep),
	)
	if p.Mailbox == "" || strings.ContainsFunc(p.Mailbox, unicode.IsControl) {
		errs = append(errs, sdk.PropertyErrorf("mailbox", "is empty or contains a control character"))
	}
	for i, mailbox := range p.Mailboxes {
		if mailbox == "" || strings.ContainsFunc(mailbox, unicode.IsControl) || mailbox == p.Mailbox || slices.Contains(p.Mailboxes[:i], mailbox) {
			errs = append(errs, sdk.PropertyErrorf(fmt.Sprintf("mailboxes.%d", i), "is empty, contains a control character, or is listed twice"))
		}
	}
	if p.Auth != "" {
		errs = append(errs, p.AuthProblems(p.Auth, authUser)...)
	}
	errs = append(errs, p.targetProblems()...)
	if p.AfterDelivery == afterMark && p.Search == searchAll {
		errs = append(errs, sdk.PropertyErrorf("after_delivery", "mark cannot be used with search: all, because it skips the emails that were seen before the first poll; remove search, or set after_delivery: move, delete or keep"))
	}
	return errors.Join(errs...)
}

// targetProblems validates move_to and copy_to.
func (p receiveProperties) targetProblems() []error {
	var errs []error
	switch moves := p.AfterDelivery == afterMove; {
	case moves && p.MoveTo == "":
		errs = append(errs, sdk.PropertyErrorf("move_to", "is required with after_delivery: move"))
	case !moves && p.MoveTo != "":
		errs = append(errs, sdk.PropertyErrorf("move_to", "has no effect without after_delivery: move"))
	}
	if p.CopyTo != "" && p.AfterDelivery != afterMark && p.AfterDelivery != afterDelete {
		errs = append(errs, sdk.PropertyErrorf("copy_to", "has no effect with after_delivery: %s", p.AfterDelivery))
	}
	for name, mailbox := range map[string]string{"move_to": p.MoveTo, "copy_to": p.CopyTo} {
		if mailbox != "" && containsMailbox(p.mailboxes(), mailbox) {
			errs = append(errs, sdk.PropertyErrorf(name, "is a mailbox that this location reads, so its emails would be received again"))
		}
	}
	return errs
}

// mailboxes returns the mailboxes to read, without duplicates.
func (p receiveProperties) mailboxes() []string {
	all := []string{p.Mailbox}
	for _, mailbox := range p.Mailboxes {
		if !containsMailbox(all, mailbox) {
			all = append(all, mailbox)
		}
	}
	return all
}

// containsMailbox reports whether name is in mailboxes. INBOX is case-insensitive (RFC 3501, 5.1).
func containsMailbox(mailboxes []string, name string) bool {
	return slices.ContainsFunc(mailboxes, func(other string) bool {
		return other == name || strings.EqualFold(name, "INBOX") && strings.EqualFold(other, "INBOX")
	})
}
