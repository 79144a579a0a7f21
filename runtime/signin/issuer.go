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
	// callTimeout is the timeout for each request to the issuer.
	callTimeout = 10 * time.Second
	// retryAfter is how long a failure to reach the issuer is cached, so that other callers do
	// not wait for the same timeout.
	retryAfter = 5 * time.Second
	// maxResponse is the maximum number of bytes read from one response.
	maxResponse = 1 << 20
	// A token signed with an unknown key triggers a fetch of the issuer's keys. These fetches
	// are limited to one per keysEvery, with bursts of keysBurst.
	keysEvery = 5 * time.Second
	keysBurst = 3
)

// issuer is the OpenID Connect provider. Its metadata and keys are fetched on first use and cached.
type issuer struct {
	url, clientID string
	transport     http.RoundTripper

	mu     sync.Mutex
	known  *issuerMetadata
	asking chan struct{} // closed when the in-flight request finishes; nil if there is none
	err    error         // from the last request; cached until retry
	retry  time.Time
}

type issuerMetadata struct {
	endpoint oauth2.Endpoint
	verifier *oidc.IDTokenVerifier
	provider *oidc.Provider
}

// limitedTransport limits the size of responses and the rate of requests.
type limitedTransport struct {
	http.RoundTripper

	rate *rate.Limiter // nil means no rate limit
}

// RoundTrip implements [http.RoundTripper].
func (l limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.rate != nil && !l.rate.Allow() {
		return nil, errors.New("too many requests to the issuer; try again in a few seconds")
	}
	resp, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(resp.Body, maxResponse), resp.Body}
	}
	return resp, err
}

// withClient returns a context for go-oidc and oauth2, which take their HTTP client from it.
func (i *issuer) withClient(ctx context.Context, l *rate.Limiter) context.Context {
	return oidc.ClientContext(ctx, &http.Client{Timeout: callTimeout, Transport: limitedTransport{i.transport, l}})
}

// metadata returns the issuer's endpoints and keys. Concurrent callers share one request.
func (i *issuer) metadata(ctx context.Context) (*issuerMetadata, error) {
	for {
		i.mu.Lock()
		if i.known != nil || i.err != nil && time.Now().Before(i.retry) {
			defer i.mu.Unlock()
			return i.known, i.err
		}
		if i.asking == nil {
			i.asking = make(chan struct{})
			go i.discover(i.asking) //nolint:gosec // all waiters share the result; it finishes within callTimeout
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
	var found *issuerMetadata
	provider, err := oidc.NewProvider(i.withClient(ctx, nil), i.url)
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
		keys := i.withClient(context.Background(), rate.NewLimiter(rate.Every(keysEvery), keysBurst))
		found = &issuerMetadata{endpoint, provider.VerifierContext(keys, &oidc.Config{ClientID: i.clientID}), provider}
	} else {
		err = fmt.Errorf("cannot reach the issuer %s: %.300s", i.url, err.Error()) // the error may contain a whole HTML page
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.known, i.err, i.retry, i.asking = found, err, time.Now().Add(retryAfter), nil
	close(done)
}

// verify checks that the issuer signed the token for this client, and returns it.
func (i *issuer) verify(ctx context.Context, token string) (*oidc.IDToken, error) {
	known, err := i.metadata(ctx)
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
