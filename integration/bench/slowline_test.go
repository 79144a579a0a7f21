package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

const (
	fastLine, slowLine = 20 << 20, 200 << 10
	// A source has smallCount messages of lineMessageSize, and then largeCount large ones.
	smallCount, largeCount = 2500, 24
	lineMessageSize        = 30 << 10
	// brokerLimit fits in the default limit of Kafka and JetStream.
	brokerLimit = 900 << 10
)

// lineFlow returns a flow with one end behind a proxy.
type lineFlow func(t *testing.T, message func(i int) []byte) (flow, *delayproxy.Proxy)

// TestSlowLine covers each adapter that has a line and gets more than 16 messages in flight.
func TestSlowLine(t *testing.T) {
	for _, c := range []struct {
		name  string
		large int
		start lineFlow
	}{
		{"to-ftp", 50 << 20, lineToFTP},
		{"to-postgres", 8 << 20, lineToPostgres},
		{"to-postgres-shared", 8 << 20, lineToSharingPostgres},
		{"to-kafka", brokerLimit, lineToKafka},
		{"to-jetstream", brokerLimit, lineToJetStream},
		{"from-sftp", 8 << 20, lineFromSFTP},
		{"from-imap", 8 << 20, lineFromMailbox("imap", 2)},
		{"from-pop3", 8 << 20, lineFromMailbox("pop3", 0)},
		{"from-kafka", brokerLimit, lineFromKafka},
		{"from-jetstream", brokerLimit, lineFromJetStream},
	} {
		t.Run(c.name, func(t *testing.T) {
			cluster := testcluster.Start(t, 3, testcluster.Failover)
			f, line := c.start(t, func(i int) []byte {
				if i < smallCount {
					return numbered(i, lineMessageSize)
				}
				return numbered(i, c.large)
			})
			slowDownAndKill(t, cluster, f, line, c.large)
		})
	}
}

func slowDownAndKill(t *testing.T, c *testcluster.Cluster, f flow, line *delayproxy.Proxy, large int) {
	var spooled int64
	awaitMore := func(n int, phase string) {
		t.Helper()
		start, before := time.Now(), f.count()
		want := min(before+n, smallCount+largeCount)
		arrived := await.Every(t.Context(), 100*time.Millisecond, 6*time.Minute, func() bool {
			for _, node := range c.Nodes {
				spooled = max(spooled, datadir.Usage(filepath.Join(node.Dir, "data", "spool")))
			}
			return f.count() >= want
		})
		t.Logf("%s: %d messages in %v", phase, f.count()-before, time.Since(start).Round(time.Second))
		if !arrived {
			t.Fatalf("%s: %d messages have arrived, want %d", phase, f.count(), want)
		}
	}
	line.SetBandwidth(fastLine)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations: {in: {host: h, %s, steps: [{step: set, with: {properties: {seen: '"yes"'}}}], to: [out]}}
send_ports: {out: {host: h, %s}}
`, f.receive, f.send), "h")
	c.AwaitStatus(t, "a wide window", func(s *api.Status) bool { return s.ReceiveLocations[0].MaxInFlight > 16 })
	awaitMore(1000, "fast")
	line.SetBandwidth(slowLine)
	awaitMore(200, "slow")
	if s, err := c.Status(t.Context()); err != nil || s.SendPorts[0].Resent > 0 {
		t.Errorf("the slow line has left messages in doubt: %+v, %v", s, err)
	}
	mustSucceed(t, c.Node(c.AwaitOwner(t, "h", "")).Kill())
	// A POP3 location first reads the delivered emails again, which it had not deleted yet.
	awaitMore(150, "slow, after the kill")
	line.SetBandwidth(100 * fastLine)
	awaitMore(smallCount+largeCount, "large")
	if got := tallyOf(f.contents()); got != (tally{distinct: smallCount + largeCount}) {
		t.Errorf("delivered %+v", got)
	}
	t.Logf("spooled at most %.1f large messages", float64(spooled)/float64(large))
	// A broker's messages also stay spooled until it confirms their removal.
	if large > brokerLimit && spooled > int64(17*large) {
		t.Errorf("the spool held %d bytes, which is more than 16 messages", spooled)
	}
}

func writeMessages(t *testing.T, dir, header string, message func(int) []byte) {
	for i := range smallCount + largeCount {
		path := filepath.Join(dir, fmt.Sprintf("1700000000.M%06d.test", i))
		mustSucceed(t, os.WriteFile(path, append([]byte(header), message(i)...), 0o644))
		mustSucceed(t, testserver.Chown(path))
	}
}

func folderSource(t *testing.T, message func(int) []byte) string {
	dir := t.TempDir()
	writeMessages(t, dir, "", message)
	return fmt.Sprintf("adapter: file, endpoint: {directory: %q, %s}", dir, completeFiles)
}

func lineToFTP(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	s := testserver.Start(t, "vsftpd", testserver.TransferLogOnly)
	line := delayproxy.Start(t, delayproxy.Config{Target: s.Address(0), FTP: true})
	f := intoFolder(t, s.Folder(t, "out"))
	f.receive = folderSource(t, message)
	f.send = fmt.Sprintf("adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: out}", line.Address)
	return f, line
}

func lineToPostgres(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	address := testserver.Start(t, "postgres").Address(0)
	line := delayproxy.Start(t, delayproxy.Config{Target: address})
	f := intoPostgres(t, address)(flow{}, 0)
	f.receive = folderSource(t, message)
	f.send = strings.Replace(f.send, address, line.Address, 1)
	return f, line
}

func lineToSharingPostgres(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	f, line := lineToPostgres(t, message)
	f.send = strings.Replace(f.send, "driver:", "share_transactions: true, driver:", 1)
	return f, line
}

func lineFromSFTP(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	s, properties := testserver.StartSFTP(t)
	writeMessages(t, s.Folder(t, "in"), "", message)
	line := delayproxy.Start(t, delayproxy.Config{Target: s.Address(0)})
	f := intoFolder(t, t.TempDir())
	f.receive = fmt.Sprintf("adapter: sftp, endpoint: {%s, directory: in, %s}", strings.Replace(properties, s.Address(0), line.Address, 1), completeFiles)
	return f, line
}

// lineFromMailbox takes the position of the protocol's port among Dovecot's.
func lineFromMailbox(protocol string, port int) lineFlow {
	return func(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
		s := testserver.Start(t, "dovecot")
		writeMessages(t, filepath.Join(s.Data, "new"), "From: a@example.org\r\nSubject: Order\r\n\r\n", message)
		line := delayproxy.Start(t, delayproxy.Config{Target: s.Address(port)})
		f := intoFolder(t, t.TempDir())
		f.receive = fmt.Sprintf("adapter: %s, endpoint: {address: %q, user: tester, password: secret, after_delivery: delete}", protocol, line.Address)
		return f, line
	}
}

func startFarKafka(t *testing.T) (realKafka, *delayproxy.Proxy) {
	port, release, err := freeport.Take(1)
	mustSucceed(t, err)
	t.Cleanup(release)
	far := fmt.Sprint("127.0.0.1:", port)
	line := delayproxy.Start(t, delayproxy.Config{Target: far})
	return startRealKafka(t, "FAR="+far, "PROXY="+line.Address, "EXTRA=compression.type=uncompressed"), line
}

func lineToKafka(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	k, line := startFarKafka(t)
	f := k.into(t, k.source(t, smallCount+largeCount, message))
	f.send = strings.Replace(f.send, k.address+`"`, line.Address+`", compression: none`, 1)
	return f, line
}

func lineFromKafka(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	k, line := startFarKafka(t)
	f := k.into(t, k.source(t, smallCount+largeCount, message))
	f.receive = strings.Replace(f.receive, k.address, line.Address, 1)
	return f, line
}

// betweenStreams returns a flow between two streams of one server, and that server's address.
func betweenStreams(t *testing.T, message func(int) []byte) (f flow, address string) {
	address = testserver.Start(t, "nats").Address(0)
	js := testserver.ConnectJetStream(t, "nats://"+address, nats.UserInfo("tester", "secret"))
	_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "in"})
	mustSucceed(t, err)
	out, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "out", Duplicates: time.Hour})
	mustSucceed(t, err)
	for i := range smallCount + largeCount {
		_, err := js.Publish(t.Context(), "in", message(i))
		mustSucceed(t, err)
	}
	const endpoint = `adapter: queue, endpoint: {broker: "nats://%s", user: tester, password: secret, stream: %s, subject: %[2]s%s}`
	f.receive = fmt.Sprintf(endpoint, address, "in", ", consumer: c")
	f.send = fmt.Sprintf(endpoint, address, "out", "")
	f.count = func() int {
		info, err := out.Info(t.Context())
		mustSucceed(t, err)
		return int(info.State.Msgs)
	}
	f.contents = func() (all []string) {
		for i := range f.count() {
			m, err := out.GetMsg(t.Context(), uint64(i+1))
			mustSucceed(t, err)
			all = append(all, string(m.Data))
		}
		return all
	}
	return f, address
}

func lineToJetStream(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	f, address := betweenStreams(t, message)
	line := delayproxy.Start(t, delayproxy.Config{Target: address})
	f.send = strings.Replace(f.send, address, line.Address, 1)
	return f, line
}

func lineFromJetStream(t *testing.T, message func(int) []byte) (flow, *delayproxy.Proxy) {
	f, address := betweenStreams(t, message)
	line := delayproxy.Start(t, delayproxy.Config{Target: address})
	f.receive = strings.Replace(f.receive, address, line.Address, 1)
	return f, line
}
