package listeners

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const revocableListener = `
hosts: {h: {clustered: true, drain_timeout: %s}}
receive_locations:
  in: {host: h, adapter: %s, to: [out], endpoint: {listen: %q, %s}, %s}
send_ports:
  out: {host: h, adapter: http, endpoint: {url: %q}}
`

// revocable is a listener that admits senders by the secret "access". Its destination holds the
// message "slow" until release is called.
type revocable struct {
	t                 *testing.T
	protocol, address string
	setAccess         func(value string)
	deploy            func(reference string)
	awaitLog          func(text string)
	release           func()
	flow              string       // further settings of the location
	holding           atomic.Int64 // how often the destination got "slow"
	abandoned         atomic.Bool  // it got "abandoned"
}

func startRevocable(t *testing.T, protocol, drainTimeout string) *revocable {
	if testing.Short() {
		t.Skip("slow: starts a node")
	}
	t.Parallel()
	released := make(chan struct{})
	r := &revocable{t: t, protocol: protocol, address: adaptertest.FreeAddress(t), release: sync.OnceFunc(func() { close(released) })}
	destination := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		if strings.Contains(string(body), "|abandoned|") {
			r.abandoned.Store(true)
		}
		if strings.Contains(string(body), "|slow|") {
			r.holding.Add(1)
			<-released
		}
	}))
	t.Cleanup(destination.Close)
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "http", "mllp"))
	t.Cleanup(r.release)
	cli := c.CLI(t, c.Nodes[0])
	file := func(content string) string {
		name := filepath.Join(t.TempDir(), "input.yaml")
		check(t, os.WriteFile(name, []byte(content), 0o600))
		return name
	}
	settings, access := "auth: bearer, read_timeout: 10m, callers: [{name: acme, token: %q}]", steadyToken
	if protocol == "mllp" {
		settings, access = "allow: [%q]", "127.0.0.1"
	}
	r.setAccess = func(value string) { cli.AwaitSuccess("secret", "set", "access", file(value)) }
	r.deploy = func(reference string) {
		cli.Run("deploy", file(fmt.Sprintf(revocableListener, drainTimeout, protocol, r.address, fmt.Sprintf(settings, reference), r.flow, destination.URL)))
	}
	r.awaitLog = func(text string) {
		await.Until(t, "the node logs "+text, func() bool {
			log, _ := os.ReadFile(c.Nodes[0].LogFile())
			return strings.Contains(string(log), text)
		})
	}
	r.setAccess(access)
	r.deploy("${secret:access}")
	await.Success(t, await.Limit, func() error { return sendOnce(protocol, r.address, "first", 1) })
	return r
}

// connect returns a connection that the listener has admitted.
func (r *revocable) connect() *caller {
	c, err := dialCaller(r.protocol, r.address)
	check(r.t, err)
	r.t.Cleanup(func() { c.Close() })
	check(r.t, c.send(c.request("first", 1)))
	return c
}

func (r *revocable) write(c *caller, text string) {
	_, err := io.WriteString(c, text)
	check(r.t, err)
}

// hold returns a caller whose message is at the destination until release is called.
func (r *revocable) hold() *caller {
	slow := r.connect()
	r.write(slow, slow.request("slow", 1))
	await.Until(r.t, "the destination holds a message", func() bool { return r.holding.Load() == 1 })
	return slow
}

func TestEndpointChangeWaitsForNoDeliveryAndCutsNone(t *testing.T) {
	for protocol, access := range map[string]string{"http": "new-" + steadyToken, "mllp": "127.0.0.2"} {
		t.Run(protocol, func(t *testing.T) {
			const drainTimeout = time.Second
			r := startRevocable(t, protocol, drainTimeout.String())
			revoked, renewed := r.connect(), r.connect()
			slow := r.hold()
			r.setAccess(access)
			r.awaitLog("restarting changed endpoints")
			changed := time.Now()
			if revoked.send(revoked.request("revoked", 1)) == nil {
				t.Error("a revoked sender was accepted")
			}
			await.Until(t, "the drain timeout is over", func() bool {
				if protocol == "http" {
					check(t, renewed.send(strings.Replace(renewed.request(rand.Text(), 1), steadyToken, access, 1)))
				}
				return time.Since(changed) > 3*drainTimeout
			})
			r.release()
			check(t, slow.send(""))
			if n := r.holding.Load(); n != 1 {
				t.Errorf("the slow message was sent %d times", n)
			}
		})
	}
}

func TestRequestThatMustWaitForADrainIsRefused(t *testing.T) {
	for protocol, refusal := range map[string]string{"http": "503", "mllp": "MSA|AR"} {
		t.Run(protocol, func(t *testing.T) {
			r := startRevocable(t, protocol, "10m")
			waiting := r.connect()
			slow := r.hold()
			r.flow = "max_in_flight: 7"
			r.deploy("${secret:access}")
			r.awaitLog("restarting changed endpoints as they finish")
			if err := waiting.send(waiting.request("waiting", 1)); !strings.Contains(fmt.Sprint(err), refusal) {
				t.Errorf("got %v, want %s", err, refusal)
			}
			r.release()
			check(t, slow.send(""))
			await.Success(t, await.Limit, func() error { return sendOnce(protocol, r.address, "last", 1) })
		})
	}
}

func TestRequestWhoseCallerHasLeftIsNotAccepted(t *testing.T) {
	r := startRevocable(t, "http", "10m")
	leaving := r.connect()
	slow := r.hold()
	r.flow = "max_in_flight: 7"
	r.deploy("${secret:access}")
	r.awaitLog("restarting changed endpoints as they finish")
	r.write(leaving, leaving.request("abandoned", 1))
	check(t, leaving.Conn.(*net.TCPConn).CloseWrite()) // the listener sees the same as after Close
	r.release()
	check(t, slow.send(""))
	if _, err := io.Copy(io.Discard, leaving); err != nil || r.abandoned.Load() {
		t.Errorf("got %v; the destination has the request: %t", err, r.abandoned.Load())
	}
}

func TestFailedChangeFinishesOnlyTheUploadsInProgress(t *testing.T) {
	for _, protocol := range []string{"http", "mllp"} {
		t.Run(protocol, func(t *testing.T) {
			r := startRevocable(t, protocol, "2m")
			uploading, revoked := r.connect(), r.connect()
			upload := uploading.request("upload", 1<<19)
			r.write(uploading, upload[:1000])
			r.deploy("${file:" + filepath.Join(t.TempDir(), "missing") + "}")
			r.awaitLog("endpoint rejected")
			if revoked.send(revoked.request("revoked", 1)) == nil {
				t.Error("a revoked sender was accepted")
			}
			check(t, uploading.send(upload[1000:]))
			r.deploy("${secret:access}")
			await.Success(t, await.Limit, func() error { return sendOnce(protocol, r.address, "last", 1) })
		})
	}
}

func TestStalledUploadDelaysAFixOnlyForTheDrainTimeout(t *testing.T) {
	r := startRevocable(t, "http", "2s")
	stalled := r.connect()
	r.write(stalled, stalled.request("upload", 2000)[:1000])
	r.deploy("${file:" + filepath.Join(t.TempDir(), "missing") + "}")
	r.deploy("${secret:access}")
	await.Success(t, await.Limit, func() error { return sendOnce("http", r.address, "last", 1) })
}
