package operations

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const rehearsed = `
notify: {url: "HOOK/application"}
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [enqueue]}
  web: {host: h, adapter: http, endpoint: {listen: "LISTEN", path: /, auth: none}, keep: cluster, to: [out]}
send_ports:
  enqueue: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

// anotherApplication has a location that is not in the backup, so a restore does not hold it.
const anotherApplication = `
application: added
receive_locations:
  in: {adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {adapter: file, endpoint: {directory: DIR/out}}
`

// startWebhook returns a webhook's URL, and a function that returns all its requests.
func startWebhook(t *testing.T) (url string, received func() string) {
	var mu sync.Mutex
	var requests strings.Builder
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(&requests, "%s %s\n", r.URL.Path, body)
	}))
	t.Cleanup(server.Close)
	return server.URL, func() string {
		mu.Lock()
		defer mu.Unlock()
		return requests.String()
	}
}

func TestRehearsalIsIsolatedAndCanBeInspected(t *testing.T) {
	t.Parallel()
	hook, notifications := startWebhook(t)
	a, b, c, test := newQueueMachine(t), newQueueMachine(t), newQueueMachine(t), newQueueMachine(t)
	port, release, err := freeport.Take(1)
	a.noError(err)
	t.Cleanup(release)
	listen := fmt.Sprint("127.0.0.1:", port)

	startProduction(a, b, c)
	a.Run("cluster", "set", "queue_server.enabled=true", "queue_server.servers=3", "notify.url="+hook+"/cluster")
	a.AwaitOutput("QUEUES", "queue", "list")
	in, out := a.folder("in"), a.folder("out")
	a.deploy(strings.NewReplacer("HOOK", hook, "LISTEN", listen).Replace(rehearsed))
	a.Run("secret", "set", "partner", a.file("password", "canary-5d1e"))
	a.Run("token", "create", "reader", "--queues", "orders:get")
	a.Run("port", "stop", "out")
	in.put("queued")
	in.has()
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Timeout)
	defer cancel()
	if r := testhttp.PostUntilDecided(ctx, testhttp.NewClient(t), "http://"+listen+"/", "key", "a stored request"); r.Status != http.StatusAccepted {
		t.Fatalf("the request was not stored: %+v", r)
	}
	a.AwaitOutput(" web ", "message", "list", "--location", "web")
	message := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(a.Run("message", "list", "--location", "web", "-o", "json"))
	backup := a.backUp()
	a.Run("host", "stop", "h") // from now on, only the rehearsal could listen or deliver

	test.usualNodeFile(a)
	test.refuses("--rehearsal", "restore", backup)
	test.Run("restore", backup, "--rehearsal")
	test.folder("in").put("untouched")
	test.folder("out")
	for range 2 {
		test.Stop()
		test.startHeld("FAIRLEAD_CLUSTER__JOIN=" + a.Address(0))
		test.AwaitOutput("cluster edi (REHEARSAL)", "status")
		test.AwaitOutput("orders", "queue", "list")
		test.AwaitOutput("content of queued", "queue", "peek", "orders", "1")
		test.AwaitOutput("a stored request", "message", "content", message)
		test.AwaitOutput("partner", "secret", "list")
		test.AwaitOutput("default", "application", "list")
		test.Run("port", "start", "out")
		test.deploy(anotherApplication)
	}
	for _, command := range []string{"notify test", "notify test --application default", "backup copy.age", "cluster token create", "cluster rotate-keys", "host drill h"} {
		test.refuses("restore rehearsal", strings.Fields(command)...)
	}

	// The rehearsal's own alert is older than this one, so it would have been sent first.
	test.AwaitOutput("restore rehearsal", "events")
	c.deploy(anotherApplication) // its directories do not exist
	await.Success(t, testcluster.Timeout, func() error {
		if got := notifications(); !strings.Contains(got, "added") {
			return fmt.Errorf("production has not reported the missing directory: %s", got)
		}
		return nil
	})
	if got := notifications(); strings.Contains(got, test.Name) {
		t.Errorf("the rehearsal sent a notification: %s", got)
	}
	if conn, err := net.DialTimeout("tcp", listen, testcluster.Timeout); err == nil {
		conn.Close()
		t.Error("the rehearsal has opened the listener")
	}
	if status, _ := test.Try("status", "-o", "json"); strings.Contains(status, `"critical"`) {
		t.Errorf("the rehearsal has a critical alert: %s", status)
	}
	out.has()
	test.folder("in").has("untouched")
	for _, m := range []*machine{a, b, c} {
		m.logLacks(test.Name, "another cluster")
	}
}

func TestRehearsalOnANewMachineKeepsHTTPS(t *testing.T) {
	t.Parallel()
	production, test := newMachine(t), newMachine(t)
	production.Init("edi")
	production.startHeld("FAIRLEAD_LISTEN__HTTP_TLS=true")
	test.Create("restore", production.backUp(), "--rehearsal")
	test.startHeld()
	test.AwaitOutput(`"rehearsal": true`, "status", "-o", "json")

	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(production.readFile("data/tls/ca.pem")))
	client := &http.Client{Timeout: testcluster.Timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}}
	defer client.CloseIdleConnections()
	response, err := client.Get("https://" + test.Address(2) + "/v1/status")
	test.noError(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("an anonymous request gets %s", response.Status)
	}
}
