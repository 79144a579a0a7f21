package objects

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Client sends the requests of a vendor's SDK.
type Client struct {
	Dialer    *netconf.Dialer
	transport *http.Transport
}

// Open returns the client of an endpoint. ctx is the context of its open function.
func (c Connection) Open(ctx context.Context) (*Client, error) {
	dialer, err := netconf.Open(ctx, c.Client, c.Timeout.D())
	if err != nil {
		return nil, err
	}
	return &Client{dialer, dialer.Transport()}, nil
}

// Do sends a request once. Unlike those of an [http.Client], its errors omit the URL, which may
// contain a signature.
func (c *Client) Do(r *http.Request) (*http.Response, error) {
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	resp, err := c.transport.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	if err != nil && !connected.Load() {
		// Keep only the text: a missing CA file must not look like a missing object.
		return nil, c.Dialer.Client().MarkDialError(errors.New(err.Error()))
	}
	if netconf.IsRefusedHandshake(err) { // with TLS 1.3, this follows a request that the server never reads
		return nil, sdk.ConnectFailed(fmt.Errorf("the server refused the TLS connection: %w%s", err, netconf.Hint(err)))
	}
	if err == nil && r.ContentLength != 0 && resp.StatusCode/100 == 4 {
		// MinIO closes the connection after it refuses an upload, without announcing that. This call also
		// covers a connection that becomes idle before the next request.
		c.transport.CloseIdleConnections()
	}
	return resp, sdk.Interrupted(err)
}

// Close closes the idle connections.
func (c *Client) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}
