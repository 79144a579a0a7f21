package main

import (
	"errors"
	"io"
	"maps"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

var outageReplies = []string{
	"452 Insufficient storage space", "552 Transfer aborted", "451 RETR denied: quota exceeded", "550 There is not enough space on the disk.",
	"450 Rate limit exceeded", "550 Too many requests", "530 Not logged in", "532 Need account for storing files", "425 Unable to build data connection",
}

func TestOutagesUseNoAttempts(t *testing.T) {
	t.Parallel()
	healthy := map[string]handler{
		"MLSD": sends(mlsdOne), "RETR": sends("five!"), "SIZE": says("213 5"),
		"MLST": says("250-details\r\n " + strings.TrimSpace(mlsdOne) + "\r\n250 end"),
	}
	item := list(t, newSource(t, startScripted(t, "MLST SIZE", healthy).props()))["a"]
	listing := func(props map[string]any) error { _, err := newSource(t, props).List(testContext(t)); return err }
	reading := func(props map[string]any) error { _, err := read(t, newSource(t, props), item); return err }
	settling := func(props map[string]any) error { return newSource(t, props).Settle(testContext(t), item) }
	sending := func(props map[string]any) error {
		return newSink(t, props).Send(testContext(t), newMessage(t, []byte("five!")))
	}
	for verb, do := range map[string]func(map[string]any) error{
		"CWD": listing, "MLSD": listing, "RETR": reading, "MLST": settling, "DELE": settling,
		"STOR": sending, "SIZE": sending, "RNFR": sending, "RNTO": sending,
	} {
		for _, reply := range outageReplies {
			if verb == "RNTO" && strings.HasPrefix(reply, "530") {
				continue // like 421, it leaves the rename in doubt, and the probe then pauses the port
			}
			handlers := maps.Clone(healthy)
			handlers[verb] = says(reply)
			if err := do(startScripted(t, "MLST SIZE", handlers).props()); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), reply[4:]) {
				t.Errorf("%s answered with %q: %v, want Disconnected with the reply", verb, reply, err)
			}
		}
	}
}

// curl/curl#6016: a server that runs out of space closes the data connection and then replies 552.
// The client reported only the broken pipe.
func TestQuotaReachedDuringUploadUsesNoAttempts(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"552 Transfer aborted. Disk quota exceeded", "451 No space left on device"} {
		s := startScripted(t, "SIZE", map[string]handler{"STOR": func(c *scriptedConn, _ string) {
			c.transferEnding(reply, func(data net.Conn) { _, _ = data.Read(make([]byte, 1)) })
		}})
		err := newSink(t, s.props()).Send(testContext(t), newMessage(t, make([]byte, 16<<20)))
		if !sdk.IsDisconnected(err) || s.count("DELE") == 0 {
			t.Errorf("%v after %d DELE, want Disconnected and the partial file deleted", err, s.count("DELE"))
		}
		mustContain(t, err, reply[4:], "free some space")
	}
}

func TestProblemWithOneFileIsNoOutage(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"550 /in/disk full.csv: No such file or directory", "550 /in/quota.csv: not a plain file", "530 Access denied"} {
		s := startScripted(t, "MLST", map[string]handler{"MLSD": sends(mlsdOne), "MLST": says("550 no"), "RETR": says(reply)})
		src := newSource(t, s.props())
		if _, err := read(t, src, list(t, src)["a"]); err == nil || sdk.IsDisconnected(err) {
			t.Errorf("%q: %v, want an error for this file only", reply, err)
		}
	}
}

func TestFailedWriteIsAnOutageButRejectedContentIsNot(t *testing.T) {
	t.Parallel()
	const content = "an order that the server cannot store"
	for reply, full := range map[string]bool{
		"451 Failure writing to local file.":                     true,
		"451 Transfer aborted. Input/output error":               true,
		"451-Error during write to file\r\n451 Transfer aborted": true,
		"451 Local error in processing":                          false,
		"451 Rejected by the virus scanner":                      false,
	} {
		var stored sync.Map
		s := startScripted(t, "SIZE", map[string]handler{
			"STOR": func(c *scriptedConn, name string) {
				stored.Store(name, true)
				c.say("150 send it")
				data, err := c.data.Accept()
				if err != nil {
					return
				}
				defer data.Close()
				io.Copy(io.Discard, data)
				c.say("%s", reply)
			},
			"DELE": func(c *scriptedConn, name string) {
				stored.Delete(name)
				c.say("250 ok")
			},
		})
		err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte(content)))
		mustContain(t, err, "451")
		if sdk.IsDisconnected(err) != full {
			t.Errorf("got %v, want outage = %v", err, full)
		}
		for name := range stored.Range {
			t.Errorf("%s remains on the server", name)
		}
	}
}

func TestRefusedLoginIsMarkedAsAFailedConnection(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "SIZE", map[string]handler{"PASS": says("530 Login incorrect.")})
	err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte("five!")))
	if !nettest.IsConnectFailed(err) {
		t.Errorf("got %v, want an error marked by ConnectFailed", err)
	}
}

func TestFailedDataConnectionIsNotTheFilesFault(t *testing.T) {
	t.Parallel()
	_, closedPort, _ := net.SplitHostPort(nettest.ReservedAddress(t))
	for name, handlers := range map[string]map[string]handler{
		"the server's": {"STOR": says("425 Failed to establish connection.")},
		"the client's": {"EPSV": says("229 Entering Extended Passive Mode (|||" + closedPort + "|)")},
	} {
		s := startScripted(t, "EPSV", handlers)
		err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte("five!")))
		if !nettest.IsConnectFailed(err) {
			t.Errorf("%s dial: got %v, want an error marked by ConnectFailed", name, err)
		}
	}
}

func TestOnlyRejectedCredentialsPauseLogins(t *testing.T) {
	t.Parallel()
	for reply, want := range map[string]bool{
		"530 Login incorrect.": true,
		"530 Sorry, the maximum number of clients (1) for this user are already connected.": false,
		"530 Sorry, you have exceeded the number of connections.":                           false,
		"530 Login failed. Please try again later.":                                         true,
		"530 Your temporary password has expired":                                           true,
		"530 Account temporarily suspended":                                                 true,
		"530 Maximum login attempts exceeded":                                               true,
		"421 Too many failed login attempts":                                                true,
		"421 Service not available":                                                         false,
	} {
		s := startScripted(t, "SIZE", map[string]handler{"PASS": says(reply)})
		err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte("five!")))
		if got := logins.IsRefused(err); got != want {
			t.Errorf("%v: refused is %v, want %v", err, got, want)
		}
	}
}

func TestRefusedSecondSessionMeansThatTheServerIsFull(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"530 User already logged in", "530 Login failed: too many connections"} {
		s := startScripted(t, "SIZE", map[string]handler{"PASS": says(reply)})
		err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte("five!")))
		if !errors.Is(err, files.ErrTooManyClients) || logins.IsRefused(err) {
			t.Errorf("got %v, want ErrTooManyClients", err)
		}
	}
}
