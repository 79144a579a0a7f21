package netns

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// partnersDeployment has one group for each scenario. Port 9000 is open to all nodes. As with the
// defaults, a connection attempt outlasts drain_timeout.
const partnersDeployment = `
hosts:
  sender:  {clustered: true, preferred_owners: [node-a, node-b], failback: immediate, drain_timeout: 1s}
  reader:  {clustered: true, preferred_owners: [node-a, node-b]}
  proxied: {clustered: true, preferred_owners: [node-a, node-b]}
  split:   {clustered: true, preferred_owners: [node-a, node-b]}
  dead:    {clustered: true, preferred_owners: [node-a, node-b]}
  feeder:  {clustered: true, preferred_owners: [node-a, node-b], drain_timeout: 1s}
  everywhere: {clustered: false}
receive_locations:
  files:
    host: feeder
    adapter: file
    endpoint: {directory: DIR, stable_for: 0s}
    schedule: {every: 1s}
    to: [only-c, proxied, only-a, only-b, dead, unclustered]
  ftp:
    host: reader
    adapter: ftp
    endpoint: {address: "HUB:2121", user: tester, password: secret, tls: none, directory: /out, stable_for: 0s, timeout: 5s}
    schedule: {every: 5s}
    to: [read]
send_ports:
  read:        {host: reader, adapter: http, endpoint: {url: "http://HUB:9000/read"}}
  proxied:     {host: proxied, adapter: http, endpoint: {url: "http://127.0.0.1:9000/proxied", proxy: "http://HUB:9000"}}
  only-a:      {host: split, adapter: http, endpoint: {url: "http://HUB:9001/only-a"}}
  only-b:      {host: split, adapter: http, endpoint: {url: "http://HUB:9002/only-b", timeout: 10s}}
  only-c:      {host: sender, adapter: http, endpoint: {url: "http://HUB:9003/only-c", timeout: 10s}}
  unclustered: {host: everywhere, adapter: http, endpoint: {url: "http://HUB:9002/unclustered", timeout: 10s}}
  dead:        {host: dead, adapter: http, endpoint: {url: "http://HUB:9004/dead", timeout: 10s}}
`

// partners is an HTTP server that counts requests by path. It is also a proxy that fails for node-a.
type partners struct {
	mu       sync.Mutex
	requests map[string]int
}

func startPartners(t *testing.T) *partners {
	p := &partners{requests: map[string]int{}}
	server := &http.Server{Handler: p}
	t.Cleanup(func() { server.Close() })
	for port := 9000; port <= 9004; port++ {
		listener, err := net.Listen("tcp", fmt.Sprint(":", port))
		must(t, err)
		go server.Serve(listener)
	}
	return p
}

func (p *partners) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Method != http.MethodConnect:
		p.mu.Lock()
		defer p.mu.Unlock()
		p.requests[r.URL.Path]++
	case strings.HasPrefix(r.RemoteAddr, address(0)+":"):
		w.WriteHeader(http.StatusBadGateway)
	default:
		tunnel(w, r.Host)
	}
}

func tunnel(w http.ResponseWriter, to string) {
	server, err := net.Dial("tcp", to)
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	defer server.Close()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go io.Copy(client, server)
	io.Copy(server, client)
}

// awaitOnce waits until exactly these paths have had one request each.
func (p *partners) awaitOnce(t *testing.T, paths ...string) {
	t.Helper()
	want := map[string]int{}
	for _, path := range paths {
		want[path] = 1
	}
	await.Success(t, 5*time.Minute, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if !maps.Equal(p.requests, want) {
			return fmt.Errorf("requests: got %v, want %v", p.requests, want)
		}
		return nil
	})
}

// blockPorts silently drops what node i receives from some TCP ports, as a firewall would.
func (n *network) blockPorts(i int, ports ...int) error {
	var filters []string
	for _, port := range ports {
		filters = append(filters, fmt.Sprintf("protocol ip u32 match ip sport %d 0xffff", port))
	}
	return n.dropMatching(i, false, filters)
}

func hostNamed(s *api.Status, name string) api.HostStatus {
	return s.Hosts[slices.IndexFunc(s.Hosts, func(h api.HostStatus) bool { return h.Name == name })]
}

func TestHostsMoveToNodesThatReachTheirPartners(t *testing.T) {
	t.Parallel()
	if !inOwnNamespaces(t) {
		return
	}
	lan, err := newNetwork(3)
	must(t, err)
	must(t, lan.blockPorts(0, 9002, 9003, 9004, ftpPort))
	must(t, lan.blockPorts(1, 9001, 9003, 9004))
	must(t, lan.blockPorts(2, 9001, 9002, 9004))
	partners := startPartners(t)
	must(t, startFTP(t).put(cluster.Item{Name: "order", Content: []byte("order")}))
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "ftp", "http"), testcluster.Profile("wan"), testcluster.TLS, func(cfg *cluster.Config) {
		cfg.Addresses, cfg.Wrap = lan.addresses(), lan.wrap
	})
	for _, n := range c.Nodes {
		c.AwaitReady(t, n)
	}
	in := t.TempDir()
	c.MustDeploy(t, strings.NewReplacer("DIR", in, "HUB", hubAddress).Replace(partnersDeployment), "sender", "proxied", "split", "dead", "feeder")
	must(t, testcluster.PutFile(filepath.Join(in, "payment"), []byte("payment"), 0o644))
	began := time.Now()

	delivered := []string{"/read", "/proxied", "/only-a", "/only-c", "/unclustered"}
	partners.awaitOnce(t, delivered...)
	t.Logf("delivered after %v", time.Since(began))
	cli := c.CLI(t, c.Nodes[2])
	cli.AwaitOutput("node-b cannot reach the destination of port only-a", "status")
	cli.AwaitOutput("node-a cannot reach the destination of port only-c", "status")
	s := c.AwaitStatus(t, "a waiting message", func(s *api.Status) bool {
		return slices.ContainsFunc(s.SendPorts, func(p api.PortStatus) bool { return p.Name == "dead" && p.Retrying == 1 })
	})
	for name, want := range map[string]string{
		"sender": "node-c 1", "reader": "node-b 1", "proxied": "node-b 1", "feeder": "node-b 1", "split": "node-a 0", "dead": "node-a 0",
	} {
		h := hostNamed(s, name)
		if got := fmt.Sprint(h.Owner, " ", h.Failures); got != want {
			t.Errorf("owner and failovers of %s: got %s, want %s", name, got, want)
		}
	}
	if epoch := hostNamed(s, "sender").Epoch; epoch != 2 {
		t.Errorf("sender has had %d owners, want 2", epoch)
	}

	// After a reset, only the probes keep the host from its preferred owners. It returns to the one
	// that is repaired, and to no other before.
	cli.AwaitSuccess("host", "reset", "sender")
	must(t, lan.restorePackets(1, false))
	partners.awaitOnce(t, append(delivered, "/only-b", "/dead")...)
	after := c.AwaitStatus(t, "the failback", func(s *api.Status) bool { return hostNamed(s, "sender").Owner == "node-b" })
	if h := hostNamed(after, "sender"); h.Failures > 0 {
		t.Errorf("sender has failed over again: %s", h.Reason)
	}
	for _, p := range after.SendPorts {
		if p.PossibleDuplicates != nil {
			t.Errorf("a move has left a message in doubt at port %s", p.Name)
		}
	}
}
