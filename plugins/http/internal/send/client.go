package send

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// ClientConfig holds the properties that a polling location has in common with a send port.
type ClientConfig struct {
	URL     string
	Headers map[string]string
	Timeout sdk.Duration
	// RedirectHosts lists the other hosts that redirects may lead to.
	RedirectHosts []string
	// Secrets lists further values that errors must not show.
	Secrets []string
	// BodyHasCredential means that the caller sends a credential in its bodies.
	BodyHasCredential bool
	Connection
}

func (c ClientConfig) properties() properties {
	p := properties{URL: c.URL, Method: http.MethodGet, Headers: map[string]headerTemplate{}, Timeout: c.Timeout, IdempotencyHeader: noKeyHeader, Connection: c.Connection}
	p.bodyHasCredential = c.BodyHasCredential
	for name, value := range c.Headers {
		p.Headers[name] = headerTemplate(value)
	}
	return p
}

// Problems returns the errors that the schema cannot express.
func (c ClientConfig) Problems() []error {
	const noMessage = "has a placeholder for a message's property; a poll can use only {{now:LAYOUT}}"
	errs := []error{c.properties().Validate()}
	b, _ := newBuilder(c.properties())
	if len(b.target.rest.Properties()) > 0 {
		errs = append(errs, sdk.PropertyErrorf("url", noMessage))
	}
	for name, value := range b.headers {
		if len(value.Properties()) > 0 {
			errs = append(errs, sdk.PropertyErrorf("headers."+name, noMessage))
		}
	}
	for _, host := range c.RedirectHosts {
		if !hostPattern.MatchString(host) {
			errs = append(errs, sdk.PropertyErrorf("redirect_hosts", "must list host names without a scheme or a path, such as files.example.com or *.example.com:8443"))
		}
	}
	return errs
}

// Client sends requests to one origin, with a send port's connections, authentication and redaction.
type Client struct {
	sink   *sink
	config ClientConfig
}

// NewClient returns a client for a valid configuration.
func NewClient(ctx context.Context, c ClientConfig, env sdk.Env) (*Client, error) {
	s, err := open(ctx, c.properties(), env)
	if err != nil {
		return nil, err
	}
	client := &Client{s.(*sink), c}
	client.sink.secrets = append(client.sink.secrets, c.Secrets...)
	return client, nil
}

// SendsInHeader reports whether every request has a value as its bearer token or in a configured header.
func (c *Client) SendsInHeader(value string) bool {
	sent := []string{c.config.Token.Reveal(), c.sink.props.LatestToken()}
	for _, header := range c.config.Headers {
		sent = append(sent, strings.TrimPrefix(header, "Bearer "))
	}
	return len(value) >= minSecretBytes && slices.Contains(sent, value) // a short one may match by chance
}

// ExpandURL returns the URL that the value of a url property stands for.
func ExpandURL(text string, now time.Time) (*url.URL, error) {
	t, err := parseTarget(text)
	if err != nil {
		return nil, err
	}
	return t.expand(&sdk.Message{}, now)
}

// Download describes a complete response.
type Download struct {
	Status int
	Header http.Header
	// URL is the address after any redirects.
	URL *url.URL
	// Unframed means that only the end of the connection marked the end of the body.
	Unframed bool
}

// hasContent reports whether a status comes with the whole resource, unlike 202 and 206.
func hasContent(status int) bool {
	return status == http.StatusOK || status == http.StatusNonAuthoritativeInfo || status == http.StatusNoContent
}

// Fetch writes a resource to w, decompressed. It posts body as JSON, unless that is nil. The configured
// headers override those in header. Any response without the content is an error, except a 304 to a
// conditional request.
func (c *Client) Fetch(ctx context.Context, u *url.URL, header http.Header, body []byte, w io.Writer) (*Download, error) {
	s := c.sink
	if !s.builder.target.sameOrigin(u) {
		return nil, s.describe(errors.New("the page is on another server and was not requested; correct the location's position"))
	}
	r, err := s.builder.build(&sdk.Message{}, time.Now())
	if err != nil {
		return nil, err
	}
	header = header.Clone()
	header.Set("Accept-Encoding", "gzip")
	if body != nil {
		header.Set("Content-Type", "application/json")
		r.method = http.MethodPost
		r.body = &payload{Size: int64(len(body)), Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }}
	}
	for name, values := range header {
		if r.header[name] == nil {
			r.header[name] = values
		}
	}
	r.url, r.download, r.secrets = u, w, append(r.secrets, querySecrets(u.RawQuery)...)
	for followed := 0; ; followed++ {
		resp, err := c.roundTrip(ctx, r)
		if sdk.IsUnanswered(err) {
			err = fmt.Errorf("no response: %w", rootCause(err))
		}
		if err != nil {
			return nil, sdk.Disconnected(s.describe(err, r.secrets...))
		}
		next := c.redirect(r, resp)
		if next == nil || followed == maxRedirects {
			return c.result(r, resp)
		}
		r = next
	}
}

// rootCause removes the remark that a message may have arrived.
func rootCause(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}

func (c *Client) result(r *request, resp *response) (*Download, error) {
	switch conditional := r.header.Get("If-None-Match")+r.header.Get("If-Modified-Since") != ""; {
	case resp.status == http.StatusNotModified && conditional:
	case !hasContent(resp.status):
		return nil, &statusError{resp.status, c.refusal(r, resp)}
	case resp.incomplete != "":
		return nil, sdk.Disconnected(c.sink.describe(errors.New(resp.incomplete), r.secrets...))
	case isCompressed(resp.header):
		return nil, c.sink.describe(errors.New("the response has an unsupported Content-Encoding; set headers: {Accept-Encoding: gzip}"))
	}
	return &Download{Status: resp.status, Header: resp.header, URL: r.url, Unframed: resp.unframed}, nil
}

// refusal returns the error for a response without the content.
func (c *Client) refusal(r *request, resp *response) error {
	err := c.sink.failure(pause, r, resp, nil)
	wait := rateLimitDelay(resp.header)
	mayBeLimit := resp.status == http.StatusForbidden || resp.status == http.StatusTooManyRequests
	switch {
	case mayBeLimit && wait > 0:
		return sdk.Throttled(err, wait)
	case c.redirect(r, resp) != nil:
		return fmt.Errorf("too many redirects: %w", err)
	case slices.Contains(redirects, resp.status) && r.body != nil:
		return fmt.Errorf("%w; a POST is followed to another host only after a 302 or 303 to one of redirect_hosts", err)
	case slices.Contains(redirects, resp.status):
		return fmt.Errorf("%w; to download from another host, list it in redirect_hosts", err)
	case !c.sink.builder.target.sameOrigin(r.url):
		return fmt.Errorf("after a redirect to %s: %w", r.url.Host, err)
	}
	return err
}

// RetryAfter returns how long the server wants the client to wait, or 0.
func (d *Download) RetryAfter() time.Duration { return rateLimitDelay(d.Header) }

// ServerTime returns the time of a response by the server's clock, or else by this node's.
func ServerTime(h http.Header) time.Time {
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		return date
	}
	return time.Now()
}

func rateLimitDelay(h http.Header) time.Duration {
	if wait := netconf.RetryAfter(h, time.Now()); wait > 0 {
		return wait
	}
	reset, err := strconv.ParseUint(h.Get("X-Ratelimit-Reset"), 10, 32)
	if err != nil || h.Get("X-Ratelimit-Remaining") != "0" {
		return 0
	}
	wait := time.Duration(reset) * time.Second
	if wait > 365*24*time.Hour { // GitHub sends a Unix time, and others a number of seconds
		wait = time.Unix(int64(reset), 0).Sub(ServerTime(h))
	}
	return max(wait, time.Second)
}

type statusError struct {
	status int
	error
}

func (e *statusError) Unwrap() error { return e.error }

// StatusOf returns the status of the response that caused an error of [Client.Fetch], or 0.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status
	}
	return 0
}

// SameOrigin reports whether u has the scheme, host and port of base, and no credentials.
func SameOrigin(base, u *url.URL) bool {
	return target{scheme: base.Scheme, host: base.Host}.sameOrigin(u)
}

// Excerpt returns the start of a server's text as one line without secrets.
func (c *Client) Excerpt(text string) string { return c.sink.excerpt(text, nil) }

// Examine checks the connection, TLS and the token endpoint.
func (c *Client) Examine(ctx context.Context, x *sdk.Examination) error {
	return c.sink.examineConnection(ctx, x)
}

// Close closes the idle connections.
func (c *Client) Close() error { return c.sink.Close() }
