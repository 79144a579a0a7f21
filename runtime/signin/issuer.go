package signin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/time/rate"
)

const (
	// callTimeout bounds each request to the issuer.
	callTimeout = 10 * time.Second
	// askAgain is the time for which a failure to reach the issuer holds: others do not wait for
	// the same.
	askAgain = 5 * time.Second
	// maxAnswer bounds what is read of one answer, in bytes.
	maxAnswer = 1 << 20
	// Tokens of unknown keys have the issuer asked for its keys: keysEvery so often, and so many
	// times at once.
	keysEvery = 5 * time.Second
	keysAhead = 3
)

// issuer is the server that people sign in at. Its description and keys are fetched at the first
// need, and kept.
type issuer struct {
	url, clientID string

	mu     sync.Mutex
	known  *known
	asking chan struct{} // closed when the request under way has ended; nil: there is none
	err    error         // of the last request, which holds until retry
	retry  time.Time
}

type known struct {
	endpoint oauth2.Endpoint
	verifier *oidc.IDTokenVerifier
}

// limited bounds answers, and refuses requests beyond its rate.
type limited struct {
	http.RoundTripper

	rate *rate.Limiter // nil: there is none
}

// RoundTrip implements [http.RoundTripper].
func (l limited) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.rate != nil && !l.rate.Allow() {
		return nil, errors.New("the issuer was asked a moment ago")
	}
	resp, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(resp.Body, maxAnswer), resp.Body}
	}
	return resp, err
}

// reaching returns a context for go-oidc and oauth2, which take their HTTP client from it.
func reaching(ctx context.Context, l *rate.Limiter) context.Context {
	return oidc.ClientContext(ctx, &http.Client{Timeout: callTimeout, Transport: limited{http.DefaultTransport, l}})
}

// ask returns the issuer's endpoints and keys. Concurrent callers share one request.
func (i *issuer) ask(ctx context.Context) (*known, error) {
	for {
		i.mu.Lock()
		if i.known != nil || i.err != nil && time.Now().Before(i.retry) {
			defer i.mu.Unlock()
			return i.known, i.err
		}
		if i.asking == nil {
			i.asking = make(chan struct{})
			go i.discover(i.asking) //nolint:gosec // its answer is for everybody who waits; it ends within callTimeout
		}
		asking := i.asking
		i.mu.Unlock()
		select {
		case <-asking:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (i *issuer) discover(done chan struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	var found *known
	provider, err := oidc.NewProvider(reaching(ctx, nil), i.url)
	var methods struct {
		Supported []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err == nil {
		err = provider.Claims(&methods)
	}
	if err == nil {
		endpoint := provider.Endpoint()
		endpoint.AuthStyle = oauth2.AuthStyleInHeader // the default of the standard
		if len(methods.Supported) > 0 && !slices.Contains(methods.Supported, "client_secret_basic") {
			endpoint.AuthStyle = oauth2.AuthStyleInParams
		}
		keys := reaching(context.Background(), rate.NewLimiter(rate.Every(keysEvery), keysAhead))
		found = &known{endpoint, provider.VerifierContext(keys, &oidc.Config{ClientID: i.clientID})}
	} else {
		err = fmt.Errorf("the issuer %s cannot be asked: %.300s", i.url, err.Error()) // which may hold a whole page
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.known, i.err, i.retry, i.asking = found, err, time.Now().Add(askAgain), nil
	close(done)
}

// verify returns the claims of a token that the issuer has made for Fairlead.
func (i *issuer) verify(ctx context.Context, token string) (*oidc.IDToken, error) {
	known, err := i.ask(ctx)
	if err != nil {
		return nil, err
	}
	id, err := known.verifier.Verify(ctx, token)
	if err != nil {
		return nil, err
	}
	if err := i.checkParties(id); err != nil {
		return nil, err
	}
	return id, nil
}

// checkParties applies the rules of OpenID Connect Core, sections 2 and 3.1.3.7, that go-oidc leaves
// to its caller: the token names a user, and was issued to this client.
func (i *issuer) checkParties(id *oidc.IDToken) error {
	var claims struct {
		AuthorizedParty *string `json:"azp"`
	}
	if err := id.Claims(&claims); err != nil {
		return fmt.Errorf("read the ID token's azp claim: %w", err)
	}
	switch azp := claims.AuthorizedParty; {
	case id.Subject == "":
		return errors.New("the ID token has no sub claim")
	case azp != nil && *azp != i.clientID:
		return fmt.Errorf("the ID token was issued to the client %.100q (azp), not to %q", *azp, i.clientID)
	case azp == nil && slices.ContainsFunc(id.Audience, func(a string) bool { return a != i.clientID }):
		return fmt.Errorf("the ID token has other audiences besides %q, and no azp claim", i.clientID)
	}
	return nil
}
