package main

import (
	"errors"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// How to log in: the values of the property auth.
const (
	authUser = "user"
	authAPOP = "apop"
)

// What becomes of a mail after delivery: the values of after_delivery.
const (
	afterDelete = "delete"
	afterKeep   = "keep"
)

// ports of POP3 (RFC 1939, RFC 8314).
var ports = mail.Ports{Plain: "110", Implicit: "995"}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	mail.Server   `reach:"address:110,tls=implicit:995"`
	Auth          string `json:"auth" jsonschema:"enum=auto,enum=user,enum=plain,enum=login,enum=apop,enum=xoauth2,enum=oauthbearer,default=auto" jsonschema_description:"How to log in: user (USER and PASS), plain or login (SASL), apop (a digest instead of the password; the server has to know the password itself), xoauth2 or oauthbearer (both with an access token), or auto: what the server offers."`
	AfterDelivery string `json:"after_delivery" jsonschema:"enum=delete,enum=keep,default=delete" jsonschema_description:"What happens to a delivered mail: delete it, or keep it on the server. A kept mail is known by its UIDL for as long as it is there."`
	KeepDays      int    `json:"keep_days" jsonschema:"minimum=0,default=0" jsonschema_description:"With after_delivery: keep, how many days a mail stays after it came; then it is deleted, if it was delivered. 0: for ever."`
	KeepLatest    int    `json:"keep_latest" jsonschema:"minimum=0,default=0" jsonschema_description:"With after_delivery: keep, how many of the latest mails stay; older ones are deleted when they were delivered. 0: all."`
	SessionLock   bool   `json:"session_lock" jsonschema:"default=false" jsonschema_description:"The server lets one session at a time into the maildrop, and other locations read it, too. A mail is then deleted in the session that has read it."`
	Content       string `json:"content" several:"parts" several_refused_with:"body_index,body_type,text_charset" jsonschema:"enum=raw,enum=parts,enum=body,default=raw" jsonschema_description:"What a message consists of: raw (the mail as it is, header and all), parts (the decoded MIME parts, the body first) or body (the body alone). A mail that cannot be read travels raw in any case."`
	mail.Division
}

// Reads declares that a location reads the whole mailbox of its account.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Lock:    "session_lock=true",
		Problem: "reads the same mailbox as {{other}}: both may deliver each mail",
		Remedy:  "read it with one location that has all ports in to, or set session_lock: true at both if the server lets in one session at a time",
	}
}

var _ sdk.Properties = receiveProperties{}

// Validate finds what the schema cannot say.
func (p receiveProperties) Validate() error {
	errs := append(p.Server.Problems(), p.Division.Problems(p.Content)...)
	errs = append(errs, p.AuthProblems(p.Auth, authUser, authAPOP)...)
	errs = append(errs,
		mail.OneOf("after_delivery", p.AfterDelivery, afterDelete, afterKeep),
	)
	if p.SessionLock && p.AfterDelivery == afterKeep {
		errs = append(errs, mail.Problem("session_lock", "has no effect with after_delivery: keep: every location that reads the maildrop delivers what is kept"))
	}
	if p.AfterDelivery != afterKeep && (p.KeepDays > 0 || p.KeepLatest > 0) {
		errs = append(errs, mail.Problem("keep_days", "keep_days and keep_latest have no effect without after_delivery: keep"))
	}
	return errors.Join(errs...)
}
