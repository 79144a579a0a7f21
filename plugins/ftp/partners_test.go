package main

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// These tests cover common server behaviors that must not count against a file.

// holds returns a handler that replies per file from answers, or with otherwise.
func holds(answers map[string]string, otherwise string) handler {
	return func(c *scriptedConn, arg string) {
		if answer, ok := answers[arg]; ok {
			c.say("%s", answer)
			return
		}
		c.say("%s", otherwise)
	}
}

func TestUnparsableLISTLinesDoNotBlockOtherFiles(t *testing.T) {
	t.Parallel()
	listing := "-rw-r--r--   1 ftp  ftp    5 Nov 20 10:00 november.csv\r\n" +
		"-rw-r--r--   1 ftp  ftp    7 Dez 01 10:00 dezember.csv\r\n" +
		"drwxr-xr-x   1 ftp  ftp    0 Dez 01 10:00 ordner\r\n"
	s := startScripted(t, "SIZE MDTM", map[string]handler{
		"LIST": sends(listing), "NLST": sends("november.csv\r\ndezember.csv\r\nordner\r\n"),
		"SIZE": holds(map[string]string{"/in/november.csv": "213 5", "/in/dezember.csv": "213 7"}, "550 not a plain file"),
		"MDTM": holds(map[string]string{"/in/november.csv": "213 20261120100000", "/in/dezember.csv": "213 20261201100000"}, "550 no"),
		"CWD":  holds(map[string]string{"/in": "250 ok", "/in/ordner": "250 ok"}, "550 no"),
	})
	items := list(t, newSource(t, s.props("stable_for", "0s")))
	if got := itemNames(items); !slices.Equal(got, []string{"dezember.csv", "november.csv"}) {
		t.Fatalf("listed %q, want both files", got)
	}
	if item := items["dezember.csv"]; item.Size != 7 || item.Context["ftp.modified"] != "2026-12-01T10:00:00Z" {
		t.Errorf("dezember.csv has %d bytes of %s, want what SIZE and MDTM say", item.Size, item.Context["ftp.modified"])
	}
}

func TestUnusualLISTLinesAreStillFiles(t *testing.T) {
	t.Parallel()
	const plain = "-rw-r--r--   1 ftp  ftp    5 Nov 20 10:00 plain.csv\r\n"
	for name, line := range map[string]string{
		"an access control list":   "-rw-r--r--+  1 ftp  ftp    100 Nov 20 10:00 odd.csv",
		"a security context":       "-rw-r--r--.  1 ftp  ftp    100 Nov 20 10:00 odd.csv",
		"an owner with a blank":    "-rw-r--r--   1 John Doe  staff  100 Nov 20 10:00 odd.csv",
		"no group":                 "-rw-r--r--   1 ftp    100 Nov 20 10:00 odd.csv",
		"29 February, no year":     "-rw-r--r--   1 ftp  ftp    100 Feb 29 10:00 odd.csv",
		"a size with zeros":        "-rw-r--r--   1 ftp  ftp    0000000100 Nov 20 10:00 odd.csv",
		"a size that is not octal": "-rw-r--r--   1 ftp  ftp    0000000089 Nov 20 10:00 odd.csv",
	} {
		t.Run(name, func(t *testing.T) {
			want := int64(100)
			if strings.Contains(line, "89 ") {
				want = 89
			}
			s := startScripted(t, "SIZE MDTM", map[string]handler{
				"LIST": sends(plain + line + "\r\n"), "NLST": sends("plain.csv\r\nodd.csv\r\n"),
				"SIZE": says(fmt.Sprintf("213 %d", want)), "MDTM": says("213 20261120100000"),
			})
			items := list(t, newSource(t, s.props("stable_for", "0s")))
			if got := itemNames(items); !slices.Equal(got, []string{"odd.csv", "plain.csv"}) || items["odd.csv"].Size != want {
				t.Errorf("listed are %q, odd.csv with %d bytes, want both, and %d bytes", got, items["odd.csv"].Size, want)
			}
		})
	}
}

// Several servers refuse LIST of an empty directory. CWD identifies a missing directory, and the
// reply text identifies an unreadable one.
func TestRefusedLISTMeansEmptyDirectory(t *testing.T) {
	t.Parallel()
	for reply, empty := range map[string]bool{"550 No files found.": true, "450 No such file or directory": true, "550 Permission denied.": false} {
		s := startScripted(t, "SIZE", map[string]handler{"LIST": says(reply), "NLST": says(reply)})
		items, err := newSource(t, s.props()).List(testContext(t))
		if (err == nil) != empty || len(items) != 0 {
			t.Errorf("%s: %d items, %v; want an empty listing: %t", reply, len(items), err, empty)
		}
	}
}

func TestFileInUseIsRetriedLater(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "MLST", map[string]handler{
		"MLSD": sends(mlsdOne),
		"MLST": func(c *scriptedConn, _ string) {
			c.say("250-it is there")
			c.say(" type=file;size=5;modify=20260105103300; /in/a")
			c.say("250 end")
		},
		"RETR": says("550 The process cannot access the file because it is being used by another process."),
	})
	src := newSource(t, s.props("stable_for", "0s"))
	item := list(t, src)["a"]
	if _, err := read(t, src, item); !sdk.IsBusy(err) {
		t.Errorf("read: %v, want Busy", err)
	}
	// FTP has the same reply for files that the user may not read.
	src.server.refused.first.Add("/in/a", time.Now().Add(-2*heldMax))
	if _, err := read(t, src, item); err == nil || sdk.IsBusy(err) {
		t.Errorf("read after hours: %v, want an error that counts", err)
	}
}

func TestFullServerUsesNoAttempts(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"452 Insufficient storage space", "552 Quota exceeded", "553 No such directory"} {
		s := startScripted(t, "MLST", map[string]handler{"STOR": says(reply)})
		err := newSink(t, s.props("name", "a", "latest_only", true)).Send(testContext(t), newMessage(t, []byte("order")))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), reply[4:]) {
			t.Errorf("%s: %v, want Disconnected with the reply", reply, err)
		}
	}
}

func TestInvalidBytesInANameSurviveTheCharacterSet(t *testing.T) {
	names, err := connection{Encoding: "windows-1252"}.names()
	if err != nil {
		t.Fatal(err)
	}
	const name = "Gr\xf6\x81e.csv"
	listed, err := io.ReadAll(names.listing(strings.NewReader(name)))
	if string(listed) != "Grö\x81e.csv" || names.Decode(name) != string(listed) || err != nil {
		t.Fatalf("listed as %q, %v", listed, err)
	}
	if sent, ok := names.Encode(listed); string(sent) != name || !ok {
		t.Errorf("sent as %q, want %q", sent, name)
	}
}

func TestNamesInTheServersCharacterSet(t *testing.T) {
	t.Parallel()
	const latin1 = "Gr\xf6\xdfe.csv"
	var asked []string
	var stored string
	s := startScripted(t, "MLST UTF8", map[string]handler{
		"MLSD": sends("type=file;size=5;modify=20260105103300; " + latin1 + "\r\n"),
		"MLST": func(c *scriptedConn, arg string) {
			c.say("250-it is there")
			c.say(" type=file;size=5;modify=20260105103300; %s", arg)
			c.say("250 end")
		},
		"RETR": func(c *scriptedConn, arg string) {
			asked = append(asked, arg)
			c.transfer(func(data net.Conn) { fmt.Fprint(data, "12345") })
		},
		"SIZE": says("213 5"),
		"STOR": func(c *scriptedConn, _ string) {
			c.transfer(func(data net.Conn) { _, _ = io.Copy(io.Discard, data) })
		},
		"RNTO": func(c *scriptedConn, arg string) {
			stored = arg
			c.say("250 ok")
		},
	})
	src := newSource(t, s.props("stable_for", "0s", "encoding", "ISO-8859-1"))
	items := list(t, src)
	if got, err := read(t, src, items["Größe.csv"]); string(got) != "12345" || err != nil {
		t.Fatalf("read %q of %q: %v", got, itemNames(items), err)
	}
	if !slices.Equal(asked, []string{"/in/" + latin1}) {
		t.Errorf("the server was asked for %q", asked)
	}
	m := newMessage(t, []byte("12345"), "ftp.name", "Größe.csv")
	if err := newSink(t, s.props("encoding", "windows-1252", "name", "{{ftp.name}}")).Send(testContext(t), m); err != nil || stored != "/in/"+latin1 {
		t.Errorf("stored as %q: %v", stored, err)
	}
	m = newMessage(t, []byte("12345"), "ftp.name", "中文.csv")
	if err := newSink(t, s.props("encoding", "windows-1252", "name", "{{ftp.name}}")).Send(testContext(t), m); err == nil || !strings.Contains(err.Error(), "encoding") {
		t.Errorf("a name that the server cannot have: %v, want an error that says so", err)
	}
	without := itemNames(list(t, newSource(t, s.props("stable_for", "0s"))))
	if !slices.Equal(without, []string{"Gr%F6%DFe.csv"}) {
		t.Errorf("without encoding it is called %q, want a name that every port can have", without)
	}
}
