package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/fairlead-io/fairlead/sdk"
)

// HTTP sends reports as POST requests to a webhook.
type HTTP struct {
	URL, Authorization sdk.Secret
	Template           string
}

// errRejected means that the server responded with a status other than 2xx.
var errRejected = errors.New("the server rejected the request")

// Send returns nil when the server has accepted the report.
func (h *HTTP) Send(ctx context.Context, r Report) error {
	u, err := url.Parse(h.URL.Reveal())
	if err != nil {
		return errors.New("notify.url is not a valid URL")
	}
	body, err := render(h.Template, r)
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
	request.Header.Set("Idempotency-Key", r.ID())
	if h.Authorization != "" {
		request.Header.Set("Authorization", h.Authorization.Reveal())
	}
	client := &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		// Do not follow redirects: the authorization is for this server only.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		var outer *url.Error // its text includes the full URL, which is a secret
		if errors.As(err, &outer) {
			err = outer.Err
		}
		return fmt.Errorf("notify %s: %w", u.Host, err)
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, 64<<10)
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("notify %s: %w: %s", u.Host, errRejected, response.Status)
	}
	return nil
}
