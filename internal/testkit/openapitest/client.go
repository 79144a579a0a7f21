package openapitest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const requestLimit = time.Minute

// Client sends requests to a real node, checks them against the document that the node serves, and
// records which routes succeeded.
type Client struct {
	// Socket is the node's unix socket. Change it to continue on another node.
	Socket string

	t         testing.TB
	spec      *Spec
	succeeded map[string]bool
}

// NewClient loads the document from a node.
func NewClient(t testing.TB, socket string) *Client {
	t.Helper()
	c := &Client{Socket: socket, t: t, succeeded: map[string]bool{}}
	var err error
	if c.spec, err = Load(c.roundTrip("GET /openapi.yaml", "").Body); err != nil {
		t.Fatal(err)
	}
	return c
}

// Send sends a request such as "GET /v1/hosts/intake". It repeats the request while the cluster is
// unavailable, and fails the test if a response does not match the document.
func (c *Client) Send(request, body string) Exchange {
	c.t.Helper()
	return c.retry(request, body, http.StatusServiceUnavailable, http.StatusGatewayTimeout)
}

// Must is like Send, but also waits until the object exists and is in a suitable state. It fails the
// test unless the request succeeds, and returns the response's body.
func (c *Client) Must(request, body string) []byte {
	c.t.Helper()
	e := c.retry(request, body, http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusNotFound, http.StatusConflict)
	if e.Status != http.StatusOK {
		c.t.Fatalf("%s: got %d %s, want 200", request, e.Status, e.Body)
	}
	return e.Body
}

// Remaining returns the routes that have not succeeded yet.
func (c *Client) Remaining() []string {
	return slices.DeleteFunc(c.spec.Routes(), func(route string) bool { return c.succeeded[route] })
}

func (c *Client) retry(request, body string, statuses ...int) (e Exchange) {
	c.t.Helper()
	await.Success(c.t, requestLimit, func() error {
		e = c.roundTrip(request, body)
		if err := c.spec.Check(c.t.Context(), e); err != nil {
			c.t.Error(err)
		}
		if slices.Contains(statuses, e.Status) {
			return fmt.Errorf("%s: got %d %s", request, e.Status, e.Body)
		}
		return nil
	})
	if e.Status == http.StatusOK {
		c.succeeded[c.spec.Route(e.Request)] = true
	}
	return e
}

func (c *Client) roundTrip(request, body string) Exchange {
	c.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(c.t.Context(), method, "http://node"+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if r.URL.Path == "/v1/adapter-versions/push" {
		r.Header.Set("Content-Type", "application/octet-stream")
	}
	client := http.Client{Timeout: requestLimit, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", c.Socket)
		},
	}}
	response, err := client.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatalf("%s: %v", request, err)
	}
	return Exchange{Request: r, RequestBody: []byte(body), Status: response.StatusCode, Header: response.Header, Body: data}
}
