package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// hangsWhile returns a handler that hangs while the flag is set, and otherwise calls then.
func hangsWhile(quiet *atomic.Bool, then handler) handler {
	return func(c *scriptedConn, arg string) {
		if quiet.Load() {
			c.hang()
			return
		}
		then(c, arg)
	}
}

// nextgenhealthcare/connect#2979, #2960, #4142: a reader or writer that hung on a silent server
// could not be stopped, and leaked connections exhausted the pool. Here eight operations hang
// concurrently, three times, with a timeout that never fires.
func TestSymptomHungTransfersCannotBeStoppedAndUseUpThePool(t *testing.T) {
	t.Parallel()
	const places = 8
	usual := func(verb string) handler { return func(c *scriptedConn, _ string) { c.standard(verb, "") } }
	for name, verb := range map[string]string{"before the transfer": "EPSV", "at the command": "CWD", "in the data": "MLSD", "at login": "PASS"} {
		t.Run("receive, "+name, func(t *testing.T) {
			var quiet atomic.Bool
			then := usual(verb)
			if verb == "MLSD" {
				then = sends(mlsdOne)
			}
			s := startScripted(t, "MLST SIZE", map[string]handler{"MLSD": sends(mlsdOne), verb: hangsWhile(&quiet, then)})
			src := newSource(t, s.props("timeout", "1h", "connections", places))
			stopHung(t, s, verb, &quiet, places, func(ctx context.Context) error {
				return src.server.with(ctx, func(c *session) error { _, err := c.list("/in"); return err })
			})
			list(t, src)
			if n := src.server.pool.Stats().Operations; n != 0 {
				t.Errorf("%d places are not given back", n)
			}
		})
	}
	for name, verb := range map[string]string{"before the transfer": "EPSV", "in the data": "STOR", "at the size": "SIZE", "at the rename": "RNTO"} {
		t.Run("send, "+name, func(t *testing.T) {
			var quiet atomic.Bool
			then := usual(verb)
			if verb == "SIZE" {
				then = says("213 5")
			}
			s := startScripted(t, "MLST SIZE", map[string]handler{"SIZE": says("213 5"), verb: hangsWhile(&quiet, then)})
			k := newSink(t, s.props("timeout", "1h", "connections", places, "name", "{{fairlead.id}}"))
			stopHung(t, s, verb, &quiet, places, func(ctx context.Context) error {
				return k.Send(ctx, newMessage(t, []byte("five!")))
			})
			if err := k.Send(testContext(t), newMessage(t, []byte("five!"))); err != nil {
				t.Errorf("afterwards: %v", err)
			}
			if n := k.server.pool.Stats().Operations; n != 0 {
				t.Errorf("%d places are not given back", n)
			}
		})
	}
}

func (s *scriptedServer) forgetCommands() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commands = nil
}

// stopHung makes several operations hang, cancels them, and waits for them to return.
func stopHung(t *testing.T, s *scriptedServer, verb string, quiet *atomic.Bool, places int, do func(ctx context.Context) error) {
	t.Helper()
	for range 3 {
		quiet.Store(true)
		s.forgetCommands()
		ctx, cancel := context.WithCancel(testContext(t))
		var working sync.WaitGroup
		for range places {
			working.Go(func() {
				if err := do(ctx); !errors.Is(err, context.Canceled) {
					t.Errorf("error %v, want that of the context", err)
				}
			})
		}
		waitFor(t, "all to hang", func() bool { return s.count(verb) >= places })
		cancel()
		_ = within(t, testWait/2, func() error { working.Wait(); return nil })
		quiet.Store(false)
	}
}

// lavv17/lftp#335: a server that answered 421 was retried immediately and endlessly. Here each
// poll uses one connection, and polls back off.
func TestSymptomRetryStormOnBusyServer(t *testing.T) {
	t.Parallel()
	for name, verb := range map[string]string{"greeting": "", "login": "PASS", "listing": "MLSD"} {
		t.Run(name, func(t *testing.T) {
			var refused atomic.Int32
			s := startScripted(t, "MLST", map[string]handler{verb: func(c *scriptedConn, _ string) {
				refused.Add(1)
				c.say("421 Too many connections, try again later")
				c.Conn.Close()
			}})
			src := newSource(t, s.props())
			for poll := range int32(3) {
				_, err := src.List(testContext(t))
				mustContain(t, err, "421", "Too many connections", s.addr)
				if n := refused.Load(); n != poll+1 {
					t.Fatalf("%d connections after %d polls", n, poll+1)
				}
			}
			refused.Store(0)
			h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: s.props(), PollEvery: time.Millisecond})
			h.WaitBackingOff("in")
			if n := refused.Load(); n != 1 {
				t.Errorf("%d connections when the location backed off, want 1", n)
			}
		})
	}
}

// startBehindTLS is like startScripted, with implicit TLS on the control connection. The
// handlers are responsible for data connections.
func startBehindTLS(t *testing.T, handlers map[string]handler) *scriptedServer {
	t.Helper()
	web := httptest.NewTLSServer(nil) // has a certificate
	defer web.Close()
	merge := map[string]handler{"PBSZ": says("200 ok"), "PROT": says("200 ok")}
	for verb, h := range handlers {
		merge[verb] = h
	}
	s := startScripted(t, "MLST SIZE", merge)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: web.TLS.Certificates})
	if err != nil {
		t.Fatal(err)
	}
	behind := s.addr
	var passing sync.WaitGroup
	passing.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			passing.Go(func() { join2(client, behind) })
		}
	})
	t.Cleanup(func() { listener.Close(); passing.Wait() }) // runs after the clients have closed
	s.addr = listener.Addr().String()
	return s
}

// join2 copies data in both directions until one side closes.
func join2(client net.Conn, to string) {
	defer client.Close()
	server, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	var back sync.WaitGroup
	back.Go(func() {
		_, _ = io.Copy(client, server)
		client.Close()
	})
	_, _ = io.Copy(server, client)
	server.Close()
	back.Wait()
}

// apache/camel#4651: an unanswered TLS handshake hung forever. axpdev-lab/aeroftp#655: a server
// refused on the control connection while the client waited in the data connection's handshake.
// The timeout ends both.
func TestSymptomUnansweredHandshakeHangs(t *testing.T) {
	t.Parallel()
	var subtests nettest.Subtests
	defer subtests.Wait()
	hang := func(c *scriptedConn, _ string) { c.hang() }
	accepted := func(reply string) handler {
		return func(c *scriptedConn, _ string) {
			c.say("150 here it comes")
			data, err := c.data.Accept()
			if err != nil {
				return
			}
			defer data.Close()
			if reply != "" {
				c.say("%s", reply)
			}
			c.hang()
		}
	}
	control := map[string]*scriptedServer{
		"implicit":            startScripted(t, "", map[string]handler{"": hang}),
		"explicit":            startScripted(t, "", map[string]handler{"AUTH": func(c *scriptedConn, _ string) { c.say("234 go"); c.hang() }}),
		"explicit, no answer": startScripted(t, "", map[string]handler{"AUTH": hang}),
	}
	for name, s := range control {
		subtests.Run(t, "control, "+name, func(t *testing.T) {
			mode, _, _ := strings.Cut(name, ",")
			src := newSource(t, s.props("tls", mode, "insecure_skip_verify", true, "timeout", nettest.StallTimeout))
			err := within(t, testWait/2, func() error { _, err := src.List(testContext(t)); return err })
			mustContain(t, err, "connect to", s.addr, "timeout")
			if !timedOut(err) {
				t.Errorf("got %v, want a timeout", err)
			}
		})
	}
	for name, reply := range map[string]string{"silence": "", "refused": "522 TLS session of data connection not resumed", "421": "421 bye"} {
		subtests.Run(t, "data, "+name, func(t *testing.T) {
			s := startBehindTLS(t, map[string]handler{"MLSD": accepted(reply), "STOR": accepted(reply)})
			props := s.props("tls", "implicit", "insecure_skip_verify", true, "timeout", nettest.StallTimeout)
			src, k := newSource(t, props), newSink(t, with(props, "name", "a"))
			err := within(t, testWait/2, func() error { _, err := src.List(testContext(t)); return err })
			mustContain(t, err, "list /in", s.addr)
			m := newMessage(t, []byte("five!"))
			err = within(t, testWait/2, func() error { return k.Send(testContext(t), m) })
			mustContain(t, err, "upload to /in", s.addr)
			if !k.knownAbsent(m) {
				t.Errorf("the message is in doubt: %v", err)
			}
		})
	}
}

// jlaffaye/ftp#117, #148, #241, #112, #173, rclone/rclone#3086: the client waited forever for a
// silent server's greeting, for LIST, and for the final reply to a transfer, because the dial
// timeout covers only the dial. Here every wait has a timeout.
func TestSymptomSilentServerHangsClient(t *testing.T) {
	t.Parallel()
	var subtests nettest.Subtests
	defer subtests.Wait()
	hang := func(c *scriptedConn, _ string) { c.hang() }
	begun := func(text string) handler { // sends everything except the final reply
		return func(c *scriptedConn, _ string) {
			c.say("150 here it comes")
			data, err := c.data.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(data, text)
			if text == "" {
				_, _ = io.Copy(io.Discard, data)
			}
			data.Close()
			c.hang()
		}
	}
	stalled := func(c *scriptedConn, _ string) { // the data connection is open but idle
		c.say("150 here it comes")
		if data, err := c.data.Accept(); err == nil {
			defer data.Close()
		}
		c.hang()
	}
	entry := "type=file;size=5;modify=20260105103300; a\r\n"
	for name, handlers := range map[string]map[string]handler{
		"greeting":              {"": hang},
		"no reply to MLSD":      {"MLSD": hang},
		"nothing of a listing":  {"MLSD": stalled},
		"a listing has no end":  {"MLSD": begun(entry)},
		"no reply to RETR":      {"MLSD": sends(entry), "RETR": hang},
		"nothing of a file":     {"MLSD": sends(entry), "RETR": stalled},
		"a file has no end":     {"MLSD": sends(entry), "RETR": begun("five!")},
		"an upload has no end":  {"MLSD": sends(""), "STOR": begun("")},
		"no reply to an upload": {"MLSD": sends(""), "STOR": hang},
	} {
		subtests.Run(t, name, func(t *testing.T) {
			s := startScripted(t, "MLST type*;size*;modify*;", handlers)
			props := s.props("timeout", nettest.StallTimeout)
			src := newSource(t, props)
			err := within(t, testWait/2, func() error {
				items, err := src.List(testContext(t))
				if err != nil || len(items) == 0 {
					return err
				}
				_, err = read(t, src, items[0])
				return err
			})
			if err == nil {
				err = within(t, testWait/2, func() error { return newSink(t, props).Send(testContext(t), newMessage(t, []byte("five!"))) })
			}
			mustContain(t, err, s.addr, "timeout")
			if !timedOut(err) {
				t.Errorf("got %v, want a timeout", err)
			}
		})
	}
}

// jlaffaye/ftp#435, #203, secsy/goftp#49: servers that want the TLS session of the control
// connection resumed on data connections refuse clients that do not, under TLS 1.2 and 1.3.
func TestSymptomSessionReuseIsRequired(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"vsftpd", "proftpd"} {
		for _, mode := range []string{tlsExplicit, tlsImplicit} {
			for _, tls13 := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s %s, TLS 1.3 %t", name, mode, tls13), func(t *testing.T) {
					t.Parallel()
					s := startReal(t, name, "FTPS="+mode, "TLS_REUSE=1", "TLS_FORCE=1")
					props := with(s.props, "tls13", tls13, "connections", 2)
					k := newSink(t, with(props, "name", "{{ftp.name}}"))
					for i := range 3 {
						if err := k.Send(testContext(t), newMessage(t, noise(byte(i), 100_000), "ftp.name", fmt.Sprint(i))); err != nil {
							t.Fatalf("send: %v", err)
						}
					}
					src := newSource(t, props)
					items := list(t, src)
					for i := range 3 {
						got, err := read(t, src, items[fmt.Sprint(i)])
						if err != nil || !bytes.Equal(got, noise(byte(i), 100_000)) {
							t.Errorf("read %d bytes, %v", len(got), err)
						}
					}
				})
			}
		}
	}
}

// RFC 3659, 7.3: a server may list the directory itself, under its own name. It is not one
// of its subdirectories.
func TestDirectoryThatListsItselfIsNotEntered(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST", map[string]handler{
		"MLSD": sends("Type=cdir;Modify=19981107085215;Perm=el; in\r\nType=pdir; above\r\n" + mlsdOne),
	})
	if got := list(t, newSource(t, s.props("max_depth", 3))); len(got) != 1 {
		t.Errorf("listed are %q, want one file", itemNames(got))
	}
	if n := s.count("MLSD"); n != 2 {
		t.Errorf("%d listings, want the first and its repetition", n)
	}
}

// proftpd/proftpd#1495: a group name with a space broke the parsing of MLSD and MLST.
func TestSymptomSpaceInAGroupNameBreaksTheListing(t *testing.T) {
	t.Parallel()
	const file = "modify=20260105103300;size=5;UNIX.groupname=domain users;type=file; a; b"
	s := startScripted(t, "MLST", map[string]handler{
		"MLSD": sends(file + "\r\nUNIX.ownername=a b;type=dir; below\r\n"),
		"MLST": says("250-details\r\n " + file + "\r\n250 end"),
	})
	src := newSource(t, s.props("max_depth", 1))
	items, err := src.List(testContext(t))
	if err != nil || len(items) != 2 || items[0].Context["ftp.name"] != "a; b" {
		t.Fatalf("listed %+v, %v; want the file in both directories", items, err)
	}
	if err := src.Settle(testContext(t), items[0]); err != nil {
		t.Error(err)
	}
}

// proftpd/proftpd#2339: the server confirms NLST twice. The second reply may arrive with the first,
// or after the next command.
func TestSymptomNLSTIsConfirmedTwice(t *testing.T) {
	t.Parallel()
	const done = "226 Transfer complete"
	for _, replies := range [][2]string{{done + "\r\n" + done, "213 5"}, {done, done + "\r\n213 5"}} {
		s := startScripted(t, "SIZE MDTM", map[string]handler{
			"NLST": func(c *scriptedConn, _ string) {
				c.transferEnding(replies[0], func(data net.Conn) { fmt.Fprint(data, "a\r\n") })
			},
			"SIZE": says(replies[1]), "MDTM": says("213 20260105103300"),
		})
		if got := list(t, newSource(t, s.props("listing", "nlst")))["a"]; got.Size != 5 {
			t.Errorf("replies %q: listed %+v, want a file of 5 bytes", replies, got)
		}
	}
}

// robinrodricks/FluentFTP#352: a 550 reply after the last byte of an upload went unnoticed.
func TestSymptomUploadIsDeniedAfterItsData(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "SIZE", map[string]handler{
		"SIZE": says("213 5"), "STOR": func(c *scriptedConn, _ string) { c.transferEnding("550 Access is denied", drain) },
	})
	err := newSink(t, s.props()).Send(testContext(t), newMessage(t, []byte("five!")))
	mustContain(t, err, "Access is denied", "check the user's permissions")
	if !sdk.IsDisconnected(err) || s.count("RNTO") != 0 {
		t.Errorf("%v after %d renames, want Disconnected and none", err, s.count("RNTO"))
	}
}
