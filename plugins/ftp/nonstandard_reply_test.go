package main

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

// These replies have the right code but malformed text. None may crash the process or leak a
// connection: the next poll must find the only connection free.
func TestMalformedReplyDoesNotLeakConnection(t *testing.T) {
	t.Parallel()
	const listed = "-rw-r--r--    1 1000     1000            5 Jan 05 10:33 a\r\n"
	for name, row := range map[string]struct {
		features  string
		handlers  map[string]handler
		directory string
	}{
		"brackets the wrong way round": {"MLST", map[string]handler{"PASV": says("227 )(")}, "/in"},
		"no numbers":                   {"MLST", map[string]handler{"PASV": says("227 (a,b,c,d,e,f)")}, "/in"},
		"too few numbers":              {"MLST", map[string]handler{"PASV": says("227 (127,0,0,1,4)")}, "/in"},
		"a port out of range":          {"MLST", map[string]handler{"PASV": says("227 (127,0,0,1,999,999)")}, "/in"},
		"a negative port":              {"MLST", map[string]handler{"PASV": says("227 (127,0,0,1,-9,-9)")}, "/in"},
		"a closed port":                {"MLST", map[string]handler{"PASV": says("227 (127,0,0,1,0,1)")}, "/in"},
		"one quote":                    {"MLST", map[string]handler{"PWD": says(`257 "`)}, "in"},
		"no quotes":                    {"MLST", map[string]handler{"PWD": says(`257 /`)}, "in"},
		"no directory":                 {"MLST", map[string]handler{"PWD": says(`257 ""`)}, "in"},
		"a time that is none":          {"MDTM", map[string]handler{"LIST": sends(listed), "MDTM": says("213 yesterday")}, "/in"},
		"an empty time":                {"MDTM", map[string]handler{"LIST": sends(listed), "MDTM": says("213 ")}, "/in"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startScripted(t, row.features, row.handlers)
			src := newSource(t, s.props("connections", 1, "disable_epsv", true, "directory", row.directory))
			for range 3 {
				err := within(t, 5*time.Second, func() error { _, err := src.List(testContext(t)); return err })
				mustContain(t, err, s.addr)
				if text := err.Error(); strings.Contains(text, "panic") && !strings.Contains(text, "ftp.(*ServerConn).") {
					t.Errorf("error %q does not say where it panicked", text)
				}
			}
		})
	}
}

// A panic in the library must not leak the connection's slot, whether receiving or sending.
func TestLibraryPanicDoesNotLeakSlot(t *testing.T) {
	t.Parallel()
	odd := map[string]handler{"MLSD": func(c *scriptedConn, _ string) {
		c.transfer(func(data net.Conn) { fmt.Fprint(data, mlsdOne) })
	}}
	s := startScripted(t, "MLST SIZE", odd)
	src := newSource(t, s.props("connections", 1, "disable_epsv", true))
	item := list(t, src)["a"]
	bad := startScripted(t, "MLST SIZE", map[string]handler{"PASV": says("227 )(")})
	src.server.pool.CloseIdle()
	src.server.end.addr = bad.addr
	k := newSink(t, bad.props("connections", 1, "disable_epsv", true, "name", "a"))
	for range 3 {
		err := within(t, 5*time.Second, func() error { _, err := readContext(testContext(t), src, item); return err })
		mustContain(t, err, bad.addr)
		err = within(t, 5*time.Second, func() error { return k.Send(testContext(t), newMessage(t, []byte("x"))) })
		mustContain(t, err, bad.addr)
	}
}

// A server behind NAT reports its internal address, and a malicious one reports a third party's.
// The data connection must still go to the control connection's host.
func TestDataConnectionGoesToTheHostOfTheControlConnection(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"10,11,12,13", "0,0,0,0", "8,8,8,8", "255,255,255,255", "169,254,169,254"} {
		s := startScripted(t, "MLST", map[string]handler{"MLSD": sends(mlsdOne), "PASV": func(c *scriptedConn, _ string) {
			c.listen()
			port := c.data.Addr().(*net.TCPAddr).Port
			c.say("227 Entering Passive Mode (%s,%d,%d)", address, port/256, port%256)
		}})
		if got := list(t, newSource(t, s.props("disable_epsv", true))); len(got) != 1 {
			t.Errorf("with %s: listed are %d files, want 1", address, len(got))
		}
	}
}

// takes is a STOR handler that reads up to a limit, counts the bytes and replies.
func takes(most int64, got *atomic.Int64, reply string) handler {
	return func(c *scriptedConn, _ string) {
		c.say("150 go on")
		data, err := c.data.Accept()
		if err != nil {
			return
		}
		var from io.Reader = data
		if most >= 0 {
			from = io.LimitReader(data, most)
		}
		n, _ := io.Copy(io.Discard, from)
		got.Store(n)
		data.Close()
		if reply == "" {
			c.Conn.Close()
			return
		}
		c.say("%s", reply)
	}
}

// A truncated upload never gets its final name, regardless of the server's replies.
func TestTruncatedUploadIsNeverRenamed(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		most  int64
		reply string
		size  string // the SIZE reply, or "" for the true size
	}{
		"closed before the first byte, confirmed": {0, "226 ok", ""},
		"closed in the middle, confirmed":         {2, "226 ok", ""},
		"closed in the middle, refused":           {2, "426 aborted", ""},
		"disk full":                               {2, "452 disk full", ""},
		"closed in the middle, server gone":       {2, "", ""},
		"server gone after the last byte":         {-1, "", ""},
		"refused after the last byte":             {-1, "550 no", ""},
		"421 after the last byte":                 {-1, "421 bye", ""},
		"a size that is too large":                {-1, "226 ok", "213 6"},
		"a size that is too small":                {-1, "226 ok", "213 4"},
		"a size of nothing":                       {-1, "226 ok", "213 0"},
		"a negative size":                         {-1, "226 ok", "213 -5"},
		"a size beyond all bounds":                {-1, "226 ok", "213 99999999999999999999999"},
		"a size that is none":                     {-1, "226 ok", "213 five"},
		"no such file":                            {-1, "226 ok", "550 no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			var got atomic.Int64
			s := startScripted(t, "MLST SIZE", map[string]handler{"STOR": takes(row.most, &got, row.reply), "SIZE": func(c *scriptedConn, _ string) {
				if row.size != "" {
					c.say("%s", row.size)
					return
				}
				c.say("213 %d", got.Load())
			}})
			k, m := newSink(t, s.props("name", "a", "if_exists", "replace")), newMessage(t, []byte("five!"))
			err := within(t, 10*time.Second, func() error { return k.Send(testContext(t), m) })
			mustContain(t, err, s.addr)
			if n := s.count("RNTO"); n != 0 {
				t.Errorf("it was renamed: %d commands", n)
			}
			// A confirmed upload that has disappeared may have been taken by the receiver under
			// its temporary name. A retry would deliver a duplicate.
			if gone := name == "no such file"; k.knownAbsent(m) == gone || sdk.IsPermanent(err) != gone {
				t.Errorf("error %v: the message is known not to have arrived, and has to be sent again", err)
			}
		})
	}
}

// The listed size is compared with the bytes received. A file whose listing has changed becomes
// a new item.
func TestSizeMismatchRejectsDownload(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ content, listedThen string }{
		"nothing": {"", mlsdOne}, "too little": {"1234", mlsdOne}, "one byte more": {"123456", mlsdOne}, "much more": {strings.Repeat("x", 1<<20), mlsdOne},
		"it has grown": {"123456", strings.Replace(mlsdOne, "size=5", "size=6", 1)}, "it has gone": {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			listed := mlsdOne
			s := startScripted(t, "MLST", map[string]handler{"MLSD": func(c *scriptedConn, arg string) { sends(listed)(c, arg) }, "RETR": sends(row.content)})
			src := newSource(t, s.props())
			item := list(t, src)["a"]
			listed = row.listedThen
			_, err := read(t, src, item)
			if gone := listed != mlsdOne; err == nil || sdk.IsPermanent(err) || sdk.IsGone(err) != gone {
				t.Errorf("error %v, gone %t, want %t", err, sdk.IsGone(err), gone)
			}
			list(t, src)
			if n := s.count("PASS"); n != 1 {
				t.Errorf("%d logins, but the connection was still in sync", n)
			}
		})
	}
}

// Wrong sizes in a listing do not block files if SIZE reports the right ones.
func TestWrongListedSizesAreDetected(t *testing.T) {
	t.Parallel()
	for _, wrong := range []string{"0", "512"} {
		s := startScripted(t, "SIZE MDTM", map[string]handler{
			"LIST": sends("-rw-r--r-- 1 a b " + wrong + " Jan 05  2026 a\r\n"), "NLST": sends("a\r\n"),
			"SIZE": says("213 5"), "MDTM": says("213 20260105103300"), "RETR": sends("five!"),
		})
		src := newSource(t, s.props())
		if _, err := read(t, src, list(t, src)["a"]); !sdk.IsGone(err) {
			t.Errorf("listed with %s bytes: %v, want an error that causes a new listing", wrong, err)
		}
		item := list(t, src)["a"]
		if got, err := read(t, src, item); err != nil || string(got) != "five!" || item.Size != 5 {
			t.Errorf("listed again with %d bytes: read %q, %v", item.Size, got, err)
		}
		if err := src.Settle(testContext(t), item); err != nil {
			t.Errorf("settle: %v", err)
		}
		src = newSource(t, s.props("listing", listingLIST))
		_, err := read(t, src, list(t, src)["a"])
		mustContain(t, err, "set listing: nlst")
	}
}

// A confirmed file is complete even if the server disconnects right afterward.
func TestServerThatHangsUpAfterItsConfirmationLosesNothing(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST", map[string]handler{"MLSD": sends(mlsdOne), "RETR": func(c *scriptedConn, _ string) {
		c.transfer(func(data net.Conn) { fmt.Fprint(data, "12345") })
		c.Conn.Close()
	}})
	src := newSource(t, s.props())
	item := list(t, src)["a"]
	for range 2 {
		if got, err := read(t, src, item); err != nil || string(got) != "12345" {
			t.Errorf("read %q, %v", got, err)
		}
	}
}

// dripping writes one byte at a time, each well within the timeout, until it finishes or the
// test ends.
func dripping(c *scriptedConn, to io.Writer, text string) {
	for _, b := range []byte(text) {
		tick := time.NewTimer(6 * time.Second / time.Duration(len(text)))
		select {
		case <-tick.C:
		case <-c.stop:
			tick.Stop()
			return
		}
		if _, err := to.Write([]byte{b}); err != nil {
			return
		}
	}
}

// Slow progress in a reply, a listing or an upload must not time out.
func TestSlowProgressDoesNotTimeOut(t *testing.T) {
	t.Parallel()
	drips := func(reply string) handler {
		return func(c *scriptedConn, _ string) { dripping(c, c.Conn, reply+"\r\n") }
	}
	s := startScripted(t, "MLST SIZE", map[string]handler{
		"": drips("220 ready, slowly"), "CWD": drips("250 at last, here"), "SIZE": drips("213 5"),
		"MLSD": func(c *scriptedConn, _ string) { c.transfer(func(data net.Conn) { dripping(c, data, mlsdOne) }) },
		"STOR": func(c *scriptedConn, _ string) {
			c.transfer(func(data net.Conn) { _, _ = io.Copy(io.Discard, data) })
		},
	})
	// Each of them takes longer than this.
	props := s.props("timeout", nettest.StallTimeout)
	var subtests nettest.Subtests
	defer subtests.Wait()
	subtests.Run(t, "listing", func(t *testing.T) {
		if got := list(t, newSource(t, props)); len(got) != 1 {
			t.Errorf("listed are %d files, want 1", len(got))
		}
	})
	err := newSink(t, with(props, "name", "a", "if_exists", "replace")).Send(testContext(t), newMessage(t, []byte("five!")))
	if err != nil {
		t.Errorf("send: %v", err)
	}
}
