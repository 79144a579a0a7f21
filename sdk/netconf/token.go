package netconf

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// tokenMax limits the size of a token, and tokenTime the time to obtain one.
	tokenMax  = 64 << 10
	tokenTime = 30 * time.Second
	// textMax limits the token endpoint's text in an error.
	textMax = 300
	// defaultLifetime is how long a token is cached if it has no expiry.
	defaultLifetime = 5 * time.Minute
)

// Tokens holds the properties for OAuth 2.0 access tokens, which replace the password. At most
// one of the three sources may be set.
type Tokens struct {
	TokenFile       string            `json:"token_file,omitempty" local:"true" jsonschema_description:"Path to a file with an OAuth 2.0 access token, used instead of a password. Another program must keep the file up to date; it is read at every login."`
	TokenCommand    []string          `json:"token_command,omitempty" command:"true" jsonschema_description:"Program and arguments that print an OAuth 2.0 access token, either as plain text or as JSON with access_token and optionally expires_in. The program must be in the node's secrets.command_dir, and is run without a shell."`
	TokenURL        string            `json:"token_url,omitempty" jsonschema:"example=https://login.microsoftonline.com/TENANT/oauth2/v2.0/token" jsonschema_description:"OAuth 2.0 token endpoint for the client credentials grant, used instead of a password. Requires client_id and client_secret."`
	ClientID        string            `json:"client_id,omitempty" jsonschema_description:"OAuth 2.0 client ID. Requires token_url."`
	ClientSecret    sdk.Secret        `json:"client_secret,omitempty" jsonschema_description:"OAuth 2.0 client secret. Requires token_url."`
	Scope           string            `json:"scope,omitempty" jsonschema:"example=https://outlook.office365.com/.default" jsonschema_description:"Space-separated OAuth 2.0 scopes to request, such as https://outlook.office365.com/.default. Requires token_url."`
	TokenParameters map[string]string `json:"token_parameters,omitempty" jsonschema_description:"Additional form fields of the token request, such as audience or resource. Requires token_url."`
	ClientAuth      string            `json:"client_auth,omitempty" jsonschema:"enum=basic,enum=body" jsonschema_description:"How client_id and client_secret are sent to token_url: basic (in the Authorization header) or body (as form fields). Default: body."`

	cache        *tokenCache
	dialer       *Dialer
	httpEndpoint bool // see UseHTTPDialer
}

// tokenCache holds the latest token until it expires.
type tokenCache struct {
	mu    sync.Mutex
	value string
	until time.Time
	// latest is kept for redaction, even during a refresh or after the token was rejected.
	latest atomic.Value
}

// UsesToken reports whether a token is used instead of a password.
func (t Tokens) UsesToken() bool {
	return t.TokenFile != "" || len(t.TokenCommand) > 0 || t.TokenURL != ""
}

// UseDialer enables token caching, and makes token requests use the dialer's proxy and CAs, and its
// client certificate if the token endpoint accepts the issuer. Without a proxy, HTTPS_PROXY
// applies. Call it once, before t is copied.
func (t *Tokens) UseDialer(d *Dialer) {
	t.cache = &tokenCache{}
	t.dialer = d
}

// UseHTTPDialer is UseDialer for an endpoint whose own protocol is HTTP. Token requests then follow
// the rules of [Dialer.HTTPClient]: they ignore HTTPS_PROXY and redirects, and always offer the
// client certificate.
func (t *Tokens) UseHTTPDialer(d *Dialer) {
	t.UseDialer(d)
	t.httpEndpoint = true
}

// reservedParameters are the form fields that have their own property.
var reservedParameters = []string{"client_id", "client_secret", "scope"}

// Problems returns the errors that the schema cannot express.
func (t Tokens) Problems() []error {
	var errs []error
	sources := 0
	for _, set := range []bool{t.TokenFile != "", len(t.TokenCommand) > 0, t.TokenURL != ""} {
		if set {
			sources++
		}
	}
	if sources > 1 {
		errs = append(errs, sdk.PropertyErrorf("token_file", "only one of token_file, token_command and token_url can be used"))
	}
	if len(t.TokenCommand) > 0 && t.TokenCommand[0] == "" {
		errs = append(errs, sdk.PropertyErrorf("token_command", "must start with a program name"))
	}
	if t.TokenURL == "" {
		for _, name := range namesOf(map[string]bool{
			"client_id": t.ClientID != "", "client_secret": t.ClientSecret != "", "scope": t.Scope != "",
			"token_parameters": len(t.TokenParameters) > 0, "client_auth": t.ClientAuth != "",
		}) {
			errs = append(errs, sdk.PropertyErrorf(name, "has no effect without token_url"))
		}
		return errs
	}
	for _, name := range reservedParameters {
		if _, set := t.TokenParameters[name]; set {
			errs = append(errs, sdk.PropertyErrorf("token_parameters", "cannot set %s; use the property %[1]s", name))
		}
	}
	if t.ClientID == "" || t.ClientSecret == "" {
		errs = append(errs, sdk.PropertyErrorf("client_id", "client_id and client_secret are required with token_url"))
	}
	if !isSecureURL(t.TokenURL) {
		errs = append(errs, sdk.PropertyErrorf("token_url", "must be an https:// URL"))
	}
	return errs
}

// isSecureURL reports whether the client secret may be sent to a URL. Plain HTTP is allowed only
// within this machine.
func isSecureURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return false
	}
	if u.Scheme == "http" {
		return isLoopback(u.Hostname())
	}
	return u.Scheme == "https"
}

// AccessToken returns an access token.
func (t Tokens) AccessToken(ctx context.Context) (string, error) {
	if t.cache == nil {
		value, _, err := t.get(ctx)
		return value, err
	}
	t.cache.mu.Lock()
	defer t.cache.mu.Unlock()
	if t.cache.value != "" && time.Now().Before(t.cache.until) {
		return t.cache.value, nil
	}
	value, until, err := t.get(ctx)
	if err == nil {
		t.cache.value = value
		t.cache.until = until
		t.cache.latest.Store(value)
	}
	return value, err
}

// TokenRefused discards the cached token after the server rejects it, so that the next login
// fetches a new one.
func (t Tokens) TokenRefused() {
	if t.cache != nil {
		t.cache.mu.Lock()
		defer t.cache.mu.Unlock()
		t.cache.value = ""
	}
}

// LatestToken returns the most recently used token, or "".
func (t Tokens) LatestToken() string {
	if t.cache == nil {
		return ""
	}
	latest, _ := t.cache.latest.Load().(string)
	return latest
}

// get fetches a token and returns it with its cache expiry.
func (t Tokens) get(ctx context.Context) (value string, until time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTime)
	defer cancel()
	switch {
	case t.TokenFile != "":
		value, err = readToken(t.TokenFile)
	case len(t.TokenCommand) > 0:
		value, until, err = t.fromCommand(ctx)
	default:
		value, until, err = t.fromURL(ctx)
	}
	switch {
	case err != nil:
		return "", until, fmt.Errorf("access token: %w", err)
	case value == "" || strings.ContainsAny(value, " \t\r\n\x00\x01"):
		return "", until, errors.New("access token: the value is empty or contains whitespace")
	}
	return value, until, nil
}

func readToken(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, tokenMax))
	return strings.TrimSpace(string(bom.Strip(data))), err
}

// fromCommand runs the token command. Its output never appears in an error, because it may
// contain the token.
func (t Tokens) fromCommand(ctx context.Context) (string, time.Time, error) {
	until := time.Now().Add(defaultLifetime)
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, t.TokenCommand[0], t.TokenCommand[1:]...)
	cmd.Stdout = &limitedBuffer{buffer: &out, left: tokenMax}
	cmd.WaitDelay = time.Second
	if err := cmd.Run(); err != nil {
		return "", until, fmt.Errorf("%s: %w", t.TokenCommand[0], err)
	}
	var output struct {
		Token   string          `json:"access_token"`
		Other   string          `json:"accessToken"` // used by the Azure CLI
		Seconds json.RawMessage `json:"expires_in"`  // a number, or sometimes a string
	}
	text := strings.TrimSpace(out.String())
	if !strings.HasPrefix(text, "{") {
		return text, until, nil
	}
	if err := json.Unmarshal([]byte(text), &output); err != nil {
		return "", until, fmt.Errorf("%s printed invalid JSON", t.TokenCommand[0])
	}
	if seconds, err := strconv.ParseFloat(strings.Trim(string(output.Seconds), `"`), 64); err == nil && seconds > 0 {
		until = time.Now().Add(time.Duration(min(seconds, 1e6)*float64(time.Second)) - time.Minute)
	}
	if output.Token == "" {
		output.Token = output.Other
	}
	return output.Token, until, nil
}

// limitedBuffer silently discards writes beyond its limit.
type limitedBuffer struct {
	buffer *bytes.Buffer // not embedded, because io.Copy would use its ReadFrom
	left   int
}

// Write implements [io.Writer].
func (b *limitedBuffer) Write(p []byte) (int, error) {
	n := min(len(p), b.left)
	b.left -= n
	b.buffer.Write(p[:n])
	return len(p), nil
}

func (t Tokens) fromURL(ctx context.Context) (string, time.Time, error) {
	client, err := t.tokenClient(ctx)
	if err != nil {
		return "", time.Time{}, err
	}
	defer client.CloseIdleConnections()
	cfg := clientcredentials.Config{
		ClientID: t.ClientID, ClientSecret: t.ClientSecret.Reveal(), TokenURL: t.TokenURL, Scopes: strings.Fields(t.Scope),
		AuthStyle: oauth2.AuthStyleInParams, EndpointParams: url.Values{},
	}
	for name, value := range t.TokenParameters {
		cfg.EndpointParams.Set(name, value)
	}
	if t.ClientAuth == "basic" {
		cfg.AuthStyle = oauth2.AuthStyleInHeader
	}
	token, err := cfg.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		// Do not use the error's own text, which contains the whole response.
		return "", time.Time{}, fmt.Errorf("%s returned %s: %s", t.TokenURL, refused.Response.Status,
			t.clean(strings.TrimSpace(refused.ErrorCode+" "+refused.ErrorDescription)))
	}
	if err != nil {
		return "", time.Time{}, errors.New(t.clean(err.Error()))
	}
	if token.Expiry.IsZero() {
		return token.AccessToken, time.Now().Add(defaultLifetime), nil
	}
	return token.AccessToken, token.Expiry.Add(-time.Minute), nil
}

// clean removes the credentials that a token endpoint may echo. Any parameter could be one.
func (t Tokens) clean(text string) string {
	basic := url.QueryEscape(t.ClientID) + ":" + url.QueryEscape(t.ClientSecret.Reveal())
	secrets := []string{t.ClientSecret.Reveal(), base64.RawStdEncoding.EncodeToString([]byte(basic))}
	for name, value := range t.TokenParameters {
		if !credential.IsPublicTokenParameter(name) {
			secrets = append(secrets, value)
		}
	}
	text = credential.Hide(text, secrets...)
	return plaintext.Cut(text, textMax)
}
