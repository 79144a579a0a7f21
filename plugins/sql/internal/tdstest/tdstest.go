// Package tdstest is a scripted peer for the SQL Server driver. It speaks enough of MS-TDS for a
// login, transactions, batches and sp_executesql, and runs no SQL. It shows what the adapter sends
// and how it handles an answer, but not that SQL Server gives that answer.
package tdstest

import (
	"crypto/tls"
	"maps"
	"net"
	"regexp"
	"slices"
	"sync"
	"testing"
)

// Request is a statement from the client. BEGIN, COMMIT and ROLLBACK stand for the protocol's
// transaction requests, which the peer answers itself.
type Request struct {
	SQL string
	// Declarations and Args are the parameters of sp_executesql.
	Declarations string
	Args         []string
}

// Script answers a statement. Calls do not overlap.
type Script func(Request) []Token

// Server is a running peer.
type Server struct {
	Address string

	script   Script
	tls      *tls.Config
	mu       sync.Mutex
	requests []Request
	// failures answer the next commits.
	failures []Token
}

// Start starts a peer without encryption, and stops it when the test ends.
func Start(t testing.TB, script Script) *Server {
	t.Helper()
	return StartTLS(t, nil, script)
}

// StartTLS is Start for a peer that requires encryption, unless config is nil.
func StartTLS(t testing.TB, config *tls.Config, script Script) *Server {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Address: listener.Addr().String(), script: script, tls: config}
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			wg.Go(func() { s.serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		wg.Wait()
	})
	return s
}

// Properties returns the endpoint properties that connect to the peer, with more added.
func (s *Server) Properties(more map[string]any) map[string]any {
	properties := map[string]any{"driver": "sqlserver", "address": s.Address, "database": "test", "user": "tester", "password": "secret", "timeout": "1m"}
	maps.Copy(properties, more)
	return properties
}

// Requests returns the requests so far whose SQL contains text, up to the end of a word.
func (s *Server) Requests(text string) []Request {
	pattern := regexp.MustCompile(regexp.QuoteMeta(text) + `(\b|\W|$)`)
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.requests), func(r Request) bool { return !pattern.MatchString(r.SQL) })
}

// FailCommits answers each of the next commits with one of the errors, and a rollback.
func (s *Server) FailCommits(failures ...Token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failures = failures
}

func (s *Server) serve(conn net.Conn) {
	defer conn.Close()
	for {
		kind, body, err := readMessage(conn)
		if err != nil || writeMessage(conn, packetReply, s.reply(kind, body)) != nil {
			return
		}
		if kind == packetPrelogin && s.tls != nil {
			if conn, err = handshake(conn, s.tls); err != nil {
				return
			}
		}
	}
}

func (s *Server) reply(kind byte, body []byte) []byte {
	switch kind {
	case packetPrelogin:
		return prelogin(s.tls != nil)
	case packetLogin:
		return slices.Concat(loginAck, done(tokenDone, 0))
	case packetAttention:
		return done(tokenDone, doneAttention)
	}
	r := parseRequest(kind, body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, r)
	if r.SQL == "COMMIT" && len(s.failures) > 0 {
		failure := s.failures[0]
		s.failures = s.failures[1:]
		return response(kind, []Token{failure, Rollback})
	}
	if kind == packetTransaction {
		return response(kind, []Token{map[string]Token{"BEGIN": Begin, "COMMIT": Commit, "ROLLBACK": Rollback}[r.SQL]})
	}
	return response(kind, s.script(r))
}
