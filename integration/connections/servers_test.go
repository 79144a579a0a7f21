package connections

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// identity is a certificate with its files.
type identity struct {
	*certificates.Certificate
	file, keyFile, key string
}

// issue returns a year-old certificate that expires in the given number of days. It is not valid
// for any IP address. Without an issuer, it is a CA.
func issue(t *testing.T, issuer identity, name string, days int) identity {
	t.Helper()
	c, err := certificates.New(issuer.Certificate, func(c *x509.Certificate) {
		c.Subject.CommonName, c.DNSNames, c.IPAddresses = name, []string{"localhost", "server.test"}, nil
		c.NotBefore, c.NotAfter = time.Now().AddDate(-1, 0, 0), time.Now().AddDate(0, 0, days)
	})
	check(t, err)
	file := filepath.Join(t.TempDir(), "cert")
	check(t, c.Write(file, file+".key"))
	key, err := os.ReadFile(file + ".key")
	check(t, err)
	return identity{c, file, file + ".key", string(key)}
}

// preamble plays a server's part of a protocol up to the TLS handshake, and returns the connection
// that carries the handshake.
type preamble func(net.Conn) net.Conn

// serve starts a server that hangs up after the handshake. Its channel receives the name in the
// certificate of the first client that completes one, or "anonymous". If start is nil, the
// protocol has no TLS, and the server only waits for a byte.
func serve(t *testing.T, cfg *tls.Config, start preamble) (port string, clients <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	names := make(chan string, 1)
	var tasks sync.WaitGroup
	t.Cleanup(func() { l.Close(); tasks.Wait() })
	tasks.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			tasks.Go(func() {
				defer conn.Close()
				conn.SetDeadline(time.Now().Add(time.Minute))
				if name, err := greet(conn, cfg, start); err == nil {
					select {
					case names <- name:
					default:
					}
				}
			})
		}
	})
	_, port, _ = net.SplitHostPort(l.Addr().String())
	return port, names
}

func greet(conn net.Conn, cfg *tls.Config, start preamble) (client string, err error) {
	if start == nil {
		_, err := conn.Read(make([]byte, 1))
		return "anonymous", err
	}
	secure := tls.Server(start(conn), cfg)
	err = secure.Handshake()
	if chain := secure.ConnectionState().PeerCertificates; len(chain) > 0 {
		return chain[0].Subject.CommonName, err
	}
	return "anonymous", err
}

func implicit(c net.Conn) net.Conn { return c }

func readBytes(c net.Conn, n int) []byte {
	data := make([]byte, n)
	n, _ = io.ReadFull(c, data)
	return data[:n]
}

// dialog sends a greeting, and answers one command with each reply. TAG stands for its first word.
func dialog(greeting string, replies ...string) preamble {
	return func(c net.Conn) net.Conn {
		io.WriteString(c, greeting+"\r\n")
		for _, reply := range replies {
			var line []byte
			for b := readBytes(c, 1); len(b) == 1 && b[0] != '\n'; b = readBytes(c, 1) {
				line = append(line, b[0])
			}
			tag, _, _ := strings.Cut(string(line), " ")
			io.WriteString(c, strings.ReplaceAll(reply, "TAG", tag)+"\r\n")
		}
		return c
	}
}

func postgres(c net.Conn) net.Conn {
	readBytes(c, 8) // SSLRequest
	io.WriteString(c, "S")
	return c
}

func mysql(c net.Conn) net.Conn {
	// Protocol 10, version, connection ID, challenge, and the flags PROTOCOL_41 and SSL.
	const greeting = "\x0a8.0\x00" + "\x01\x00\x00\x00" + "12345678\x00" + "\x01\x0a"
	c.Write(append([]byte{byte(len(greeting)), 0, 0, 0}, greeting...))
	readBytes(c, 36) // SSLRequest
	return c
}

func sqlServer(c net.Conn) net.Conn {
	const reply, prelogin = 0x04, 0x12
	tds := &tdsConn{Conn: c, kind: reply}
	tds.Read(make([]byte, 4096))
	tds.Write([]byte{1, 0, 6, 0, 1, 0xff, 1}) // one option: ENCRYPT_ON
	tds.kind = prelogin
	return tds
}

// tdsConn wraps data in TDS packets, as SQL Server does during the TLS handshake.
type tdsConn struct {
	net.Conn
	kind    byte
	pending bytes.Buffer
}

func (c *tdsConn) Read(b []byte) (int, error) {
	if c.pending.Len() == 0 {
		if header := readBytes(c.Conn, 8); len(header) == 8 {
			c.pending.Write(readBytes(c.Conn, int(binary.BigEndian.Uint16(header[2:])-8)))
		}
	}
	return c.pending.Read(b)
}

func (c *tdsConn) Write(b []byte) (int, error) {
	header := binary.BigEndian.AppendUint16([]byte{c.kind, 1}, uint16(len(b)+8))
	_, err := c.Conn.Write(append(append(header, 0, 0, 1, 0), b...))
	return len(b), err
}
