package access

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// Every port on which a process of the cluster listens is identified by how it behaves, and is then
// asked, in its own protocol and without credentials, for what it serves. A port with a protocol
// that this test does not know fails it.
func noPortAnswersWithoutCredentials(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	retry(t, "open the port for applications", func(context.Context) error {
		_, err := c.CLI(t, c.Nodes[0]).Try("token", "make", rand.Text(), "--queues", "orders")
		return err
	})
	for _, n := range c.Nodes {
		t.Run(n.Name, func(t *testing.T) {
			t.Parallel()
			found := map[string]string{} // protocol by address
			defer t.Log(found)
			await.Until(t, "all ports are open and identified", func() bool {
				for _, address := range listening(t, n, "udp") {
					if found["udp "+address] == "" {
						found["udp "+address] = probeGossip(t, n, address)
					}
				}
				for _, address := range listening(t, n, "tcp") {
					if found[address] == "" {
						found[address] = probe(t, address, found["udp "+address])
					}
				}
				return !slices.Contains(slices.Collect(maps.Values(found)), "") && len(found) >= knownPorts
			})
		})
	}
}

// knownPorts is how many ports a node has at least: gossip (TCP and UDP), cluster, HTTP, and the queue
// server's ports for adapters, other servers and applications.
const knownPorts = 7

const (
	probeWithin = 20 * time.Second
	// greeting makes a server of any known protocol answer or hang up.
	greeting = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
)

// probe returns the protocol of a TCP port, or "" if it is unknown. udp is the protocol of the UDP
// port with the same number.
func probe(t *testing.T, address, udp string) string {
	t.Helper()
	conn, err := dial(address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, greeting)
	first, _ := bufio.NewReader(conn).ReadString('\n')
	if strings.HasPrefix(first, "INFO ") {
		return probeNATS(t, address, func() (net.Conn, error) { return dial(address) })
	}
	if protocols := probeTLS(t, address); protocols != "" {
		return protocols
	}
	if strings.HasPrefix(first, "HTTP/") {
		return probeHTTP(t, address, func() (net.Conn, error) { return dial(address) })
	}
	return udp // probeGossip has tried both
}

func dial(address string) (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", address, probeWithin)
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(probeWithin))
	}
	return conn, err
}

// handshake starts TLS without a certificate. asked reports whether the server wanted one.
func handshake(conn net.Conn, protocols ...string) (secured *tls.Conn, asked bool, err error) {
	secured = tls.Client(conn, &tls.Config{
		InsecureSkipVerify: true, NextProtos: protocols,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			asked = true
			return &tls.Certificate{}, nil
		},
	})
	err = secured.HandshakeContext(context.Background())
	return secured, asked, err
}

// probeTLS tries each application protocol that a node knows, because each may have its own rules.
func probeTLS(t *testing.T, address string) string {
	t.Helper()
	var found []string
	for _, protocols := range [][]string{nil, {"h2"}, {"fairlead-raft/1"}, {transport.JoinProtocol}} {
		asked := false
		connect := func() (net.Conn, error) {
			conn, err := dial(address)
			if err != nil {
				return nil, err
			}
			var secured *tls.Conn
			if secured, asked, err = handshake(conn, protocols...); err != nil {
				conn.Close()
				return nil, err
			}
			return secured, nil
		}
		conn, err := connect()
		if err != nil && protocols == nil {
			return ""
		} else if err != nil {
			continue
		}
		if !asked { // otherwise the server rejects the connection unprompted
			_, _ = io.WriteString(conn, greeting)
		}
		first, err := bufio.NewReader(conn).ReadString('\n')
		conn.Close()
		protocol := ""
		switch {
		case first == "" && err != nil && strings.Contains(err.Error(), "certificate"):
			protocol = "mutual TLS"
		case strings.HasPrefix(first, "INFO "):
			protocol = probeNATS(t, address, connect)
		case strings.HasPrefix(first, "HTTP/"):
			protocol = probeHTTP(t, address, connect)
		}
		if protocol == "" {
			t.Logf("%s %q: unknown answer %q, %v", address, protocols, first, err)
			return ""
		}
		found = append(found, protocol)
	}
	return strings.Join(slices.Compact(found), " and ")
}

// probeNATS connects as a client and as another server. A server that accepts either answers PING.
func probeNATS(t *testing.T, address string, connect func() (net.Conn, error)) string {
	t.Helper()
	conn, err := connect()
	if err != nil {
		return ""
	}
	defer conn.Close()
	info, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return ""
	}
	if _, secured := conn.(*tls.Conn); !secured && strings.Contains(info, `"tls_required":true`) {
		if conn, _, err = handshake(conn); err != nil {
			return ""
		}
	}
	_, _ = io.WriteString(conn, `CONNECT {"verbose":false,"name":"probe"}`+"\r\nPING\r\n")
	for lines := bufio.NewReader(conn); ; {
		line, err := lines.ReadString('\n')
		switch {
		case strings.HasPrefix(line, "PONG"):
			t.Errorf("%s accepts a NATS connection without credentials", address)
			return "NATS"
		case strings.Contains(line, "Authorization Violation"):
			return "NATS with a login"
		case err != nil && strings.Contains(err.Error(), "certificate"):
			return "NATS with mutual TLS"
		case err != nil:
			t.Logf("%s: unknown answer %q, %v", address, line, err)
			return ""
		}
	}
}

// probeHTTP requests every route of the API, the console's pages, and what a monitoring or
// profiling server would have.
func probeHTTP(t *testing.T, address string, connect func() (net.Conn, error)) string {
	t.Helper()
	client := &http.Client{Timeout: probeWithin, Transport: &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) { return connect() },
	}}
	defer client.CloseIdleConnections()
	routes := append(slices.Collect(maps.Keys(api.Rights())), "POST "+authority.JoinPath,
		"GET /messages", "GET /events", "GET /deployments", "GET /locations/x", "GET /varz", "GET /jsz", "GET /debug/pprof/")
	placeholder := regexp.MustCompile(`\{\w+\}`)
	for _, route := range routes {
		method, path, _ := strings.Cut(placeholder.ReplaceAllString(route, "1"), " ")
		r, err := http.NewRequestWithContext(t.Context(), method, "http://localhost"+path, strings.NewReader("{}"))
		check(t, err)
		r.Header.Set("Content-Type", "application/json")
		resp, err := client.Do(r)
		if err != nil {
			return ""
		}
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
		resp.Body.Close()
		switch {
		case resp.StatusCode == http.StatusUnauthorized, path == "/healthz", strings.HasPrefix(path, "/readyz"):
		case string(body) == "404 page not found\n": // the server for joining nodes has one route
		case path == authority.JoinPath && strings.Contains(string(body), `"certificate":""`) && strings.Contains(string(body), `"gossip_key":""`):
		default:
			t.Errorf("%s answers %s without credentials: %s %s", address, route, resp.Status, body)
		}
	}
	return "HTTP"
}

// probeGossip identifies a gossip port by a ping with the cluster's key. Without the key, neither a
// ping (UDP) nor a join (TCP) may succeed.
func probeGossip(t *testing.T, n *cluster.Node, address string) string {
	t.Helper()
	text, err := os.ReadFile(authority.FilesIn(filepath.Join(n.Dir, "data")).GossipKey())
	check(t, err)
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
	check(t, err)
	to, err := net.ResolveUDPAddr("udp", address)
	check(t, err)
	pings := func(key []byte) bool {
		list := gossiper(t, "demo", key)
		_, err := list.Ping(n.Name, to)
		return errors.Join(err, list.Shutdown()) == nil
	}
	if !pings(key) {
		return ""
	}
	if pings(nil) || joins(t, "demo", address) {
		t.Errorf("%s gossips without the key", address)
	}
	return "encrypted gossip"
}

// joins reports whether a member without a key can join the gossip at the address.
func joins(t *testing.T, clusterName, address string) bool {
	t.Helper()
	list := gossiper(t, clusterName, nil)
	_, err := list.Join([]string{address})
	return errors.Join(err, list.Shutdown()) == nil
}

func gossiper(t *testing.T, clusterName string, key []byte) *memberlist.Memberlist {
	t.Helper()
	cfg := memberlist.DefaultLocalConfig()
	cfg.Name, cfg.BindAddr, cfg.BindPort, cfg.SecretKey, cfg.Label = "probe", "127.0.0.1", 0, key, clusterName
	cfg.ProbeTimeout, cfg.LogOutput = time.Second, io.Discard
	list, err := memberlist.Create(cfg)
	check(t, err)
	return list
}
