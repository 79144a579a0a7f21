package msmq

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const deployment = `
hosts: {intake: {clustered: true}}
receive_locations:
  orders:
    host: intake
    adapter: http
    endpoint: {listen: %[1]q, path: /orders, auth: bearer, callers: [{name: relay, token: %[2]s}], idempotency: {required: true}}
    to: [recorder]
  loop:
    host: intake
    adapter: http
    endpoint: {listen: %[1]q, path: /loop, auth: bearer, callers: [{name: relay, token: %[2]s}]}
    to: [labeled]
  resent: {host: intake, adapter: file, schedule: {every: 100ms}, endpoint: {directory: %[5]q}, to: [resending]}
  held: {host: intake, adapter: file, schedule: {every: 100ms}, endpoint: {directory: %[6]q}, to: [suspending]}
send_ports:
  recorder: {host: intake, adapter: http, endpoint: {url: %[3]q}}
  labeled:
    host: intake
    adapter: http
    endpoint: {url: "http://%[4]s/out/?label={{http.query.label}}&correlation_id={{http.query.correlation_id}}", auth: bearer, token: %[2]s}
  resending: {host: intake, adapter: http, retry: {interval: 1s}, endpoint: {url: "http://%[4]s/out/", auth: bearer, token: %[2]s}}
  suspending: {host: intake, adapter: http, in_doubt: suspend, endpoint: {url: "http://%[4]s/out/", auth: bearer, token: %[2]s}}
`

// fixture is a cluster that the subtests use in turn, each with a new machine.
type fixture struct {
	*machine
	cluster                   *testcluster.Cluster
	destination               *recorder
	nodeAddress, relayAddress string
	resentDir, heldDir        string
}

const withPoisonQueue = `poisonQueue=".\poison"`

func fromQueue(url, more string) string {
	return fmt.Sprintf(`<fromQueue queue=".\in" url=%q %s/>`, url, more)
}

func (f fixture) orders(more string) string {
	return writeConfig(f.t, fromQueue("http://"+f.nodeAddress+"/orders", more))
}

func (f fixture) toQueue() string {
	return `<toQueue queue=".\out" listen="http://` + f.relayAddress + `/out/"/>`
}

func TestRelay(t *testing.T) {
	program := compile(t)
	f := fixture{destination: newRecorder(t), nodeAddress: freeAddress(t), relayAddress: freeAddress(t), resentDir: t.TempDir(), heldDir: t.TempDir()}
	// The lease is long, because losing it during a send would repeat a request that the subtests count.
	f.cluster = testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"))
	f.cluster.MustDeploy(t, fmt.Sprintf(deployment, f.nodeAddress, token, f.destination.URL, f.relayAddress, f.resentDir, f.heldDir), "intake")
	run := func(name string, test func(*testing.T, fixture)) {
		t.Run(name, func(t *testing.T) {
			f.machine = newMachine(t, program)
			test(t, f)
		})
	}
	run("crashes while reading", testCrashesWhileReading)
	run("two relays", testTwoRelays)
	run("poison message", testPoisonMessage)
	run("forgotten key", testForgottenKey)
	run("outages keep the message", testOutages)
	run("round trip", testRoundTrip)
	run("crashes while writing", testCrashesWhileWriting)
	run("bad requests", testBadRequests)
	run("bad settings", testBadSettings)
	run("failover", testFailover)
}

func testCrashesWhileReading(t *testing.T, f fixture) {
	config := f.orders("")
	f.put("1", "2")
	for _, step := range []string{"after-peek", "before-remove", "after-remove"} {
		f.crash(config, step)
	}
	relays := make(chan *relay, 1)
	f.destination.hooks <- func() { (<-relays).kill() }
	relays <- f.start(config)
	f.destination.expect(t, "1", "2")
	f.expect("in", "2")

	f.write("fail-before-remove", "")
	f.put("3")
	f.start(config)
	f.expect("in")
	f.destination.expect(t, "3")
}

func testTwoRelays(t *testing.T, f fixture) {
	f.start(f.orders("")).awaitLog("started")
	f.start(f.orders("")).awaitLog("started")
	bodies := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	f.put(bodies...)
	f.expect("in")
	f.destination.expect(t, bodies...)
}

func testPoisonMessage(t *testing.T, f fixture) {
	f.put("bad", "good")
	f.start(f.orders("")).awaitLog("422 rejected; it blocks the queue").kill()
	f.expect("in", "bad", "good")

	config := f.orders(withPoisonQueue)
	f.crash(config, "before-move")
	f.start(config)
	f.expect("in")
	f.expect("poison", "bad")
	f.destination.expect(t, "good")
}

// pendingFile returns the path of a relay's state, and the ID in it.
func pendingFile(t *testing.T, config string) (path, id string) {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(config), "state", "*"))
	data, err := os.ReadFile(strings.Join(files, ""))
	must(t, err)
	id, _, _ = strings.Cut(string(data), "\n")
	return files[0], id
}

func testForgottenKey(t *testing.T, f fixture) {
	config := f.orders(withPoisonQueue)
	f.put("old")
	f.crash(config, "before-remove")
	path, id := pendingFile(t, config)
	must(t, os.WriteFile(path, []byte(id+time.Now().UTC().Add(-23*time.Hour).Format("\n2006-01-02T15:04:05\n")), 0o600))
	f.write("in/1", "\n\nurgent")
	f.start(config).awaitLog("is in doubt")
	f.expect("in")
	f.expect("poison", "old")
	f.destination.expect(t, "old", "urgent")
}

func testOutages(t *testing.T, f fixture) {
	portal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "Please sign in") }))
	defer portal.Close()
	secure := httptest.NewTLSServer(f.destination)
	defer secure.Close()
	pin := func(data []byte) string { return fmt.Sprintf(`certificateSha256="%x"`, sha256.Sum256(data)) }
	wrongToken := f.orders(withPoisonQueue)
	must(t, os.WriteFile(filepath.Join(filepath.Dir(wrongToken), "token"), []byte(token+"x"), 0o600))
	f.put("1")
	for _, c := range []struct {
		config, log string
		inDoubt     bool
	}{
		{wrongToken, " 401 ", false},
		{writeConfig(t, fromQueue("http://"+freeAddress(t), withPoisonQueue)), "ConnectFailure", false},
		{writeConfig(t, fromQueue(secure.URL, "")), "TrustFailure", false},
		{writeConfig(t, fromQueue(secure.URL, pin(nil))), "TrustFailure", false},
		{writeConfig(t, fromQueue(portal.URL, withPoisonQueue)), "not an answer from Fairlead", true},
	} {
		r := f.start(c.config).awaitLog(c.log)
		await.Until(t, fmt.Sprint("in doubt is ", c.inDoubt, " after ", c.log), func() bool {
			_, id := pendingFile(t, c.config)
			return (id != "") == c.inDoubt
		})
		r.kill()
		f.expect("in", "1")
	}
	f.start(writeConfig(t, fromQueue(secure.URL, pin(secure.Certificate().Raw))))
	f.expect("in")
	f.destination.expect(t, "1")
}

func testRoundTrip(t *testing.T, f fixture) {
	const label = "Größe 注文 a+b&c=%41?#\t"
	largest := strings.Repeat("\x00\xff", maxBody/2)
	f.putWith(label, correlationID, "1")
	f.put("", largest, largest+"x", "2")
	f.start(writeConfig(t, f.toQueue()+fromQueue("http://"+f.nodeAddress+"/loop", withPoisonQueue)))
	f.expect("in")
	f.expect("out", label+"\n"+correlationID+"\n1", "", largest, "2")
	f.expect("poison", largest+"x")
}

func testCrashesWhileWriting(t *testing.T, f fixture) {
	config := writeConfig(t, f.toQueue())
	send := func(dir, body string) { must(t, testcluster.PutFile(filepath.Join(dir, body), []byte(body), 0o600)) }
	send(f.resentDir, "resent")
	f.crash(config, "before-send")
	f.crash(config, "after-send")
	r := f.start(config)
	f.expect("out", "resent", "resent")
	await.Until(t, "the file is removed", func() bool {
		_, err := os.Stat(filepath.Join(f.resentDir, "resent"))
		return err != nil
	})

	f.write("kill-after-send", "")
	send(f.heldDir, "held")
	await.Receive(t, "the relay crashes", r.exited)
	f.start(config)
	send(f.heldDir, "next")
	client, err := f.cluster.Nodes[0].Client()
	must(t, err)
	await.Until(t, "the message is suspended", func() bool {
		list, err := client.Messages(t.Context(), api.MessageFilter{State: api.MessageSuspended})
		return err == nil && len(list.Messages) == 1
	})
	f.expect("out", "resent", "resent", "held", "next")
}

func testBadRequests(t *testing.T, f fixture) {
	f.start(writeConfig(t, f.toQueue())).awaitLog("started")
	check := func(query, bearer string, want int) {
		t.Helper()
		if got := post(t, "http://"+f.relayAddress+"/out/?"+query, bearer, "1"); got != want {
			t.Errorf("query %q: got status %d, want %d", query, got, want)
		}
	}
	check("", "", 401)
	check("", token+"x", 401)
	for _, query := range []string{"priority=8", "correlation_id=17", "body_type=x", "other=1", "label=" + strings.Repeat("x", 250)} {
		check(query, token, 400)
	}
	conn, err := net.Dial("tcp", f.relayAddress)
	must(t, err)
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(await.Limit))
	fmt.Fprintf(conn, "POST /out/ HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: 9\r\n\r\nhalf", f.relayAddress, token)
	conn.(*net.TCPConn).CloseWrite()
	io.Copy(io.Discard, conn)
	f.expect("out")

	f.write("fail-after-send", "")
	check("", token, 500)
	must(t, os.RemoveAll(filepath.Join(f.dir, "out")))
	check("", token, 503)
}

func testBadSettings(t *testing.T, f fixture) {
	for want, entry := range map[string]string{
		"would expose the token":  fromQueue(strings.Replace(f.destination.URL, "127.0.0.1", "localhost", 1), ""),
		"cannot have credentials": fromQueue("http://a:"+token+"@"+f.nodeAddress, ""),
		"unknown attribute token": fromQueue(f.destination.URL, `token="`+token+`"`),
		"must be a local queue":   fromQueue(f.destination.URL, `poisonQueue="poison"`),
		"tokenFile must name":     strings.Replace(f.toQueue(), "/>", "></toQueue>", 1),
	} {
		if await.Receive(t, "the relay exits", f.start(writeConfig(t, entry)).awaitLog(want).exited) == nil {
			t.Errorf("%s: exit status 0", want)
		}
	}
}

// The new owner must know the key of a message that the old one accepted.
func testFailover(t *testing.T, f fixture) {
	config := writeConfig(t, fromQueue("http://"+freeAddress(t)+"/orders http://"+f.nodeAddress+"/orders", withPoisonQueue))
	f.put("1", "2")
	f.crash(config, "before-remove")
	must(t, f.cluster.Node(f.cluster.AwaitOwner(t, "intake", "")).Kill())
	f.start(config)
	f.expect("in")
	f.expect("poison")
	f.destination.expect(t, "1", "2")
}
