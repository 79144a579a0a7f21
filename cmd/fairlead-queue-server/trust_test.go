package main

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func newAuthority(t *testing.T) *authority.Authority {
	t.Helper()
	a, err := authority.New("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// certify gives a server a certificate of the CA, and makes it trust only that CA.
func certify(t *testing.T, s *queueserver.Settings, ca *authority.Authority) {
	t.Helper()
	pem, err := ca.Issue(s.Name, []string{"127.0.0.1"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	s.CA, s.Cert, s.Key = ca.PEM(), pem, pem
}

// awaitRoutes waits until a server is connected to exactly the wanted servers. Meanwhile, it runs the
// periodic certificate check on that server and on its peers.
func awaitRoutes(t *testing.T, q *queues, want string, peers ...*queues) {
	t.Helper()
	eventually(t, time.Minute, func() string {
		for _, each := range append([]*queues{q}, peers...) {
			if err := each.closeUntrusted(time.Now()); err != nil {
				t.Fatal(err)
			}
		}
		routes, err := q.ns.Routez(&server.RoutezOptions{})
		if err != nil {
			return err.Error()
		}
		var names []string
		for _, r := range routes.Routes {
			names = append(names, r.RemoteName)
		}
		slices.Sort(names)
		if got := strings.Join(slices.Compact(names), " "); got != want {
			return fmt.Sprintf("%s is connected to %q, want %q", q.settings.Name, got, want)
		}
		return ""
	})
}

func TestInvalidCertificateEndsOpenRoutes(t *testing.T) {
	t.Parallel()
	next := newAuthority(t)
	for name, change := range map[string]func(*testing.T, *queueserver.Settings){
		"node removed": func(_ *testing.T, s *queueserver.Settings) { s.Revoked = map[string]time.Time{"c": time.Now()} },
		"keys rotated": func(t *testing.T, s *queueserver.Settings) { certify(t, s, next) },
	} {
		t.Run(name, func(t *testing.T) {
			ca := newAuthority(t)
			var servers []*queues
			for _, s := range three(t, "a", "b", "c") {
				certify(t, &s, ca)
				servers = append(servers, startServer(t, s))
			}
			awaitRoutes(t, servers[0], "b c")
			awaitRoutes(t, servers[1], "a c")
			for _, q := range servers[:2] {
				s := q.settings
				change(t, &s)
				if err := q.change(s); err != nil {
					t.Fatal(err)
				}
			}
			awaitRoutes(t, servers[0], "b")
			awaitRoutes(t, servers[1], "a")
			awaitRoutes(t, servers[2], "", servers[:2]...)

			c, err := tls.X509KeyPair(servers[2].settings.Cert, servers[2].settings.Key)
			if err != nil {
				t.Fatal(err)
			}
			conn, err := tls.Dial("tcp", servers[0].settings.Listen, &tls.Config{Certificates: []tls.Certificate{c}, InsecureSkipVerify: true})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(time.Minute))
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				t.Error("a new connection with the invalid certificate was answered")
			}
		})
	}
}

// NATS lists a route only after the TLS handshake and the other server's INFO.
func TestRevocationEndsRouteThatWasStillOpening(t *testing.T) {
	t.Parallel()
	ca, settings := newAuthority(t), three(t, "a", "b", "c")
	a, c := settings[0], settings[2]
	certify(t, &a, ca)
	certify(t, &c, ca)
	q := startServer(t, a)

	pair, err := tls.X509KeyPair(c.Cert, c.Key)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := tls.Dial("tcp", a.Listen, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := bufio.NewReader(conn).ReadString('\n'); err != nil {
		t.Fatalf("the valid certificate was not accepted: %v", err)
	}
	fmt.Fprintf(conn, `CONNECT {"name":"C","cluster":%q,"user":%q,"pass":%q}`+"\r\n", c.Cluster, routeUser, c.RoutePassword)

	a.Revoked = map[string]time.Time{"c": time.Now()}
	if err := q.change(a); err != nil {
		t.Fatal(err)
	}
	awaitRoutes(t, q, "")

	fmt.Fprintf(conn, `INFO {"server_id":"C","server_name":"c","cluster":%q,"proto":1}`+"\r\n", c.Cluster)
	eventually(t, time.Minute, func() string {
		if q.ns.NumRoutes() == 0 {
			return "the route is not open"
		}
		return ""
	})
	if err := q.closeUntrusted(time.Now()); err != nil {
		t.Fatal(err)
	}
	if n := q.ns.NumRoutes(); n != 0 {
		t.Errorf("%d routes of the removed node are still open", n)
	}
}

func TestBuiltInCertificateIsValidAtAnyAddress(t *testing.T) {
	s := queueserver.Settings{Name: "a"}
	certify(t, &s, newAuthority(t))
	secured, err := new(trust).mutualTLS(s)
	if err != nil {
		t.Fatal(err)
	}
	// NATS verifies the route's host unless the configuration has a name.
	if err := secured.Certificates[0].Leaf.VerifyHostname(cmp.Or(secured.ServerName, "192.0.2.1")); err != nil {
		t.Error(err)
	}
}
