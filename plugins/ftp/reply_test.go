package main

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// onlyFile is a server's only file, /in/a, for handlers that read and write it.
type onlyFile struct{ content []byte }

func (f *onlyFile) handlers(greet handler) map[string]handler {
	take := func(c *scriptedConn) {
		c.transfer(func(data net.Conn) {
			more, _ := io.ReadAll(data)
			f.content = append(f.content, more...)
		})
	}
	return map[string]handler{
		"":     greet,
		"SIZE": func(c *scriptedConn, _ string) { c.say("213 %d", len(f.content)) },
		"MDTM": func(c *scriptedConn, _ string) { c.say("213 20260105103300") },
		"LIST": func(c *scriptedConn, _ string) {
			c.transfer(func(data net.Conn) {
				fmt.Fprintf(data, "-rw-r--r-- 1 a b %d Jan 05  2026 a\r\n", len(f.content))
			})
		},
		"RETR": func(c *scriptedConn, _ string) { c.transfer(func(data net.Conn) { _, _ = data.Write(f.content) }) },
		"STOR": func(c *scriptedConn, _ string) { f.content = nil; take(c) },
		"APPE": func(c *scriptedConn, _ string) { take(c) },
		"REST": says("350 from there"),
		"MKD":  says("257 made"),
		"OPTS": says("200 ok"),
	}
}

// Servers may use any code with the right first digit (RFC 1123, section 4.1.2.11); z/OS
// confirms transfers with 250. Every operation must succeed exactly once with any of them.
func TestRepliesAreClassifiedByFirstDigit(t *testing.T) {
	t.Parallel()
	for _, others := range []map[byte]string{
		{'1': "125", '2': "250", '3': "350"},
		{'1': "150", '2': "200", '3': "331"},
		{'1': "199", '2': "299", '3': "399"},
	} {
		t.Run(others['2'], func(t *testing.T) {
			var f onlyFile
			s := startScripted(t, "MDTM SIZE UTF8", f.handlers(func(c *scriptedConn, _ string) {
				c.recode = func(code string) string { return cmp.Or(others[code[0]], code) }
				c.say("220 ready")
			}))
			for _, exists := range []string{"replace", "append"} {
				k := newSink(t, s.props("name", "a", "if_exists", exists, "create_directories", true))
				if err := k.Send(testContext(t), newMessage(t, []byte("five!"))); err != nil {
					t.Errorf("if_exists: %s: %v", exists, err)
				}
			}
			if got := string(f.content); got != "five!five!" {
				t.Fatalf("the server has %q, want the message written once and appended once", got)
			}
			src := newSource(t, s.props("directory", "in"))
			item := list(t, src)["a"]
			if got, err := read(t, src, item); err != nil || string(got) != string(f.content) {
				t.Errorf("read %q, %v", got, err)
			}
			if err := src.Settle(testContext(t), item); err != nil || s.count("DELE") != 1 {
				t.Errorf("settle: %v, %d deletions", err, s.count("DELE"))
			}
		})
	}
}

// A preliminary reply is not the final one.
func TestPreliminaryRepliesAreSkipped(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST", map[string]handler{
		"":     func(c *scriptedConn, _ string) { c.say("120 ready in a minute"); c.say("220 ready") },
		"MLSD": sends(mlsdOne),
		"RETR": func(c *scriptedConn, _ string) {
			c.transfer(func(data net.Conn) { fmt.Fprint(data, "12345"); c.say("110 MARK 5 = 5") })
		},
	})
	src := newSource(t, s.props())
	if got, err := read(t, src, list(t, src)["a"]); err != nil || string(got) != "12345" {
		t.Errorf("read %q, %v", got, err)
	}
}

// UTF-8 names still work if the server refuses OPTS.
func TestRefusedOptionDoesNotEndTheLogin(t *testing.T) {
	t.Parallel()
	for _, refusal := range []string{"451 no", "500 what?", "501 no", "502 no", "504 no"} {
		s := startScripted(t, "MLST UTF8", map[string]handler{"MLSD": sends(mlsdOne), "OPTS": says(refusal)})
		if got := list(t, newSource(t, s.props())); len(got) != 1 {
			t.Errorf("after %q: listed are %d files, want 1", refusal, len(got))
		}
	}
}

// "Superfluous, not implemented" counts as success for a password, but not for a rename.
func TestSuperfluousReplyDoesNotConfirmRename(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST SIZE", map[string]handler{"PASS": says("202 superfluous"), "SIZE": says("213 5"), "RNTO": says("202 superfluous")})
	k, m := newSink(t, s.props()), newMessage(t, []byte("five!"))
	err := k.Send(testContext(t), m)
	if err == nil || sdk.IsPermanent(err) || sdk.IsDisconnected(err) || k.knownAbsent(m) {
		t.Errorf("%v, want an error that leaves open whether the message has arrived", err)
	}
}

// The text around the passive address varies between servers.
func TestPassiveReplyFormats(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ verb, format string }{
		"without brackets": {"PASV", "227 Entering Passive Mode. 127,0,0,1,%d,%d"},
		"with an equals":   {"PASV", "227 Entering Passive Mode =127,0,0,1,%d,%d"},
		"more in brackets": {"PASV", "227 (IPv4) Entering Passive Mode (127,0,0,1,%d,%d)."},
		"other delimiters": {"EPSV", "229 Entering Extended Passive Mode (!!!%d!)"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startScripted(t, "MLST", map[string]handler{"MLSD": sends(mlsdOne), row.verb: func(c *scriptedConn, _ string) {
				c.listen()
				port := c.data.Addr().(*net.TCPAddr).Port
				if row.verb == "EPSV" {
					c.say(row.format, port)
					return
				}
				c.say(row.format, port/256, port%256)
			}})
			if got := list(t, newSource(t, s.props("disable_epsv", row.verb == "PASV"))); len(got) != 1 {
				t.Errorf("listed are %d files, want 1", len(got))
			}
			if row.verb == "EPSV" && s.count("PASV") != 0 {
				t.Error("EPSV was not understood")
			}
		})
	}
}

// The first-digit rule also applies during login.
func TestLoginWithUnusualReplyCodes(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST", map[string]handler{
		"":     func(c *scriptedConn, _ string) { c.say("120 ready in a minute"); c.say("220 ready") },
		"PASS": says("202 superfluous"), "CWD": says("200 there you are"), "TYPE": says("250 binary it is"), "MLSD": sends(mlsdOne),
	})
	if got := list(t, newSource(t, s.props())); len(got) != 1 {
		t.Errorf("listed are %d files, want 1", len(got))
	}
}
