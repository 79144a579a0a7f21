package main

import (
	"errors"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// POP3-specific values of the auth property.
const (
	authUser = "user"
	authAPOP = "apop"
)

// Values of the after_delivery property.
const (
	afterDelete = "delete"
	afterKeep   = "keep"
)

// ports are the default POP3 ports (RFC 1939, RFC 8314).
var ports = mail.Ports{Plain: "110", Implicit: "995"}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	mail.Server   `reach:"address:110,tls=implicit:995"`
	Auth          string `json:"auth" jsonschema:"enum=auto,enum=user,enum=plain,enum=login,enum=apop,enum=xoauth2,enum=oauthbearer,default=auto" jsonschema_description:"Authentication method: user (USER and PASS), plain or login (SASL), apop (sends a digest; the server must store the password in plain text), xoauth2, oauthbearer, or auto to choose from those that the server offers. xoauth2 and oauthbearer require an access token."`
	AfterDelivery string `json:"after_delivery" jsonschema:"enum=delete,enum=keep,default=delete" jsonschema_description:"What to do with an email after delivery: delete it, or keep it on the server. A kept email is recognized by its UIDL and is not delivered again."`
	KeepDays      int    `json:"keep_days" jsonschema:"minimum=0,default=0" jsonschema_description:"Delete delivered emails this many days after they arrived. 0 keeps them forever. Requires after_delivery: keep."`
	KeepLatest    int    `json:"keep_latest" jsonschema:"minimum=0,default=0" jsonschema_description:"Keep only this many of the newest emails, and delete older ones once they are delivered. 0 keeps all. Requires after_delivery: keep."`
	SessionLock   bool   `json:"session_lock" jsonschema:"default=false" jsonschema_description:"Set to true if several locations read this mailbox and the server allows only one session at a time. Each email is then deleted in the session that read it, so that only one location receives it."`
	Content       string `json:"content" several:"parts" several_refused_with:"body_index,body_type,text_charset" jsonschema:"enum=raw,enum=parts,enum=body,default=raw" jsonschema_description:"Form of the message: raw (the whole email, byte for byte), parts (its decoded MIME parts, body first) or body (only the body). An email that cannot be parsed is always delivered raw."`
	mail.PartOptions
}

// Reads declares that a location reads the whole mailbox of its account.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Lock: "session_lock=true", Competing: "session_lock=true",
		Keys:    []string{"split"},
		Problem: "reads the same mailbox as {{other}}, so emails may be delivered twice",
		Remedy:  "use a single location that lists all send ports in to, or set session_lock: true on both if the server allows only one session at a time",
	}
}

var _ sdk.Properties = receiveProperties{}

// Validate returns the errors that the schema cannot express.
func (p receiveProperties) Validate() error {
	errs := append(p.Server.Problems(), p.PartOptions.Problems(p.Content)...)
	errs = append(errs, p.AuthProblems(p.Auth, authUser, authAPOP)...)
	errs = append(errs,
		mail.OneOf("after_delivery", p.AfterDelivery, afterDelete, afterKeep),
	)
	if p.SessionLock && p.AfterDelivery == afterKeep {
		errs = append(errs, sdk.PropertyErrorf("session_lock", "has no effect with after_delivery: keep, because every location that reads the mailbox delivers the kept emails"))
	}
	if p.AfterDelivery != afterKeep && (p.KeepDays > 0 || p.KeepLatest > 0) {
		errs = append(errs, sdk.PropertyErrorf("keep_days", "keep_days and keep_latest have no effect without after_delivery: keep"))
	}
	return errors.Join(errs...)
}

// JSONSchemaExtend declares the default of max_in_flight.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{Messages: 128}.Declare(s)
}
