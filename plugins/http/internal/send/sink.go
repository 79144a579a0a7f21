// Package send is the sending side of the http adapter.
//
// It repeats a request only after a response that proves that the server did not process it: a
// 401, or a 307 or 308 to the same origin. All other retries are up to the runtime. Values from a
// message cannot change the origin or add headers, and errors show no credentials.
package send

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	maxRedirects = 5
	// inspectBytes is how much of a response is searched for an explanation.
	inspectBytes = 64 << 10

	statusProperty = "http.status"
	headerPrefix   = "http.header."
)

// Sender returns the sending side of the adapter.
func Sender() sdk.Sender { return sdk.Sends(open, sdk.Probes(), sdk.OnePart(), sdk.Responds()) }

type sink struct {
	props   properties
	builder *builder
	pool    *pool
	secrets []string
	// reported masks the configured secrets in the address and the answer.
	reported *strings.Replacer
	// ntlmScheme is the name under which the server accepts NTLM.
	ntlmScheme atomic.Pointer[string]
}

var (
	_ sdk.Prober   = (*sink)(nil)
	_ sdk.Examiner = (*sink)(nil)
)

func open(ctx context.Context, p properties, _ sdk.Env) (sdk.Sink, error) {
	b, err := newBuilder(p)
	if err != nil {
		return nil, err
	}
	dialer, err := netconf.Open(ctx, p.Client, p.Timeout.D())
	if err != nil {
		return nil, err
	}
	p.Tokens.ClientAuth = p.ClientAuth
	p.UseHTTPDialer(dialer)
	s := &sink{
		props: p, builder: b, secrets: secretsOf(p, b), reported: reportMask(p, b),
		pool: &pool{target: b.target, dialer: dialer, maxIdle: maxIdle},
	}
	s.ntlmScheme.Store(new("NTLM"))
	return s, nil
}

// Send implements [sdk.Sink].
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	r, err := s.builder.build(m, time.Now())
	if sdk.IsDisconnected(err) {
		return err
	} else if err != nil {
		return sdk.Permanent(err)
	}
	r.checksBody, r.checksEnd = s.props.Expect.ReadsBody(), s.props.SOAP != ""
	if r.checksBody {
		r.limit = sdk.MaxResponseBytes
	}
	requested := r.url
	resp, err := s.follow(ctx, r)
	if err != nil {
		return s.describe(err, r.secrets...)
	}
	defer resp.large.close()
	var f *fault
	if s.props.SOAP != "" {
		var valid bool
		f, valid = parseSOAP(resp)
		resp.notSOAP = !valid
	} else if s.detectsRefusals(m, resp) {
		f, _ = parseSOAP(resp)
	}
	o := s.classify(m, resp, f)
	if o == delivered && m.IsLookup() {
		if err := s.checkLookup(resp); err != nil {
			return err
		}
	}
	if m.WantsResponse() && s.isAnswer(o, resp, f) {
		m.Respond(s.responseOf(r, resp))
	}
	if o != delivered {
		if o == pause && !m.SenderWaits() && s.refusesOnlyThis(ctx, resp) {
			o = retry
		}
		return s.failure(o, r, resp, f)
	}
	s.report(m, r, resp, r.url != requested)
	return nil
}

// follow sends a request and follows the redirects that keep its method, body and origin.
func (s *sink) follow(ctx context.Context, r *request) (*response, error) {
	for redirects := 0; ; redirects++ {
		resp, err := s.authenticated(ctx, r)
		if err != nil {
			return nil, err
		}
		location := resp.header.Get("Location")
		keepsRequest := resp.status == http.StatusTemporaryRedirect || resp.status == http.StatusPermanentRedirect
		if !keepsRequest || location == "" || redirects == maxRedirects || s.props.OnStatus.lookup(resp.status) != "" {
			return resp, nil
		}
		to, invalid := r.url.Parse(location)
		if invalid != nil || !s.builder.target.sameOrigin(to) {
			return resp, nil //nolint:nilerr // the redirect itself is the response
		}
		r.url = to
	}
}

// authenticated sends a request with credentials, and replaces a rejected token once.
func (s *sink) authenticated(ctx context.Context, r *request) (*response, error) {
	for renewed := false; ; renewed = true {
		authorization, err := s.authorization(ctx)
		if err != nil {
			return nil, err
		}
		resp, err := s.exchange(ctx, r, authorization)
		if err != nil || !s.props.UsesToken() || !s.loginRefused(resp) {
			return resp, err
		}
		if renewed {
			return resp, nil
		}
		if authorization == "Bearer "+s.props.LatestToken() { // otherwise another send has replaced it
			s.props.TokenRefused()
		}
	}
}

// loginRefused reports whether a response is a 401 that left the message unprocessed.
func (s *sink) loginRefused(resp *response) bool {
	o := s.props.OnStatus.lookup(resp.status)
	return resp.status == http.StatusUnauthorized && o != delivered && o != inDoubt
}

// exchange sends a request on an idle connection, or else on a new one.
func (s *sink) exchange(ctx context.Context, r *request, authorization string) (*response, error) {
	if c := s.pool.get(); c != nil {
		loggedIn := c.loggedIn
		resp, err := s.exchangeOn(ctx, c, r, authorization)
		loginExpired := err == nil && loggedIn && s.loginRefused(resp)
		if !loginExpired && !sdk.IsDisconnected(err) {
			return resp, err
		}
	}
	for switched := false; ; switched = true {
		c, err := s.pool.dial(ctx)
		if err != nil {
			return nil, s.props.MarkDialError(err)
		}
		resp, err := s.exchangeOn(ctx, c, r, authorization)
		if switched || !errors.Is(err, errOtherScheme) {
			return resp, err
		}
	}
}

// exchangeOn sends a request on c, and then closes c or returns it to the pool.
func (s *sink) exchangeOn(ctx context.Context, c *conn, r *request, authorization string) (resp *response, err error) {
	if s.props.Auth == authNTLM && !c.loggedIn {
		if authorization, err = s.answerChallenge(ctx, c, r); err != nil {
			c.close()
			return nil, sdk.Disconnected(fmt.Errorf("NTLM login: %w", err))
		}
		c.loggedIn = true
	}
	resp, err = c.roundTrip(ctx, r, authorization, s.props.Timeout.D())
	if err != nil || resp.status == http.StatusUnauthorized || c.client.Err() != nil {
		c.close()
	} else {
		s.pool.put(c)
	}
	return resp, err
}

func (s *sink) responseOf(r *request, resp *response) sdk.Response {
	answer := sdk.Response{ContentType: resp.header.Get("Content-Type"), Summary: map[string]string{statusProperty: strconv.Itoa(resp.status)}}
	if resp.incomplete != "" && resp.spooled == nil {
		answer.Lost = fmt.Sprintf("%s returned %d, but %s", s.builder.target.origin(), resp.status, s.redact(resp.incomplete, r.secrets))
		return answer
	}
	properties := map[string]string{statusProperty: strconv.Itoa(resp.status)}
	if resp.decoded != "" { // a decompress step then passes the content on
		properties["http.decoded"] = resp.decoded
	}
	for name, values := range resp.header {
		if !credential.IsAuthenticationHeader(name) && name != "Connection" && name != "Keep-Alive" {
			properties[headerPrefix+strings.ToLower(name)] = strings.Join(values, ", ")
		}
	}
	answer.ReadOnly = s.builder.method == http.MethodGet
	answer.Body, answer.Spooled, answer.Context = resp.body, resp.spooled, properties
	return answer
}

// Probe implements [sdk.Prober]. HTTP has no way to ask, so sending again is safe only for a lookup,
// or if the user declares it. Other GET requests may deliver something, as to an SMS gateway.
func (s *sink) Probe(_ context.Context, m *sdk.Message) (sdk.Arrival, error) {
	onlyReads := m.IsLookup() && s.builder.method == http.MethodGet
	if s.props.Idempotent || onlyReads {
		return sdk.Repeatable, nil
	}
	return sdk.Unknown, nil
}

// Close implements [sdk.Sink].
func (s *sink) Close() error {
	s.pool.close()
	return nil
}
