package notify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// HTTP sends reports as POST requests to a webhook.
type HTTP struct {
	URL, Authorization sdk.Secret
	Template           string
	// TLS is netconf.TLSNone if credentials may be sent unencrypted.
	TLS string
	// Connection may be nil.
	Connection *Connection
}

// errRejected means that the server responded with a status other than 2xx.
var errRejected = errors.New("the server rejected the request")

// CleartextProblem returns an error if a credential would leave this machine unencrypted.
func (h *HTTP) CleartextProblem() error {
	via := cmp.Or(h.Connection, &Connection{})
	if h.Authorization == "" && !via.Tokens.UsesToken() && !credential.InURL(h.URL.Reveal()) {
		return nil
	}
	return via.Client.CleartextProblem("notify.url", h.URL.Reveal(), h.TLS)
}

// Send returns nil when the server has accepted the report.
func (h *HTTP) Send(ctx context.Context, r Report) error {
	u, err := url.Parse(h.URL.Reveal())
	if err != nil {
		return errors.New("notify.url is not a valid URL")
	}
	if err := h.CleartextProblem(); err != nil {
		return err
	}
	body, err := render(h.Template, h.Authorization.Reveal(), r)
	if err != nil {
		return fmt.Errorf("notify.template: %w", err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("notify %s: cannot build the request", u.Host)
	}
	kind := "text/plain; charset=utf-8"
	if json.Valid(body) {
		kind = "application/json"
	}
	request.Header.Set("Content-Type", kind)
	id := r.ID()
	if PerAlert(h.Template) { // two alerts can have the same subject and start time
		id += fields{Report: r}.Alert().ID
	}
	request.Header.Set("Idempotency-Key", id)
	if h.Authorization != "" && !usesAuthorization.MatchString(h.Template) {
		request.Header.Set("Authorization", h.Authorization.Reveal())
	}
	via, err := h.Connection.open(ctx, "") // the transport fills in the host
	if err != nil {
		return fmt.Errorf("notify %s: %w", u.Host, err)
	}
	if via.token != "" {
		request.Header.Set("Authorization", "Bearer "+via.token)
	}
	transport := &http.Transport{DialContext: via.dialer.DialContext, TLSClientConfig: via.tls, ForceAttemptHTTP2: true, DisableKeepAlives: true}
	if !via.dialer.Client().Used() {
		transport.Proxy = http.ProxyFromEnvironment
	}
	client := &http.Client{
		Transport: transport,
		// Do not follow redirects: the authorization is for this server only.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		var outer *url.Error // its text includes the full URL, which is a secret
		if errors.As(err, &outer) {
			err = outer.Err
		}
		return fmt.Errorf("notify %s: %w%s", u.Host, err, netconf.Hint(err))
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, 64<<10)
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("notify %s: %w: %s", u.Host, errRejected, response.Status)
	}
	return nil
}
