package mail

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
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

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// tokenMax bounds a token, tokenTime how long somebody may take to give one.
	tokenMax  = 64 << 10
	tokenTime = 30 * time.Second
	// commandTokenFor is how long a command's token is used that does not say when it ends.
	commandTokenFor = 5 * time.Minute
)

// Tokens holds the properties for access tokens (OAuth 2.0), which take a password's place. One
// of the three ways to get them is used.
type Tokens struct {
	TokenFile    string     `json:"token_file,omitempty" jsonschema_description:"File with an access token that another program keeps up to date. It is read at each login."`
	TokenCommand []string   `json:"token_command,omitempty" command:"true" jsonschema_description:"Program in the node's secrets.command_dir, and arguments that print an access token, or JSON with access_token and perhaps expires_in. No shell is used."`
	TokenURL     string     `json:"token_url,omitempty" jsonschema:"example=https://login.microsoftonline.com/TENANT/oauth2/v2.0/token" jsonschema_description:"Where access tokens are given for client_id and client_secret (the grant of client credentials)."`
	ClientID     string     `json:"client_id,omitempty" jsonschema_description:"With token_url: the application's ID."`
	ClientSecret sdk.Secret `json:"client_secret,omitempty" jsonschema_description:"With token_url: the application's secret."`
	Scope        string     `json:"scope,omitempty" jsonschema:"example=https://outlook.office365.com/.default" jsonschema_description:"With token_url: what the token is for; several, separated by blanks."`

	kept *keptToken
}

// keptToken is the latest token, for as long as it can be used.
type keptToken struct {
	mu    sync.Mutex
	value string
	until time.Time
	// latest is also known while another one is asked for, and after it was refused.
	latest atomic.Value
}

// UsesToken reports whether there is a token instead of a password.
func (t Tokens) UsesToken() bool {
	return t.TokenFile != "" || len(t.TokenCommand) > 0 || t.TokenURL != ""
}

// KeepToken has tokens used again until they end. It is called once, before copies are made.
func (t *Tokens) KeepToken() { t.kept = &keptToken{} }

// Problems returns what the schema cannot say.
func (t Tokens) Problems() []error {
	var errs []error
	ways := 0
	for _, set := range []bool{t.TokenFile != "", len(t.TokenCommand) > 0, t.TokenURL != ""} {
		if set {
			ways++
		}
	}
	if ways > 1 {
		errs = append(errs, Problem("token_file", "only one of token_file, token_command and token_url can be used"))
	}
	if len(t.TokenCommand) > 0 && t.TokenCommand[0] == "" {
		errs = append(errs, Problem("token_command", "names no program"))
	}
	if t.TokenURL == "" {
		for name, set := range map[string]bool{"client_id": t.ClientID != "", "client_secret": t.ClientSecret != "", "scope": t.Scope != ""} {
			if set {
				errs = append(errs, Problem(name, "has no effect without token_url"))
			}
		}
		return errs
	}
	if t.ClientID == "" || t.ClientSecret == "" {
		errs = append(errs, Problem("client_id", "client_id and client_secret are needed with token_url"))
	}
	at, err := url.Parse(t.TokenURL)
	if err != nil || at.Host == "" || at.Scheme != "https" && !(at.Scheme == "http" && isLoopback(at.Hostname())) {
		errs = append(errs, Problem("token_url", "want a URL that begins with https://"))
	}
	return errs
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// token returns an access token.
func (t Tokens) token(ctx context.Context) (string, error) {
	if t.kept == nil {
		value, _, err := t.get(ctx)
		return value, err
	}
	t.kept.mu.Lock()
	defer t.kept.mu.Unlock()
	if t.kept.value != "" && time.Now().Before(t.kept.until) {
		return t.kept.value, nil
	}
	value, until, err := t.get(ctx)
	if err == nil {
		t.kept.value, t.kept.until = value, until
		t.kept.latest.Store(value)
	}
	return value, err
}

// TokenRefused says that the server did not take the latest token: the next login gets another.
func (t Tokens) TokenRefused() {
	if t.kept != nil {
		t.kept.mu.Lock()
		defer t.kept.mu.Unlock()
		t.kept.value = ""
	}
}

// latestToken is the one that was used last; empty if there is none.
func (t Tokens) latestToken() string {
	if t.kept == nil {
		return ""
	}
	latest, _ := t.kept.latest.Load().(string)
	return latest
}

// get asks for a token and says until when it can be used again.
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
		return "", until, errors.New("access token: what was given is none: it is empty, or has blanks in it")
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
	return strings.TrimSpace(string(data)), err
}

// fromCommand runs a program. What it says goes into no error: it may be the token.
func (t Tokens) fromCommand(ctx context.Context) (string, time.Time, error) {
	until := time.Now().Add(commandTokenFor)
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, t.TokenCommand[0], t.TokenCommand[1:]...)
	cmd.Stdout = &limitedBuffer{Buffer: &out, left: tokenMax}
	cmd.WaitDelay = time.Second
	if err := cmd.Run(); err != nil {
		return "", until, fmt.Errorf("%s: %w", t.TokenCommand[0], err)
	}
	var said struct {
		Token   string          `json:"access_token"`
		Other   string          `json:"accessToken"` // of the Azure CLI
		Seconds json.RawMessage `json:"expires_in"`  // a number, and from some a text
	}
	text := strings.TrimSpace(out.String())
	if !strings.HasPrefix(text, "{") {
		return text, until, nil
	}
	if err := json.Unmarshal([]byte(text), &said); err != nil {
		return "", until, fmt.Errorf("%s printed JSON that cannot be read", t.TokenCommand[0])
	}
	if seconds, err := strconv.ParseFloat(strings.Trim(string(said.Seconds), `"`), 64); err == nil && seconds > 0 {
		until = time.Now().Add(time.Duration(min(seconds, 1e6)*float64(time.Second)) - time.Minute)
	}
	if said.Token == "" {
		said.Token = said.Other
	}
	return said.Token, until, nil
}

// limitedBuffer takes no more than so much, and says nothing of the rest.
type limitedBuffer struct {
	*bytes.Buffer
	left int
}

// Write implements [io.Writer].
func (b *limitedBuffer) Write(p []byte) (int, error) {
	n := min(len(p), b.left)
	b.left -= n
	b.Buffer.Write(p[:n])
	return len(p), nil
}

func (t Tokens) fromURL(ctx context.Context) (string, time.Time, error) {
	client := &http.Client{Timeout: tokenTime}
	defer client.CloseIdleConnections()
	cfg := clientcredentials.Config{
		ClientID: t.ClientID, ClientSecret: t.ClientSecret.Reveal(), TokenURL: t.TokenURL, Scopes: strings.Fields(t.Scope),
		AuthStyle: oauth2.AuthStyleInParams,
	}
	token, err := cfg.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		// Its own text has the whole answer.
		return "", time.Time{}, fmt.Errorf("%s says %s: %s", t.TokenURL, refused.Response.Status,
			t.clean(strings.TrimSpace(refused.ErrorCode+" "+refused.ErrorDescription)))
	}
	if err != nil {
		return "", time.Time{}, errors.New(t.clean(err.Error()))
	}
	return token.AccessToken, token.Expiry.Add(-time.Minute), nil
}

func (t Tokens) clean(text string) string {
	if secret := t.ClientSecret.Reveal(); secret != "" {
		text = strings.ReplaceAll(strings.ReplaceAll(text, secret, "***"), url.QueryEscape(secret), "***")
	}
	return cut(text, textMax)
}
