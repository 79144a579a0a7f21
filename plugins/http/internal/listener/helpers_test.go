package listener

import (
	"bufio"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type tree = map[string]any

var accepted = sdk.Answer{Outcome: sdk.Accepted, MessageID: "m1"}

// testAdapter waits longer for a location to start, because tests run on loaded machines.
func testAdapter() sdk.Adapter {
	return sdk.Adapter{Name: "http", Version: "0.0.0", Summary: "Test.", Receive: newReceiver(time.Minute), Context: Context}
}

// rig is a handler whose locations share one address.
type rig struct {
	*adaptertest.Handler
	t       *testing.T
	address string
	url     string
	client  *http.Client
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRig reserves an address without starting a handler.
func newRig(t *testing.T) *rig {
	t.Helper()
	port, release, err := freeport.Take(1)
	check(t, err)
	t.Cleanup(release)
	transport := &http.Transport{DisableCompression: true}
	t.Cleanup(transport.CloseIdleConnections)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	return &rig{t: t, address: address, url: "http://" + address, client: &http.Client{Transport: transport, Timeout: time.Minute}}
}

// start runs the location "in" at the path /in.
func start(t *testing.T, properties tree) *rig {
	t.Helper()
	r := newRig(t)
	r.run(r.endpoint("in", properties))
	return r
}

func (r *rig) run(endpoints ...adaptertest.Endpoint) {
	r.t.Helper()
	r.Handler = adaptertest.Start(r.t, testAdapter(), endpoints...)
}

func (r *rig) endpoint(name string, properties tree) adaptertest.Endpoint {
	all := tree{"listen": r.address, "path": "/" + name, "auth": "none"}
	maps.Copy(all, properties)
	return adaptertest.Endpoint{Name: name, Receive: true, Properties: all, MaxInFlight: 2, OfferInlineMax: maxInMemory}
}

// result is a response, or the error in its place.
type result struct {
	status int
	header http.Header
	body   string
	err    error
}

func resultOf(response *http.Response, err error) result {
	if err != nil {
		return result{err: err}
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return result{response.StatusCode, response.Header, string(body), err}
}

// post starts a request. headers alternates between names and values.
func (r *rig) post(path, body string, headers ...string) <-chan result {
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+path, strings.NewReader(body))
	check(r.t, err)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Add(headers[i], headers[i+1])
	}
	results, client := make(chan result, 1), r.client
	go func() { results <- resultOf(client.Do(request)) }()
	return results
}

// accept accepts the next request of a location, and returns it with its content.
func (r *rig) accept(location string) (adaptertest.Request, adaptertest.Part) {
	r.t.Helper()
	request := r.NextRequest(location)
	content, err := r.Take(location, request.Key)
	check(r.t, err)
	r.Answer(request, accepted)
	return request, content.Parts[0]
}

// deliver sends a request that must be accepted, and must be the location's next one.
func (r *rig) deliver(location, path, body string, headers ...string) adaptertest.Request {
	r.t.Helper()
	results := r.post(path, body, headers...)
	request, part := r.accept(location)
	if string(part.Content) != body {
		r.t.Fatalf("the message has %d bytes starting with %.40q, want %d starting with %.40q", len(part.Content), part.Content, len(body), body)
	}
	r.want(<-results, http.StatusAccepted, "")
	return request
}

// want checks a response's status and, unless code is empty, its problem.
func (r *rig) want(got result, status int, code string) result {
	r.t.Helper()
	var p struct {
		Code, Detail string
		Status       int
	}
	_ = json.Unmarshal([]byte(got.body), &p)
	isProblem := got.header.Get("Content-Type") == "application/problem+json" && p.Status == status && p.Code == code && p.Detail != ""
	if got.err != nil || got.status != status || code != "" && !isProblem {
		r.t.Errorf("got %+v, want %d %s", got, status, code)
	}
	if (status == http.StatusServiceUnavailable || status == http.StatusConflict) && got.header.Get("Retry-After") == "" {
		r.t.Errorf("status %d has no Retry-After", status)
	}
	return got
}

// rawConn is a connection for requests that a well-behaved client cannot send.
type rawConn struct {
	*net.TCPConn
	reader *bufio.Reader
}

// dial connects and sends text, with CRLF for each newline.
func (r *rig) dial(text string) *rawConn {
	r.t.Helper()
	c, err := net.Dial("tcp", r.address)
	check(r.t, err)
	r.t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(time.Minute))
	raw := &rawConn{c.(*net.TCPConn), bufio.NewReader(c)}
	raw.send(text)
	return raw
}

func (c *rawConn) send(text string) { io.WriteString(c, strings.ReplaceAll(text, "\n", "\r\n")) }

func (c *rawConn) result() result { return resultOf(http.ReadResponse(c.reader, nil)) }

func certificate(t *testing.T, issuer *certificates.Certificate, change func(*x509.Certificate)) *certificates.Certificate {
	t.Helper()
	c, err := certificates.New(issuer, change)
	check(t, err)
	return c
}

func tlsProperty(t *testing.T, c *certificates.Certificate) tree {
	t.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	check(t, err)
	return tree{"certificate": string(c.PEM()), "key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))}
}
