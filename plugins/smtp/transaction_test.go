package main

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// startStrict starts a server that, like Postfix, rejects MAIL inside a transaction. It also
// rejects the first DATA as if its disk were briefly full. It returns the endpoint's properties.
func startStrict(t *testing.T) map[string]any {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		full := true
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			serveStrictly(conn, &full) // no need for concurrency
		}
	})
	t.Cleanup(func() { // runs after the sinks are closed
		_ = l.Close()
		running.Wait()
	})
	return map[string]any{"address": l.Addr().String(), "from": "orders@example.com", "to": "edi@partner.example", "timeout": "5s"}
}

func serveStrictly(conn net.Conn, full *bool) {
	defer conn.Close()
	say := func(text string) { fmt.Fprintf(conn, "%s\r\n", text) }
	say("220 ready")
	begun, content := false, false
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		line := lines.Text()
		switch word, _, _ := strings.Cut(line, " "); {
		case content && line == ".":
			begun, content = false, false
			say("250 2.0.0 queued")
		case content:
		case word == "EHLO" || word == "RSET":
			begun = false
			say("250 done")
		case word == "MAIL" && begun:
			say("503 5.5.1 Error: nested MAIL command")
		case word == "MAIL":
			begun = true
			say("250 2.1.0 Ok")
		case word == "RCPT":
			say("250 2.1.5 Ok")
		case word == "DATA" && *full:
			*full = false
			say("451 4.3.0 Error: queue file write error")
		case word == "DATA":
			content = true
			say("354 go on")
		case word == "QUIT":
			say("221 bye")
			return
		}
	}
}

func TestRejectedTransactionIsReset(t *testing.T) {
	s := newSink(t, startStrict(t))
	m := message(nil, sdk.InlinePart("", "", []byte("x")))
	if err := s.Send(t.Context(), m); !sdk.IsDisconnected(err) {
		t.Fatalf("DATA was temporarily rejected: %v", err)
	}
	if err := s.Send(t.Context(), m); err != nil {
		t.Errorf("the next mail on the same connection: %v", err)
	}
}
