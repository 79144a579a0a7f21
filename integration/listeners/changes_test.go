package listeners

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const changingListeners = `
hosts: {h: {clustered: true}}
receive_locations:
  http:
    host: h
    adapter: http
    keep: cluster
    to: [out]
    endpoint:
      listen: %[1]q
      auth: bearer
      read_timeout: 10m
      max_body_size: %[5]d
      callers: [{name: acme, token: "${secret:steady}"}, {name: other, token: "${secret:token}"}]
  as2:
    host: h
    adapter: as2
    to: [out]
    endpoint:
      listen: %[2]q
      id: SHOP
      identity: ${secret:identity}
      read_timeout: 10m
      max_size: %[5]d
      partners: [{id: ACME, allow_unsigned: true, allow_unencrypted: true}]
  mllp: {host: h, adapter: mllp, to: [out], endpoint: {listen: %[3]q, allow: ["${secret:network}"], timeout: 10m, max_size: %[5]d}}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %[4]q, name: "{{fairlead.id}}"}}
`

const steadyToken = "0123456789abcdef0123456789"

// caller has one connection, and never repeats a request.
type caller struct {
	net.Conn
	replies  *bufio.Reader
	protocol string
}

func dialCaller(protocol, address string) (*caller, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	return &caller{conn, bufio.NewReader(conn), protocol}, conn.SetDeadline(time.Now().Add(10 * time.Minute))
}

func (c *caller) request(id string, size int) string {
	body := "MSH|^~\\&|A|B|C|D|20270101||ADT^A01|" + id + "|P|2.5\rNTE|" + strings.Repeat("x", size) + "\r"
	if c.protocol == "mllp" {
		return "\x0b" + body + "\x1c\r"
	}
	const format = "POST / HTTP/1.1\r\nHost: in\r\nAuthorization: Bearer %s\r\nAS2-From: ACME\r\nAS2-To: SHOP\r\n" +
		"Message-ID: <%s>\r\nIdempotency-Key: %[2]s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s"
	return fmt.Sprintf(format, steadyToken, id, len(body), body)
}

// send writes a request or its rest, and returns an error unless it is accepted.
func (c *caller) send(text string) error {
	if _, err := io.WriteString(c, text); err != nil {
		return err
	}
	if c.protocol == "mllp" {
		if ack, err := c.replies.ReadString(0x1c); !strings.Contains(ack, "MSA|AA") {
			return fmt.Errorf("got %q, %v", ack, err)
		}
		return nil
	}
	response, err := http.ReadResponse(c.replies, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode/100 != 2 {
		return fmt.Errorf("got %s %s", response.Status, body)
	}
	return nil
}

func sendOnce(protocol, address, id string, size int) error {
	c, err := dialCaller(protocol, address)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.send(c.request(id, size))
}

func TestChangesRefuseNoRequest(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: twenty deployments")
	}
	solo.Require(t) // senders wait only five seconds for a restarting listener's store
	const uploadSize, smallLimit = 8000, 4096
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http", "as2", "mllp"), testcluster.QueueServers)
	cli := c.CLI(t, c.Nodes[0])
	dir, out := t.TempDir(), t.TempDir()
	addresses := map[string]string{"http": adaptertest.FreeAddress(t), "as2": adaptertest.FreeAddress(t), "mllp": adaptertest.FreeAddress(t)}
	cli.Run("certificate", "create", filepath.Join(dir, "shop"))
	identity, err := os.ReadFile(filepath.Join(dir, "shop.pem"))
	check(t, err)
	file := func(content string) string {
		name := filepath.Join(dir, "input.yaml")
		check(t, os.WriteFile(name, []byte(content), 0o600))
		return name
	}
	change := func(round, maxSize int) {
		cli.Run("secret", "set", "token", file(fmt.Sprint(steadyToken, round)))
		cli.Run("secret", "set", "identity", file(fmt.Sprintf("%d\n%s", round, identity)))
		cli.Run("secret", "set", "network", file(fmt.Sprint("127.0.0.0/", 8+round)))
		cli.Run("deploy", file(fmt.Sprintf(changingListeners, addresses["http"], addresses["as2"], addresses["mllp"], out, maxSize)))
	}
	cli.AwaitSuccess("secret", "set", "steady", file(steadyToken))
	change(0, 2*uploadSize)

	sending, stop := context.WithCancel(t.Context())
	var senders sync.WaitGroup
	defer senders.Wait()
	defer stop()
	var sent atomic.Int64
	nextID := func() string { return fmt.Sprint("order-", sent.Add(1)) }
	for protocol, address := range addresses {
		first := nextID()
		await.Success(t, await.Limit, func() error { return sendOnce(protocol, address, first, 1) })
		slow, err := dialCaller(protocol, address)
		check(t, err)
		upload := slow.request(nextID(), uploadSize)
		_, err = io.WriteString(slow, upload[:uploadSize/2])
		check(t, err)
		steady, err := dialCaller(protocol, address)
		check(t, err)
		senders.Go(func() {
			defer slow.Close()
			defer steady.Close()
			for sending.Err() == nil && !t.Failed() {
				if err := steady.send(steady.request(nextID(), 1)); err != nil {
					t.Errorf("%s, on an open connection: %v", protocol, err)
				}
				if err := sendOnce(protocol, address, nextID(), 1); err != nil {
					t.Errorf("%s, on a new connection: %v", protocol, err)
				}
			}
			if err := slow.send(upload[uploadSize/2:]); err != nil {
				t.Errorf("%s: the upload did not finish under the old limit: %v", protocol, err)
			}
			if steady.send(steady.request("oversized-"+protocol, uploadSize)) == nil {
				t.Errorf("%s: an open connection still has the old limit", protocol)
			}
		})
	}
	for round := 1; round <= 20; round++ {
		change(round, smallLimit+round)
	}
	stop()
	senders.Wait()
	for done := 0; done < int(sent.Load()); done = len(delivered(t, out)) { // a caller's backlog leaves one message at a time
		await.Until(t, "another stored request is delivered", func() bool { return len(delivered(t, out)) > done })
	}
	if got := len(delivered(t, out)); got != int(sent.Load()) {
		t.Errorf("%d of %d requests were delivered", got, sent.Load())
	}
	t.Logf("%d requests", sent.Load())
	for protocol := range addresses {
		cli.AwaitOutput("discarded", "message", "list", "--history", "--search", "oversized-"+protocol)
	}
}
