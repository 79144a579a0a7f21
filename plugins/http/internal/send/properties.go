package send

import (
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/invopop/jsonschema"
	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Values of the auth property.
const (
	authNone   = "none"
	authBasic  = "basic"
	authBearer = "bearer"
	authOAuth2 = "oauth2"
	authNTLM   = "ntlm"
)

// noKeyHeader is the value of idempotency_header that omits the header.
const noKeyHeader = "none"

// properties are the endpoint properties of a send port.
type properties struct {
	URL     string                    `json:"url" reach:"443" jsonschema:"required,minLength=1,example=https://api.example.com/orders/{{fairlead.id}}" jsonschema_description:"URL to send to. The path and the query may contain placeholders, whose values are percent-encoded."`
	Method  string                    `json:"method" destination:"true" jsonschema:"enum=POST,enum=PUT,enum=PATCH,enum=DELETE,enum=GET,default=POST" jsonschema_description:"Request method. GET and DELETE send the message's content only with body: always."`
	Headers map[string]headerTemplate `json:"headers,omitempty" jsonschema_description:"Additional request headers. Values may contain placeholders. Content-Type defaults to the message's content type."`
	Timeout sdk.Duration              `json:"timeout" jsonschema:"default=1m" jsonschema_description:"How long a connection attempt or an upload may go without progress, and how long the server may take to respond. A message without a response is in doubt."`

	RawPlaceholders []string        `json:"raw_placeholders,omitempty" jsonschema_description:"Properties, such as http.path and http.query, that url takes as a whole path or query: slashes in the path and separators in the query are not encoded."`
	Body            string          `json:"body" jsonschema:"enum=auto,enum=always,enum=never,default=auto" jsonschema_description:"Whether the request has the message's content. auto omits it for GET and DELETE."`
	Form            *formProperties `json:"form,omitempty" jsonschema_description:"Upload the message as a file in a multipart/form-data request."`
	Compress        string          `json:"compress" jsonschema:"enum=none,enum=gzip,default=none" jsonschema_description:"gzip compresses the request body and asks for a compressed response. The server must support it."`
	Expect          expectation     `json:"expect,omitzero" jsonschema_description:"Rules that a 2xx response must meet to confirm the delivery."`
	HealthPath      string          `json:"health_path,omitempty" jsonschema:"example=/health" jsonschema_description:"Path on the same server that answers a GET with 2xx only while the service works. It is requested after a failure, to tell a bad message from an outage."`

	IdempotencyHeader string      `json:"idempotency_header" jsonschema:"default=Idempotency-Key" jsonschema_description:"Header that carries the delivery ID, or none to omit it."`
	Idempotent        bool        `json:"idempotent" jsonschema:"default=false" jsonschema_description:"Declares that repeating a request has no further effect, for example because the server honors the idempotency key. A message in doubt is then sent again."`
	OnStatus          statusRules `json:"on_status,omitzero" jsonschema_description:"Status codes whose default meaning does not fit this server."`

	Signature *signatureProperties `json:"signature,omitempty" jsonschema_description:"Sign each request as a webhook."`

	SOAP        soapVersion `json:"soap,omitempty" jsonschema_description:"SOAP version, 1.1 or 1.2. The message must be a complete envelope. Sets the SOAP headers and recognizes faults."`
	SOAPAction  string      `json:"soap_action,omitempty" jsonschema:"example=urn:acme:orders/{{custom.operation}}" jsonschema_description:"SOAP action, without quotes. May contain placeholders. Default: the action of the request that the message came from, if any."`
	RetryFaults bool        `json:"retry_faults" jsonschema:"default=false" jsonschema_description:"With soap: retry a Server or Receiver fault that has a detail, instead of treating it as a refusal. Set it if the service reports temporary errors in this way."`

	Connection

	// bodyHasCredential is set for a client whose caller supplies the body.
	bodyHasCredential bool
}

// Connection holds the authentication and connection properties of send ports and polling locations.
type Connection struct {
	Auth     string     `json:"auth" jsonschema:"enum=none,enum=basic,enum=bearer,enum=oauth2,enum=ntlm,default=none" jsonschema_description:"Authentication: none, basic or ntlm (with user and password), bearer (with token, token_file or token_command), or oauth2 (client credentials, with token_url)."`
	User     string     `json:"user,omitempty" jsonschema_description:"User name for basic or ntlm. For ntlm, use DOMAIN\\user or user@domain."`
	Password sdk.Secret `json:"password,omitempty" jsonschema_description:"Password for user."`
	Token    sdk.Secret `json:"token,omitempty" jsonschema_description:"Fixed token for auth: bearer."`
	netconf.Tokens
	// ClientAuth overrides the field of Tokens, to have another default.
	ClientAuth string `json:"client_auth" jsonschema:"enum=basic,enum=body,default=basic" jsonschema_description:"How client_id and client_secret are sent to token_url: basic (in the Authorization header) or body (as form fields)."`

	TLS string `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, a password or token may be sent to an http:// URL on another machine. An https:// URL always uses TLS. Default: auto."`
	netconf.Client
}

var _ sdk.Properties = properties{}

// headerTemplate is a header value with placeholders. The value may be an API key, so it is parsed
// later, by sdk.ParseSecretTemplate.
type headerTemplate string

// JSONSchema describes the value as a template.
func (headerTemplate) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Type: "string", Examples: []any{"{{filename}}"}}
}

// Validate returns the errors that the schema cannot express.
func (p properties) Validate() error {
	b, err := newBuilder(p)
	errs := slices.Concat([]error{err, p.cleartextProblem(b.target)}, p.authProblems(), p.tlsProblems(), p.OnStatus.problems(), p.Client.Problems())
	errs = slices.Concat(errs, p.bodyProblems(), p.expectProblems(), p.healthProblems())
	if p.Timeout <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	if !httpguts.ValidHeaderFieldName(p.IdempotencyHeader) || reservedHeader(p.IdempotencyHeader) {
		errs = append(errs, sdk.PropertyErrorf("idempotency_header", "%q cannot carry the message ID; use a name such as Idempotency-Key, or none", p.IdempotencyHeader))
	}
	if p.SOAP == "" && p.SOAPAction != "" {
		errs = append(errs, sdk.PropertyErrorf("soap_action", "has no effect without soap; set soap to 1.1 or 1.2"))
	}
	if p.SOAP != "" && p.Method != "POST" {
		errs = append(errs, sdk.PropertyErrorf("method", "must be POST with soap"))
	}
	return errors.Join(errs...)
}

func (p properties) tlsProblems() []error {
	if strings.HasPrefix(strings.ToLower(p.URL), "http://") && p.TokenURL == "" && len(p.TLSProperties()) > 0 {
		return []error{sdk.PropertyErrorf("url", "starts with http://, so the TLS properties have no effect; use https:// or remove them")}
	}
	return nil
}

func (p properties) authProblems() []error {
	errs := p.Tokens.Problems()
	for _, s := range []struct {
		name     string
		set      bool
		with     []string
		required bool
	}{
		{"user", p.User != "", []string{authBasic, authNTLM}, true},
		{"password", p.Password != "", []string{authBasic, authNTLM}, p.Auth == authNTLM}, // some APIs take a key as the user name
		{"token", p.Token != "", []string{authBearer}, !p.UsesToken()},
		{"token_file", p.TokenFile != "", []string{authBearer}, false},
		{"token_command", len(p.TokenCommand) > 0, []string{authBearer}, false},
		{"token_url", p.TokenURL != "", []string{authOAuth2}, true},
	} {
		switch applies := slices.Contains(s.with, p.Auth); {
		case s.set && !applies:
			errs = append(errs, sdk.PropertyErrorf(s.name, "has no effect with auth: %s; set auth to %s", p.Auth, strings.Join(s.with, " or ")))
		case !s.set && applies && s.required:
			errs = append(errs, sdk.PropertyErrorf(s.name, "is required with auth: %s", p.Auth))
		}
	}
	if p.Token != "" && p.UsesToken() {
		errs = append(errs, sdk.PropertyErrorf("token", "cannot be combined with token_file, token_command or token_url; remove one of them"))
	}
	if p.Auth == authBasic && strings.Contains(p.User, ":") {
		errs = append(errs, sdk.PropertyErrorf("user", "contains a colon, which basic authentication does not allow"))
	}
	for _, s := range [][2]string{{"user", p.User}, {"password", p.Password.Reveal()}, {"token", p.Token.Reveal()}} {
		if strings.ContainsFunc(s[1], unicode.IsControl) {
			errs = append(errs, sdk.PropertyErrorf(s[0], "contains a control character; if it comes from a file, check for a trailing newline"))
		}
	}
	return errs
}
