package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const (
	dialTimeout = 5 * time.Second
	// callTimeout applies if the caller's context has no deadline. It is longer than the
	// server's own timeout, so that the server's more specific error arrives first.
	callTimeout = changeTimeout + 2*writeSlack
	maxResponse = 64 << 20
	maxProblem  = 1 << 20
)

// ErrUnreachable is returned when the node did not respond: nothing is listening, the connection
// broke, or the request timed out. A requested change may still have been applied. Its text is
// used only if no connection was made.
var ErrUnreachable = errors.New("cannot reach the node")

// unansweredError is an ErrUnreachable from a node that has accepted the connection.
type unansweredError struct {
	address string
	cause   error
}

func (e *unansweredError) Unwrap() []error { return []error{ErrUnreachable, e.cause} }

func (e *unansweredError) Error() string {
	if errors.Is(e.cause, context.DeadlineExceeded) {
		return "the node at " + e.address + " is slow: it accepted the connection, but did not answer in time"
	}
	return fmt.Sprintf("lost the connection to the node at %s: %v", e.address, e.cause)
}

// Client talks to one node. It is a [Backend] whose errors are *Problem or wrap ErrUnreachable.
// Create it with Dial. It is safe for concurrent use. Each method waits until its context is
// done or, if the context has no deadline, slightly longer than the server's own timeout.
type Client struct {
	// Token, if not empty, is sent with each request; see [TokenStore]. Set it before the first
	// request.
	Token string

	address string
	base    string
	http    *http.Client
	tls     *tls.Config
	stale   atomic.Bool
}

var _ Backend = (*Client)(nil)

// Dial returns a client for the node at address, which is a unix socket (unix:/path or a plain
// path), http://host:port or host:port. It does not connect yet.
func Dial(address string) (*Client, error) {
	transport := &http.Transport{
		DialContext:           (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSHandshakeTimeout:   dialTimeout,
		ExpectContinueTimeout: dialTimeout,
		MaxIdleConns:          4,
		IdleConnTimeout:       30 * time.Second,
		// A socket or a loopback address is never behind a proxy.
		Proxy: nil,
	}
	c := &Client{http: &http.Client{Transport: transport}, tls: &tls.Config{MinVersion: tls.VersionTLS12}}
	transport.TLSClientConfig = c.tls
	path, isPath := socketPath(address)
	switch {
	case address == "":
		return nil, errors.New("no node address given")
	case isPath && path == "":
		return nil, fmt.Errorf("invalid address %q: the socket's path is missing; use unix:/path/to/fairlead.sock", address)
	case isPath:
		if len(path) > maxSocketPath {
			return nil, fmt.Errorf("socket path %s is %d bytes long; the limit is %d", path, len(path), maxSocketPath)
		}
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "unix", path)
		}
		c.address, c.base = "unix:"+path, "http://localhost"
		return c, nil
	case !strings.Contains(address, "://"):
		address = "http://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("invalid address %q: use unix:/path/to/fairlead.sock or http://host:port", address)
	}
	c.base = strings.TrimSuffix(u.Scheme+"://"+u.Host+u.Path, "/")
	c.address = c.base
	return c, nil
}

func socketPath(address string) (string, bool) {
	if rest, ok := strings.CutPrefix(address, "unix:"); ok {
		rest = strings.TrimPrefix(rest, "//")
		return rest, true
	}
	// No host name ends in .sock, and a DNS lookup would leak the path.
	return address, strings.HasPrefix(address, "/") || strings.HasPrefix(address, ".") || strings.HasSuffix(address, ".sock") && !strings.Contains(address, "://")
}

// Trust makes the client accept only nodes whose certificates are signed by a CA in the given
// PEM file. Call it before the first request.
func (c *Client) Trust(file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return fmt.Errorf("%s contains no PEM certificate", file)
	}
	c.tls.RootCAs = pool
	return nil
}

// Address returns the node's address, for use in messages.
func (c *Client) Address() string { return c.address }

// NoQuorum reports whether the latest response came from a node without a quorum, in which case
// it may be stale.
func (c *Client) NoQuorum() bool { return c.stale.Load() }

// Close frees idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

func get[T any](ctx context.Context, c *Client, path string, q url.Values) (T, error) {
	if len(q) > 0 {
		path += "?" + q.Encode()
	}
	var v T
	err := c.call(ctx, http.MethodGet, path, nil, &v)
	return v, err
}

// post sends a mutating request. The reply is not nil, even after an error.
func post[T any](ctx context.Context, c *Client, path string, body any) (*T, error) {
	var reply T
	return &reply, c.change(ctx, path, body, &reply)
}

// commandPath returns the path of a command for one of the objects that collection lists. The node
// validates the command, because it may know more commands than this client.
func commandPath(collection *route, name, command string) string {
	return collection.path() + "/" + url.PathEscape(name) + "/" + url.PathEscape(command)
}

// command sends a mutating request that has neither parameters nor a result.
func (c *Client) command(ctx context.Context, path string) error {
	return c.change(ctx, path, struct{}{}, &struct{}{})
}

// change sends a mutating request and passes ctx's deadline to the node.
func (c *Client) change(ctx context.Context, path string, body, reply any) error {
	if end, bounded := ctx.Deadline(); bounded {
		left := time.Until(end)
		if left -= min(replyMargin, left/5); left > 0 {
			separator := "?"
			if strings.Contains(path, "?") {
				separator = "&"
			}
			path += separator + "timeout=" + min(left, maxCommandTimeout).String()
		}
	}
	return c.call(ctx, http.MethodPost, path, body, reply)
}

// file returns the body of a response that is not JSON.
func (c *Client) file(ctx context.Context, method, path, kind string, body any) ([]byte, error) {
	resp, err := c.send(ctx, method, path, kind, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), kind) {
		return nil, c.notANode(resp)
	}
	data, err := io.ReadAll(resp.Body) // fails if the response is truncated
	if err != nil {
		return nil, c.unreachable(ctx, err, true)
	}
	return data, nil
}

// call sends a request and decodes the response.
func (c *Client) call(ctx context.Context, method, path string, body, into any) error {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, callTimeout)
		defer cancel()
	}
	resp, err := c.send(ctx, method, path, "application/json", body)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if !isJSON(resp) {
		return c.notANode(resp)
	}
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse+1))
	if err != nil {
		return c.unreachable(ctx, err, true)
	}
	if len(data) > maxResponse {
		return fmt.Errorf("the response from %s is larger than %d bytes", c.address, maxResponse)
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("decode the response from %s: %w; check that it is a Fairlead node of a compatible version", c.address, err)
	}
	return nil
}

// send returns the response to a successful request. The caller must close its body.
func (c *Client) send(ctx context.Context, method, path, accept string, body any) (*http.Response, error) {
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connected.Store(false) }, // a retry needs a new connection
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	req, err := newRequest(ctx, method, c.base+path, body)
	if err != nil {
		return nil, fmt.Errorf("request %s: %w", path, err)
	}
	req.Header.Set("Accept", accept)
	if c.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.Token)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.unreachable(ctx, err, connected.Load())
	}
	if resp.StatusCode/100 == 2 {
		c.stale.Store(resp.Header.Get(noQuorumHeader) != "")
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	return nil, c.problemOf(resp)
}

// newRequest sends body as JSON, unless it is nil or an upload.
func newRequest(ctx context.Context, method, address string, body any) (*http.Request, error) {
	if body == nil {
		return http.NewRequestWithContext(ctx, method, address, http.NoBody)
	}
	if upload, ok := body.(AdapterUpload); ok {
		return upload.request(ctx, address)
	}
	data, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	return req, nil
}

// unreachable wraps err in ErrUnreachable, unless the caller canceled the request.
func (c *Client) unreachable(ctx context.Context, err error, connected bool) error {
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		err = fmt.Errorf("timed out: %w", context.DeadlineExceeded)
	} else if ctx.Err() != nil {
		return ctx.Err()
	}
	// Strip the socket's placeholder URL, and avoid repeating the address.
	var op *url.Error
	if errors.As(err, &op) {
		err = op.Err
	}
	var dial *net.OpError
	if errors.As(err, &dial) && dial.Op == "dial" {
		err = dial.Err
	}
	if connected {
		return &unansweredError{c.address, err}
	}
	return fmt.Errorf("%w at %s: %w", ErrUnreachable, c.address, err)
}

func (c *Client) problemOf(resp *http.Response) error {
	if !isJSON(resp) {
		return c.notANode(resp)
	}
	p := &Problem{}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxProblem)).Decode(p); err != nil {
		return c.notANode(resp)
	}
	p.Status = resp.StatusCode
	if p.Title == "" {
		p.Title = http.StatusText(resp.StatusCode)
	}
	return p
}

func (c *Client) notANode(resp *http.Response) error {
	remedy := "check that it is a Fairlead node"
	if resp.StatusCode == http.StatusBadRequest && strings.HasPrefix(c.base, "http://") {
		remedy = "if the node has listen.http_tls set, use an https:// address"
	}
	return fmt.Errorf("%s returned %s with a body that is not JSON; %s", c.address, resp.Status, remedy)
}

func isJSON(resp *http.Response) bool {
	kind, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	return err == nil && (kind == "application/json" || kind == "application/problem+json")
}
