package main

import (
	"fmt"
	"io"
	"maps"
	"net"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// renameRules define which RNTO commands a scripted server allows.
type renameRules struct {
	onto bool                   // may overwrite a file
	may  func(from string) bool // nil: any file may be renamed
}

// folder is a directory of a scripted server.
type folder struct {
	renameRules
	mu      sync.Mutex
	content map[string]string
	from    map[*scriptedConn]string
}

func newFolder(rules renameRules, content map[string]string) *folder {
	return &folder{renameRules: rules, content: maps.Clone(content), from: map[*scriptedConn]string{}}
}

func (f *folder) now() map[string]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.content)
}

// with returns a handler that passes the file name to do and sends its reply.
func (f *folder) with(do func(c *scriptedConn, name string, there bool) string) handler {
	return func(c *scriptedConn, arg string) {
		f.mu.Lock()
		_, there := f.content[path.Base(arg)]
		reply := do(c, path.Base(arg), there)
		f.mu.Unlock()
		c.say("%s", reply)
	}
}

func (f *folder) store(keep bool) handler {
	return func(c *scriptedConn, arg string) {
		c.transfer(func(data net.Conn) {
			more, _ := io.ReadAll(data)
			f.mu.Lock()
			defer f.mu.Unlock()
			if !keep {
				f.content[path.Base(arg)] = ""
			}
			f.content[path.Base(arg)] += string(more)
		})
	}
}

func (f *folder) handlers() map[string]handler {
	const missing = "550 no such file"
	return map[string]handler{
		"STOR": f.store(false), "APPE": f.store(true),
		"QUIT": func(c *scriptedConn, _ string) { c.say("221 bye"); c.Conn.Close() },
		"SIZE": f.with(func(_ *scriptedConn, name string, there bool) string {
			if !there {
				return missing
			}
			return fmt.Sprintf("213 %d", len(f.content[name]))
		}),
		"RETR": func(c *scriptedConn, arg string) {
			c.transfer(func(data net.Conn) { fmt.Fprint(data, f.now()[path.Base(arg)]) })
		},
		"DELE": f.with(func(_ *scriptedConn, name string, there bool) string {
			if !there {
				return missing
			}
			delete(f.content, name)
			return "250 deleted"
		}),
		"RNFR": f.with(func(c *scriptedConn, name string, there bool) string {
			if !there {
				return missing
			}
			f.from[c] = name
			return "350 to what?"
		}),
		"RNTO": f.with(func(c *scriptedConn, name string, there bool) string {
			from := f.from[c]
			if f.may != nil && !f.may(from) || there && !f.onto {
				return "553 not allowed"
			}
			f.content[name] = f.content[from]
			delete(f.content, from)
			return "250 renamed"
		}),
	}
}

// If renames cannot overwrite, an attempt must never lose the existing file. Whichever command
// an owner sends last, the old content survives until the new file has the name, and the next
// owner leaves only the new file.
func TestReplaceWhenRenameCannotOverwrite(t *testing.T) {
	t.Parallel()
	for _, checksum := range []string{files.SumNone, files.SumMD5} {
		for _, reaches := range []bool{false, true} {
			for commands := 0; ; commands++ {
				f := newFolder(renameRules{}, map[string]string{"a": "old", "a.md5": "old sum"})
				s := startScripted(t, "SIZE", f.handlers())
				b := newCrashProxy(t, s.addr, commands, reaches)
				props := s.props("name", "{{ftp.name}}", "checksum", checksum)
				m := newMessage(t, []byte("new"), "ftp.name", "a")
				died := newSink(t, with(props, "address", b.addr)).Send(testContext(t), m) != nil
				b.die()
				at := fmt.Sprintf("checksum %s, after %d commands (the last one done: %t)", checksum, commands, reaches)
				if now := f.now(); now["a"] != "new" && now["a"] != "old" && !hasContent(now, "old") {
					t.Fatalf("%s: the server has %q", at, now)
				}
				sendAgain(t, newSink(t, props), m)
				now := f.now()
				if now["a"] != "new" || len(now) != 2 || (now["a.md5"] == "old sum") != (checksum == files.SumNone) {
					t.Errorf("%s: in the end the server has %q", at, now)
				}
				if !died {
					break
				}
				if commands > 60 {
					t.Fatal("never came to its end")
				}
			}
		}
	}
}

func hasContent(all map[string]string, want string) bool {
	for _, content := range all {
		if content == want {
			return true
		}
	}
	return false
}

// On a server that allows uploads and deletes but no renames, the message cannot arrive and the
// existing file is kept. The error names a setting that works.
func TestRefusedRenameChangesNothing(t *testing.T) {
	t.Parallel()
	ownOnly := func(from string) bool { return strings.HasPrefix(from, files.TemporaryPrefix) }
	none := func(string) bool { return false }
	for name, row := range map[string]struct {
		may         func(string) bool
		exists      string
		there       map[string]string
		checksum    string
		wantInError string
	}{
		"replace":                {none, "replace", map[string]string{"a": "old"}, "none", "was not replaced"},
		"replace, with checksum": {none, "replace", map[string]string{"a": "old", "a.md5": "old sum"}, "md5", "was not replaced"},
		"replace, name is free":  {none, "replace", map[string]string{"b": "old"}, "none", "rename to /in/a"},
		"replace, own files may": {ownOnly, "replace", map[string]string{"a": "old"}, "none", "was not replaced"},
		"fail, name is free":     {none, "fail", map[string]string{"b": "old"}, "none", "rename to /in/a"},
		"rename":                 {none, "rename", map[string]string{"a": "old"}, "none", "rename to /in/a-"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(renameRules{onto: name == "rename", may: row.may}, row.there)
			s := startScripted(t, "SIZE", f.handlers())
			k := newSink(t, s.props("name", "a", "if_exists", row.exists, "checksum", row.checksum))
			m := newMessage(t, []byte("new"))
			for range 2 {
				err := k.Send(testContext(t), m)
				mustContain(t, err, row.wantInError, "permission to rename", "if_exists: append")
				// The port waits for the server to allow renames, without using up attempts.
				if sdk.IsPermanent(err) || sdk.IsDisconnected(err) == (name == "replace, own files may") {
					t.Errorf("error %v, want one to try again after", err)
				}
				if now := f.now(); !maps.Equal(now, row.there) {
					t.Errorf("the server has %q, want %q", now, row.there)
				}
			}
			wantProbe(t, k, m, sdk.Absent)
			send(t, newSink(t, s.props("name", "{{fairlead.id}}", "if_exists", "append")), m)
			if got := f.now()[m.ID]; got != "new" {
				t.Errorf("with the suggested settings the server has %q, want the message", got)
			}
		})
	}
}

// Some users can upload but cannot list or stat.
func TestWriteOnlyDestination(t *testing.T) {
	t.Parallel()
	f := newFolder(renameRules{onto: true}, map[string]string{})
	handlers := f.handlers()
	for _, verb := range []string{"SIZE", "RETR", "LIST", "NLST", "MDTM", "MLST"} {
		handlers[verb] = says("550 permission denied")
	}
	s := startScripted(t, "SIZE", handlers)
	m := newMessage(t, []byte("an order"))
	if newSink(t, s.props()).Send(testContext(t), m) == nil {
		t.Error("sent without write_only: this test tests nothing")
	}
	k := newSink(t, s.props("write_only", true))
	for range 2 {
		send(t, k, m)
		m.Redelivered = true
	}
	wantProbe(t, newSink(t, s.props("write_only", true)), m, sdk.Unknown)
	if now := f.now(); len(now) != 1 || now[m.ID] != "an order" {
		t.Errorf("the server has %q", now)
	}
}
