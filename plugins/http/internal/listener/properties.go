package listener

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	sensitive "github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/plugins/http/internal/webhook"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Properties are the settings of a receive location.
type Properties struct {
	Listen  string   `json:"listen" in_flight:"64" jsonschema:"required,minLength=2" jsonschema_extras:"x-fairlead-listener=address" jsonschema_description:"Address to listen on, as HOST:PORT, or :PORT for all addresses. Locations of one host can share it. On Linux it may be a floating address that is not on the node yet."`
	Path    string   `json:"path" source:"true" jsonschema:"default=/" jsonschema_extras:"x-fairlead-listener=path" jsonschema_description:"URL path, such as /orders. With /* at the end, it also matches every path below. The longest match wins."`
	Methods []string `json:"methods" jsonschema:"minItems=1,enum=POST,enum=PUT,enum=PATCH,enum=DELETE,enum=GET,default=POST" jsonschema_description:"Request methods to accept."`

	netconf.ServerTLS

	Auth      string     `json:"auth" jsonschema:"required,enum=none,enum=basic,enum=bearer,enum=api_key,enum=certificate,enum=standard_webhooks,enum=svix,enum=stripe,enum=slack,enum=hmac" jsonschema_description:"How callers authenticate: basic, bearer, api_key, certificate (needs client_ca), the signatures of standard_webhooks, svix, stripe or slack, or hmac (a signature of the body in a header). With none, anyone who can reach the port can submit messages."`
	Callers   []Caller   `json:"callers,omitempty" jsonschema_description:"Accepted credentials. To rotate one, list the old and the new under the same name."`
	Signature *Signature `json:"signature,omitempty" jsonschema_description:"Details of webhook signatures. The defaults for hmac suit GitHub."`
	TokenIn   TokenIn    `json:"token_in,omitzero" jsonschema_description:"For api_key: where callers send their token."`

	Challenge   string     `json:"challenge,omitempty" jsonschema:"enum=meta,enum=microsoft_graph" jsonschema_description:"Provider whose URL verification to answer. With auth: slack, Slack's is always answered."`
	VerifyToken sdk.Secret `json:"verify_token,omitempty" jsonschema_description:"For challenge: meta: the verify token that you entered at Meta."`
	Replies     []Reply    `json:"replies,omitempty" jsonschema_description:"Fixed replies, such as a WSDL. Their requests do not become messages."`
	CORS        CORS       `json:"cors,omitzero" jsonschema_description:"Allow calls from web pages on other origins."`

	Multipart       string `json:"multipart" jsonschema:"enum=raw,enum=files,default=raw" jsonschema_description:"Handling of multipart/form-data. raw keeps the whole form as one message. files turns each file into a message, with the other fields as properties."`
	Decompress      bool   `json:"decompress" jsonschema:"default=true" jsonschema_description:"Decode requests whose Content-Encoding is gzip, deflate or zstd, and refuse other encodings. With false, the message stays compressed."`
	CompressReplies bool   `json:"compress_replies" jsonschema:"default=false" jsonschema_description:"Compress text, JSON and XML replies of 1 KiB or more for callers that accept gzip."`

	Idempotency Idempotency `json:"idempotency,omitzero" jsonschema_description:"Detection of repeated requests."`
	CallerOrder bool        `json:"caller_order" jsonschema:"default=true" jsonschema_description:"With keep: cluster: deliver each caller's requests one at a time, in the order in which they were accepted. Unnamed callers count as one. For the files of multipart: files, see upload_order."`
	UploadOrder bool        `json:"upload_order" jsonschema:"default=true" jsonschema_description:"With keep: cluster and multipart: files: deliver each caller's files one at a time, in the order in which they were accepted. Otherwise only files with the same name keep their order."`

	MaxBodySize    int64        `json:"max_body_size" jsonschema:"minimum=0,default=33554432" jsonschema_description:"Maximum size of a request body in bytes, both before and after decompression."`
	MaxBuffered    int64        `json:"max_buffered" jsonschema:"minimum=0,default=1073741824" jsonschema_description:"Maximum total size in bytes of the temporary files for this location's request bodies above 64 KiB."`
	MaxConnections int          `json:"max_connections" jsonschema:"minimum=1,maximum=65536,default=1024" jsonschema_description:"Maximum number of connections to the address. The highest value of the locations that share it applies."`
	ReadTimeout    sdk.Duration `json:"read_timeout" jsonschema:"default=1m" jsonschema_description:"Maximum time to receive a request body."`
	Timeout        sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Maximum time to wait for the delivery, after the body has arrived. Keep it below the timeouts of callers and load balancers."`

	AcceptedStatus int      `json:"accepted_status" jsonschema:"minimum=200,maximum=204,default=202" jsonschema_description:"Status for an accepted request that has no reply."`
	ReplyHeaders   []string `json:"reply_headers,omitempty" jsonschema_description:"With reply_from: response headers to pass to the caller, in addition to Content-Type and Content-Encoding."`
	ErrorDetails   bool     `json:"error_details" jsonschema:"default=false" jsonschema_description:"Tell callers why a delivery failed. The reason can name internal systems."`
}

// Caller is one credential, and the name of the caller that presents it.
type Caller struct {
	Name     string     `json:"name" jsonschema:"required,minLength=1,maxLength=100" jsonschema_description:"Name of the caller, for the property http.caller. Each name has its own idempotency keys."`
	User     string     `json:"user,omitempty" jsonschema_description:"For basic: user name. Default: name."`
	Password sdk.Secret `json:"password,omitempty" jsonschema_description:"For basic: password."`
	Token    sdk.Secret `json:"token,omitempty" jsonschema_description:"For bearer and api_key: token."`
	Subject  string     `json:"subject,omitempty" jsonschema_description:"For certificate: the common name, or a DNS, URI or email name, of the client certificate."`
	Secret   sdk.Secret `json:"secret,omitempty" jsonschema_description:"For webhook signatures: signing secret."`
}

// Signature describes webhook signatures.
type Signature struct {
	Header    string       `json:"header,omitempty" jsonschema_description:"For hmac: header with the signature. A prefix that names the algorithm, such as sha256=, is optional. The default is X-Hub-Signature-256."`
	Algorithm string       `json:"algorithm,omitempty" jsonschema:"enum=sha1,enum=sha256,enum=sha512" jsonschema_description:"For hmac: hash function. The default is sha256."`
	Encoding  string       `json:"encoding,omitempty" jsonschema:"enum=hex,enum=base64" jsonschema_description:"For hmac: encoding of the signature. The default is hex."`
	Tolerance sdk.Duration `json:"tolerance,omitempty" jsonschema_description:"For all but hmac: maximum difference between the signed timestamp and the node's clock. The default is 5m."`
}

// TokenIn names the place of an API key.
type TokenIn struct {
	Header string `json:"header,omitempty" jsonschema_description:"Name of the header. Default: X-Api-Key."`
	Query  string `json:"query,omitempty" jsonschema_description:"Name of a query parameter, for callers that cannot send a header. Proxies may log it."`
}

// Idempotency describes request keys.
type Idempotency struct {
	Header   string        `json:"header,omitempty" jsonschema_description:"Header with the request's key. Default: Idempotency-Key, or the signed ID with auth: standard_webhooks or svix."`
	Field    string        `json:"field,omitempty" jsonschema_description:"Field of the body with the key, instead of a header: a JSON or XML path such as order/id, or the name of a form field. Default: id with auth: stripe, and event_id with auth: slack."`
	Remember *sdk.Duration `json:"remember,omitempty" jsonschema:"default=24h" jsonschema_description:"A repeated key gets the first answer, instead of being delivered again, for at least this long. A value below 1m normally lasts about a minute."`
	Required bool          `json:"required,omitempty" jsonschema:"default=false" jsonschema_description:"Refuse requests without a key."`
}

// Values of the property auth.
const (
	authNone        = "none"
	authBasic       = "basic"
	authBearer      = "bearer"
	authCertificate = "certificate"
	authAPIKey      = "api_key"
)

// findings collects the errors of Validate.
type findings []error

func (f *findings) addIf(wrong bool, property, format string, args ...any) {
	if wrong {
		*f = append(*f, sdk.PropertyErrorf(property, format, args...))
	}
}

// Validate implements [sdk.Properties].
func (p Properties) Validate() error {
	f := findings(httpserver.Problems(p.Listen, p.Path))
	f.addIf(p.MaxBodySize > max(p.MaxBuffered, maxInMemory), "max_buffered", "is less than max_body_size, so the largest bodies would never be accepted; raise it")
	f.addIf(p.Timeout <= 0, "timeout", "must be greater than 0")
	f.addIf(p.ReadTimeout <= 0, "read_timeout", "must be greater than 0")
	f.addIf(p.Idempotency.Remember != nil && *p.Idempotency.Remember <= 0, "idempotency.remember", "must be greater than 0")
	if field := p.Idempotency.Field; field != "" {
		f.addIf(p.Idempotency.Header != "", "idempotency", "has both header and field; remove one")
		f.addIf(strings.HasPrefix(field, "$.") || strings.Contains(field+"/", "//"), "idempotency.field", "%q is not a path; separate names with one slash, as in order/id", field)
	}
	if h := p.Idempotency.Header; h != "" {
		f.addIf(strings.EqualFold(h, p.TokenIn.Header), "token_in.header", "is also the idempotency header, whose values are shown to operators; use another header")
		f.addIf(!httpguts.ValidHeaderFieldName(h), "idempotency.header", "%q is not a header name", h)
		f.addIf(sensitive.IsWithheldHeader(h), "idempotency.header", "%s holds a credential, and keys are shown to operators; use another header", h)
	}
	for _, h := range p.ReplyHeaders {
		f.addIf(!httpguts.ValidHeaderFieldName(h), "reply_headers", "%q is not a header name", h)
		f.addIf(slices.Contains(connectionHeaders, strings.ToLower(h)), "reply_headers", "%s describes one connection and cannot be passed on; remove it", h)
	}
	p.validateTLS(&f)
	p.validateAuth(&f)
	p.validateReplies(&f)
	p.CORS.validate(&f)
	f.addIf(p.Multipart == multipartFiles && !p.Decompress, "decompress", "must be true with multipart: files, because a compressed form cannot be unpacked")
	return errors.Join(f...)
}

func (p Properties) validateTLS(f *findings) {
	f.addIf(p.Auth == authCertificate && !p.VerifiesClients(), "client_ca", "is required with auth: certificate, unless client_ca_file is set")
	*f = slices.Concat(*f, p.ServerTLS.Problems(), p.ServerTLS.CertificateProblems())
	if p.Auth == authBasic || p.Auth == authBearer || p.Auth == authAPIKey {
		*f = append(*f, p.CleartextProblem(p.Listen))
	}
}

func (p Properties) validateAuth(f *findings) {
	if s := p.Signature; s != nil {
		f.addIf(p.Auth != webhook.HMAC && s.Header+s.Algorithm+s.Encoding != "", "signature", "header, algorithm and encoding apply only to auth: hmac; remove them")
		f.addIf(!webhook.SignsTime(p.Auth) && s.Tolerance != 0, "signature.tolerance", "applies only to auth: standard_webhooks, svix, stripe and slack, which sign a timestamp; remove it")
		f.addIf(s.Header != "" && !httpguts.ValidHeaderFieldName(s.Header), "signature.header", "%q is not a header name", s.Header)
	}
	if in := p.TokenIn; in != (TokenIn{}) {
		f.addIf(p.Auth != authAPIKey, "token_in", "applies only to auth: api_key; remove it")
		f.addIf(in.Header != "" && in.Query != "", "token_in", "has both header and query; remove one")
		f.addIf(in.Header != "" && !httpguts.ValidHeaderFieldName(in.Header), "token_in.header", "%q is not a header name", in.Header)
	}
	needed, known := credentialProperty[p.Auth]
	switch {
	case p.Auth == authNone:
		f.addIf(len(p.Callers) > 0, "auth", "is none, so callers has no effect; remove callers, or set auth to the method that they use")
	case !known:
		f.addIf(true, "auth", "%q is not an authentication method", p.Auth)
	case len(p.Callers) == 0:
		f.addIf(true, "callers", "is required with auth: %s; list at least one caller with a name and a %s", p.Auth, needed)
	default:
		p.validateCallers(f, needed)
	}
}

// validateCallers reports what does not depend on secret values as a problem of auth. Deployment
// validation ignores the problems of a property that contains references, as callers usually does.
func (p Properties) validateCallers(f *findings, needed string) {
	owners := map[string]string{}
	for i, c := range p.Callers {
		at, given := fmt.Sprintf("callers.%d", i), c.credentials()
		f.addIf(given[needed] == "", "auth", "is %s, so caller %s needs a %s", p.Auth, c.Name, needed)
		for _, other := range []string{"password", "token", "subject", "secret"} {
			f.addIf(other != needed && given[other] != "", "auth", "is %s, so the %s of caller %s has no effect; remove it", p.Auth, other, c.Name)
		}
		f.addIf(p.Auth != authBasic && c.User != "", "auth", "is %s, so the user of caller %s has no effect; remove it", p.Auth, c.Name)
		f.addIf(c.Name == "" || strings.Contains(c.Name, "/"), at+".name", "must not be empty or contain a slash")
		f.addIf(p.Auth == authBasic && strings.Contains(c.user(), ":"), at, "has a colon in its user name, which basic authentication cannot carry")
		credential, err := c.credential(p.Auth)
		f.addIf(err != nil, at+".secret", "%v", err)
		owner, taken := owners[string(credential)]
		f.addIf(taken && owner != c.Name && len(credential) > 0, at, "has the same %s as caller %s; give each caller its own", needed, owner)
		owners[string(credential)] = c.Name
	}
}

// credentialProperty maps each authentication method to the caller property that it needs.
var credentialProperty = map[string]string{
	authBasic: "password", authBearer: "token", authCertificate: "subject", authAPIKey: "token",
	webhook.Standard: "secret", webhook.Svix: "secret", webhook.Stripe: "secret", webhook.Slack: "secret", webhook.HMAC: "secret",
}

func (c Caller) credentials() map[string]string {
	return map[string]string{"password": c.Password.Reveal(), "token": c.Token.Reveal(), "subject": c.Subject, "secret": c.Secret.Reveal()}
}
