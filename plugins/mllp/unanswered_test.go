package main

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestMissingACKIsUnanswered(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		conn, receiver := net.Pipe()
		defer conn.Close()
		go func() {
			_, _ = io.Copy(io.Discard, receiver)
		}()
		message := []byte(adt("1", ""))
		h, err := parseHeader(message)
		check(t, err)
		c := &client{conn: conn}
		c.props.TLS, c.props.Timeout = none, sdk.Duration(50*time.Millisecond)
		if _, err := c.exchange(t.Context(), h, message); !sdk.IsUnanswered(err) {
			t.Errorf("got %v, want an unanswered send", err)
		}
	})
}

func TestUnusableReplyIsNotUnanswered(t *testing.T) {
	for _, reply := range []string{"", ackOf("AA", "1"), "\x0bOK\x1c\r", string(frame([]byte(ackOf("AA", "2")))), string(frame(make([]byte, 2000)))} {
		conn, receiver := net.Pipe()
		go func() {
			defer receiver.Close()
			_, _ = newPeer(receiver).next()
			_, _ = io.WriteString(receiver, reply)
		}()
		message := []byte(adt("1", ""))
		h, err := parseHeader(message)
		check(t, err)
		c := &client{conn: conn, framesCh: make(chan []byte, 1)}
		c.props.TLS, c.props.Timeout, c.props.MaxSize = none, sdk.Duration(time.Minute), 1024
		go c.read()
		_, err = c.exchange(t.Context(), h, message)
		if silent := reply == ""; !inDoubt(err) || sdk.IsUnanswered(err) != silent || strings.Contains(err.Error(), "tls: required") != silent {
			t.Errorf("%.20q: got %v, unanswered: %t", reply, err, sdk.IsUnanswered(err))
		}
		c.close()
	}
}
