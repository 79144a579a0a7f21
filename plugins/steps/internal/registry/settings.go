package registry

import (
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"strconv"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Actions.
const (
	decode = "decode"
	encode = "encode"
)

// formatRecords is the queue adapter's format for Kafka records in bulk.
const formatRecords = "records"

type settings struct {
	Action string `json:"action" jsonschema:"required,enum=decode,enum=encode" jsonschema_description:"decode converts a record to JSON, with the schema whose ID is in its prefix. encode converts JSON to a record."`
	Format string `json:"format,omitempty" jsonschema:"enum=records" jsonschema_description:"With records, the message is a Kafka batch in that format, and the step converts each line. Default: the message is one record."`
	URL    string `json:"url,omitempty" reach:"80" jsonschema:"example=https://schemas.example" jsonschema_description:"Base URL of a registry with Confluent's API. Required, unless schemas is set."`

	Subject     string  `json:"subject,omitempty" jsonschema:"example=orders-value" jsonschema_description:"For encode: the subject of the value's schema. Required, unless only the key is encoded."`
	Version     version `json:"version,omitempty" jsonschema_description:"For encode: the version of subject, as a number or latest. Required with url. latest is looked up again every minute."`
	Message     string  `json:"message,omitempty" jsonschema:"example=shop.Order" jsonschema_description:"For encode with Protobuf: the full name of the value's message type."`
	Key         bool    `json:"key,omitempty" jsonschema_description:"For decode: also decode the record's key, into the property registry.key. With format: records, it goes into each line's decoded_key."`
	KeySubject  string  `json:"key_subject,omitempty" jsonschema:"example=orders-key" jsonschema_description:"For encode: the subject of the key's schema. Default: the key is not changed."`
	KeyVersion  version `json:"key_version,omitempty" jsonschema_description:"Like version, for key_subject."`
	KeyMessage  string  `json:"key_message,omitempty" jsonschema_description:"Like message, for key_subject."`
	KeyProperty string  `json:"key_property,omitempty" jsonschema:"example=custom.customer" jsonschema_description:"With key_subject: the property that holds the key. Default: registry.key."`

	Schemas     []schemaFile `json:"schemas,omitempty" jsonschema_description:"Schema files to use instead of a registry. Cannot be combined with url."`
	TestSchemas []schemaFile `json:"test_schemas,omitempty" jsonschema_description:"Like schemas, but only for fairlead test, which then ignores url and needs no network or secrets."`

	connection
}

// connection holds the settings that apply only with url.
type connection struct {
	User     string     `json:"user,omitempty" jsonschema_description:"User name or API key for basic authentication."`
	Password sdk.Secret `json:"password,omitempty" jsonschema_description:"Password or API secret for user."`
	TLS      string     `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, a password or token may be sent to an http:// URL on another machine. An https:// URL always uses TLS. Default: auto."`
	netconf.Client
	netconf.Tokens
}

// version is a positive number or latest.
type version string

const latest version = "latest"

// UnmarshalJSON implements json.Unmarshaler.
func (v *version) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, (*string)(v)) != nil {
		*v = version(data)
	}
	return nil
}

// JSONSchema allows both forms.
func (version) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{OneOf: []*jsonschema.Schema{{Type: "integer"}, {Type: "string"}}, Examples: []any{3, latest}}
}

// target names the schema with which values or keys are encoded.
type target struct {
	// prefix starts the names of its settings.
	prefix           string
	subject, message string
	version          version
}

func (s settings) valueTarget() target { return target{"", s.Subject, s.Message, s.Version} }
func (s settings) keyTarget() target   { return target{"key_", s.KeySubject, s.KeyMessage, s.KeyVersion} }

// targets returns those that have a subject.
func (s settings) targets() (all []target) {
	for _, t := range []target{s.valueTarget(), s.keyTarget()} {
		if t.subject != "" {
			all = append(all, t)
		}
	}
	return all
}

func (s settings) Validate() error {
	return errors.Join(append(s.connectionProblems(), s.actionProblem(), s.targetProblem(s.valueTarget()), s.targetProblem(s.keyTarget()))...)
}

func (s settings) actionProblem() error {
	switch {
	case s.Action != decode && s.Action != encode:
		return sdk.PropertyErrorf("action", "must be decode or encode")
	case s.Action == decode && len(s.targets()) > 0:
		return sdk.PropertyErrorf("action", "decode takes each record's schema from its prefix; remove subject and key_subject")
	case s.Action == encode && len(s.targets()) == 0:
		return sdk.PropertyErrorf("subject", "is required for encode; it is usually the topic's name followed by -value")
	case s.Action == encode && s.Key:
		return sdk.PropertyErrorf("key", "applies only to decode; to encode the key, set key_subject")
	case s.KeyProperty != "" && s.KeySubject == "":
		return sdk.PropertyErrorf("key_property", "has no effect without key_subject")
	case s.KeyProperty != "" && s.Format == formatRecords:
		return sdk.PropertyErrorf("key_property", "has no effect with format: records, where each line has its own key")
	}
	return nil
}

func (s settings) targetProblem(t target) error {
	number, err := strconv.ParseInt(string(t.version), 10, 32)
	switch {
	case t.subject == "" && t.version != "":
		return sdk.PropertyErrorf(t.prefix+"version", "has no effect without %ssubject", t.prefix)
	case t.subject == "" && t.message != "":
		return sdk.PropertyErrorf(t.prefix+"message", "has no effect without %ssubject", t.prefix)
	case t.subject != "" && t.version == "" && s.URL != "" && s.Action == encode:
		return sdk.PropertyErrorf(t.prefix+"version", "is required with %ssubject; use a number, or latest to follow new versions", t.prefix)
	case t.version != "" && t.version != latest && (err != nil || number < 1):
		return sdk.PropertyErrorf(t.prefix+"version", "must be a number from 1, or latest")
	}
	return nil
}

func (s settings) connectionProblems() []error {
	switch {
	case s.URL == "" && len(s.Schemas) == 0:
		return []error{sdk.PropertyErrorf("url", "is required; to work without a registry, set schemas instead")}
	case s.URL != "" && len(s.Schemas) > 0:
		return []error{sdk.PropertyErrorf("schemas", "cannot be combined with url, because IDs differ between registries; for fairlead test, rename it to test_schemas")}
	case s.URL == "" && len(s.TestSchemas) > 0:
		return []error{sdk.PropertyErrorf("test_schemas", "has no effect without url; tests use schemas too")}
	case s.URL == "" && !reflect.ValueOf(s.connection).IsZero():
		return []error{sdk.PropertyErrorf("schemas", "needs no connection; remove the login, TLS and proxy settings")}
	case s.URL == "":
		return nil
	}
	errs := append(s.Client.Problems(), s.Tokens.Problems()...)
	errs = append(errs, s.urlProblem())
	if s.UsesToken() && (s.User != "" || s.Password != "") {
		errs = append(errs, sdk.PropertyErrorf("user", "cannot be combined with a token; remove one of them"))
	} else if s.User == "" && s.Password != "" {
		errs = append(errs, sdk.PropertyErrorf("user", "is required with password"))
	}
	if s.UsesToken() || s.Password != "" {
		errs = append(errs, s.CleartextProblem("url", s.URL, s.TLS))
	}
	return errs
}

// urlProblem does not quote the URL, which may contain a password.
func (s settings) urlProblem() error {
	u, err := url.Parse(s.URL)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		return sdk.PropertyErrorf("url", "must be one http:// or https:// URL, such as https://schemas.example")
	case u.User != nil:
		return sdk.PropertyErrorf("url", "cannot contain a login; use user and password")
	case u.RawQuery != "" || u.Fragment != "":
		return sdk.PropertyErrorf("url", "cannot have a query or a fragment")
	case u.Scheme == "http" && len(s.TLSProperties()) > 0 && s.TokenURL == "":
		return sdk.PropertyErrorf("url", "must start with https:// for %s to take effect", s.TLSProperties()[0])
	}
	return nil
}
