package send

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// request is an HTTP request that can be sent more than once.
type request struct {
	method string
	url    *url.URL
	header http.Header
	body   *payload // nil if there is none
	// limit is the number of bytes to read of the response's body.
	limit int64
	// spool, if not nil, takes a whole body that exceeds limit.
	spool func(io.Reader) (*sdk.SpooledBody, error)
	// checksBody and checksEnd mean that the port checks all, or the end, of a body that exceeds limit.
	checksBody, checksEnd bool
	// download, if not nil, gets the body of a response with the requested content.
	download io.Writer
	// secrets are the credentials in url and header.
	secrets []string
}

// open returns the request for one round trip, which closes its body.
func (r *request) open(ctx context.Context, authorization string) (*http.Request, error) {
	req := (&http.Request{Method: r.method, URL: r.url, Header: r.header.Clone()}).WithContext(ctx)
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	if r.body == nil || r.body.Size == 0 {
		return req, nil
	}
	body, err := r.body.Open()
	req.Body, req.ContentLength = &upload{ReadCloser: body}, r.body.Size
	return req, err
}

// upload counts the bytes that net/http has taken from a request's body.
type upload struct {
	io.ReadCloser
	taken atomic.Int64
}

// Read implements [io.Reader].
func (u *upload) Read(b []byte) (int, error) {
	n, err := u.ReadCloser.Read(b)
	u.taken.Add(int64(n))
	return n, err
}

// builder turns messages into requests.
type builder struct {
	target    target
	method    string
	headers   map[string]sdk.Template // by canonical name
	keyHeader string
	soap      soapVersion
	action    sdk.Template

	hasBody, compress bool
	form              *form   // nil for a plain body
	signer            *signer // nil for unsigned requests
}

func newBuilder(p properties) (*builder, error) {
	b := &builder{method: p.Method, headers: map[string]sdk.Template{}, soap: p.SOAP, hasBody: p.sendsBody(), compress: p.Compress == "gzip"}
	if p.IdempotencyHeader != noKeyHeader {
		b.keyHeader = http.CanonicalHeaderKey(p.IdempotencyHeader)
	}
	var errs []error
	var err error
	if b.target, err = parseTarget(p.URL); err != nil {
		errs = append(errs, sdk.PropertyErrorf("url", "%v", err))
	} else {
		errs = append(errs, b.target.setRaw(p.RawPlaceholders))
	}
	b.signer, err = newSigner(p)
	errs = append(errs, err)
	b.form, err = newForm(p.Form)
	errs = append(errs, err)
	if b.action, err = parseHeaderValue(p.SOAPAction); err != nil {
		errs = append(errs, sdk.PropertyErrorf("soap_action", "%v", err))
	} else if strings.ContainsAny(sampleOf(b.action), `"\`) {
		errs = append(errs, sdk.PropertyErrorf("soap_action", "contains a quote or a backslash; the adapter adds the quotes"))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
		if err := b.addHeader(p, http.CanonicalHeaderKey(name), string(p.Headers[name])); err != nil {
			errs = append(errs, sdk.PropertyErrorf("headers."+name, "%v", err))
		}
	}
	return b, errors.Join(errs...)
}

func (b *builder) addHeader(p properties, name, value string) (err error) {
	_, twice := b.headers[name]
	switch {
	case !httpguts.ValidHeaderFieldName(name):
		return errors.New("is not a valid header name")
	case twice:
		return errors.New("is set twice; header names are not case-sensitive")
	case reservedHeader(name):
		return errors.New("is set by the adapter; remove it")
	case name == b.keyHeader:
		return errors.New("carries the message ID; to use another value, set idempotency_header: none")
	case name == "Authorization" && p.Auth != authNone:
		return fmt.Errorf("conflicts with auth: %s; remove one of them", p.Auth)
	case p.Form != nil && name == "Content-Type":
		return errors.New("is set by form; to label the file, use form.content_type")
	case b.compress && name == "Content-Encoding":
		return errors.New("is set by compress; remove it")
	case p.SOAP != "" && (name == "Content-Type" || name == "Soapaction"):
		return errors.New("is set by soap and soap_action; remove it")
	}
	b.headers[name], err = parseHeaderValue(value)
	return err
}

// credentialsVary reports whether each message brings its own credentials.
func (b *builder) credentialsVary() bool {
	for _, name := range credential.LoginHeaders() {
		if t, ok := b.headers[name]; ok {
			return len(t.Properties()) > 0
		}
	}
	return false
}

// reservedHeader reports whether a header controls routing, framing or the connection.
func reservedHeader(name string) bool {
	return slices.Contains([]string{
		"Host", "Content-Length", "Transfer-Encoding", "Trailer", "Te", "Connection", "Upgrade", "Expect", "Proxy-Authorization",
	}, http.CanonicalHeaderKey(name))
}

func parseHeaderValue(text string) (sdk.Template, error) {
	if !httpguts.ValidHeaderFieldValue(text) {
		return sdk.Template{}, errors.New("contains a control character; if it comes from a file, check for a trailing newline")
	}
	return sdk.ParseSecretTemplate(text)
}

func checkHeaderValue(_, _, value string) (string, error) {
	if !httpguts.ValidHeaderFieldValue(value) {
		return "", errors.New("contains a line break or another control character")
	}
	return value, nil
}

// build returns the request for a message. Retrying can fix only its disconnected errors.
func (b *builder) build(m *sdk.Message, now time.Time) (*request, error) {
	looksUp := m.IsLookup() && b.method == http.MethodGet // the result gets the attachments
	if len(m.Parts) > 1 && !looksUp {
		return nil, fmt.Errorf("the message has %d parts, but a request has one body; receive the parts as separate messages", len(m.Parts))
	}
	u, err := b.target.expand(m, now)
	if err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	r := &request{method: b.method, url: u, header: http.Header{"User-Agent": {"Fairlead"}}, limit: inspectBytes}
	if m.WantsResponse() || b.soap != "" { // a fault can follow a long SOAP header
		r.limit, r.spool = sdk.MaxResponseBytes, m.SpoolResponse
	}
	if b.hasBody {
		if err := b.addBody(r, m, now); err != nil {
			return nil, err
		}
	}
	if b.keyHeader != "" {
		r.header.Set(b.keyHeader, m.DeliveryID())
	}
	if parent := safeValue(m.Context["trace.traceparent"]); parent != "" {
		r.header.Set("Traceparent", parent)
		if state := safeValue(m.Context["trace.tracestate"]); state != "" {
			r.header.Set("Tracestate", state)
		}
	}
	for name, t := range b.headers {
		value, err := t.ExpandFunc(m, now, checkHeaderValue)
		if err != nil {
			return nil, fmt.Errorf("header %s: %w", name, err)
		}
		r.header.Set(name, value)
	}
	if b.soap != "" {
		err = b.addSOAPHeaders(r.header, m, now)
	}
	if b.signer != nil && err == nil {
		err = b.signer.sign(r, m.DeliveryID(), now)
	}
	r.secrets = append(r.secrets, b.secretsIn(r, m)...)
	return r, err
}

// safeValue returns value if it can be sent in a header, and "" otherwise.
func safeValue(value string) string {
	if !httpguts.ValidHeaderFieldValue(value) {
		return ""
	}
	return value
}
