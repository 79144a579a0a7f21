package main

import (
	"io"
	"net"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
)

func TestSizeCheckIsPipelinedWithRename(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "SIZE", map[string]handler{"SIZE": says("213 5")})
	k := newSink(t, s.props())
	if err := k.Send(testContext(t), newMessage(t, []byte("five!"))); err != nil {
		t.Fatal(err)
	}
	if got, want := s.from("STOR"), []string{"STOR", "SIZE", "RNFR", "RNTO"}; !slices.Equal(got, want) {
		t.Errorf("the server got %q, want %q", got, want)
	}

	// A server that discards pipelined input shows that the commands were sent together.
	s = startScripted(t, "SIZE", map[string]handler{
		"": func(c *scriptedConn, _ string) {
			c.forgetful = true
			c.say("220 ready")
		},
		"SIZE": says("213 5"),
	})
	k = newSink(t, s.props("timeout", nettest.StallTimeout))
	for range 2 {
		if err := k.Send(testContext(t), newMessage(t, []byte("five!"))); err != nil {
			t.Error(err)
		}
	}
	if logins, renames := s.count("PASS"), s.count("RNTO"); logins != 2 || renames != 2 || !k.server.end.pipelining.off() {
		t.Errorf("%d logins and %d renames, want 2: one pipelined attempt, then one without pipelining", logins, renames)
	}
}

// The reply confirms the upload, so it does not matter when the server closes the data connection.
func TestUploadDoesNotWaitForTheServerToHangUp(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "SIZE", map[string]handler{
		"SIZE": says("213 5"),
		"STOR": func(c *scriptedConn, _ string) {
			c.say("150 go on")
			data, err := c.data.Accept()
			if err != nil {
				return
			}
			go func(data net.Conn) { <-c.stop; data.Close() }(data)
			_, _ = io.Copy(io.Discard, data)
			c.say("226 done")
		},
	})
	k := newSink(t, s.props("timeout", "1h"))
	err := within(t, drainMax*3/4, func() error { return k.Send(testContext(t), newMessage(t, []byte("five!"))) })
	if err != nil {
		t.Error(err)
	}
}
