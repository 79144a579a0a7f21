package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// versionThree is a server without extensions whose rename never overwrites, as the protocol
// specifies. refuses returns the status code for requests that it rejects.
func versionThree(refuses func(request []byte) uint32) func(*testServer) {
	return meddling(func(request []byte) uint32 {
		if refuses != nil {
			if code := refuses(request); code != 0 {
				return code
			}
		}
		if request[0] == packetRename {
			if _, err := os.Lstat(names(request)[1]); err == nil {
				return statusFailure
			}
		}
		return 0
	}, func(said []byte) []byte {
		if said[0] == packetVersion {
			return said[:5]
		}
		return said
	})
}

func TestReplaceWithoutPosixRename(t *testing.T) {
	s := startServer(t, versionThree(nil))
	s.write(t, "a", []byte("yesterday's"))
	s.write(t, "a.md5", []byte("yesterday's"))
	k := newSink(t, with(s.props, "name", "{{sftp.name}}", "checksum", "md5"))
	send(t, k, newMessage(t, "today's"))
	if got := s.names(t); !slices.Equal(got, []string{"a", "a.md5"}) || s.content(t, "a") != "today's" || !strings.HasSuffix(s.content(t, "a.md5"), "  a\n") {
		t.Errorf("the server has %q, with %q and %q", got, s.content(t, "a"), s.content(t, "a.md5"))
	}
}

// Servers in front of object stores let users upload and delete, and not rename.
func TestRefusedRenameChangesNothing(t *testing.T) {
	for _, ifExists := range []string{"replace", "fail", "rename"} {
		for _, code := range []uint32{statusDenied, statusFailure, statusNotOffered} {
			refuses := func(request []byte) uint32 {
				if request[0] == packetRename {
					return code
				}
				return 0
			}
			s := startServer(t, versionThree(refuses))
			s.write(t, "a", []byte("yesterday's"))
			k := newSink(t, with(s.props, "name", "{{sftp.name}}", "if_exists", ifExists))
			m := newMessage(t, "today's")
			for _, name := range []string{"a", "b"} {
				if m.Context["sftp.name"] = name; name == "a" && ifExists == "fail" {
					continue
				}
				err := k.Send(testContext(t), m)
				if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "allow this user to rename") || !strings.Contains(err.Error(), "if_exists: append") {
					t.Errorf("%s, %d: %v; want Disconnected, with what is refused and what to set", ifExists, code, err)
				}
			}
			if got := s.names(t); !slices.Equal(got, []string{"a"}) || s.content(t, "a") != "yesterday's" {
				t.Errorf("%s, %d: the server has %q", ifExists, code, got)
			}
		}
	}
}

// The remedy in the error message works.
func TestAppendWorksWithoutRenames(t *testing.T) {
	s := startServer(t, versionThree(func(request []byte) uint32 {
		if request[0] == packetRename {
			return statusNotOffered
		}
		return 0
	}))
	m := newMessage(t, "today's")
	send(t, newSink(t, with(s.props, "name", "{{fairlead.id}}", "if_exists", "append")), m)
	if got := s.content(t, m.ID); got != "today's" {
		t.Errorf("the file has %q", got)
	}
}

// On some systems, a file cannot be replaced while a reader has it open.
func TestUnreplaceableFileDoesNotBlockOthers(t *testing.T) {
	s := startServer(t, versionThree(func(request []byte) uint32 {
		if request[0] == packetRename && slices.ContainsFunc(names(request), func(path string) bool { return filepath.Base(path) == "a" }) {
			return statusFailure
		}
		return 0
	}))
	s.write(t, "a", []byte("yesterday's"))
	k := newSink(t, with(s.props, "name", "{{sftp.name}}"))
	m := newMessage(t, "today's")
	if err := k.Send(testContext(t), m); err == nil || sdk.IsDisconnected(err) || sdk.IsPermanent(err) {
		t.Errorf("%v, want an error that is about this message and can pass", err)
	}
	m.Context["sftp.name"] = "b"
	send(t, k, m)
	if got := s.names(t); !slices.Equal(got, []string{"a", "b"}) || s.content(t, "a") != "yesterday's" {
		t.Errorf("the server has %q", got)
	}
}

// No matter where an owner crashes, either the old or the new file exists once the next owner
// has probed for the message.
func TestCrashDuringReplaceLosesNoFile(t *testing.T) {
	var left atomic.Int64 // requests still to be answered
	var dead atomic.Bool
	s := startServer(t, versionThree(func([]byte) uint32 {
		if left.Add(-1) < 0 {
			dead.Store(true)
			return statusFailure
		}
		return 0
	}))
	for requests := int64(1); ; requests++ {
		s.write(t, "a", []byte("yesterday's"))
		m := newMessage(t, "today's")
		props := with(s.props, "name", "{{sftp.name}}")
		dead.Store(false)
		left.Store(requests)
		first := newSink(t, props)
		_ = first.Send(testContext(t), m) // the server rejects all later requests
		first.Close()
		done := !dead.Load()
		left.Store(1 << 30)
		next := newSink(t, props)
		arrival, err := next.Probe(testContext(t), m)
		if err != nil {
			t.Fatalf("after %d requests: probe: %v", requests, err)
		}
		if data, err := os.ReadFile(filepath.Join(s.Dir, "a")); arrival != sdk.Unknown && (err != nil || string(data) != "yesterday's" && string(data) != "today's") {
			t.Errorf("after %d requests, probe %d: the file has %q, %v", requests, arrival, data, err)
		}
		if arrival != sdk.Arrived {
			m.Redelivered = true
			send(t, next, m)
		}
		if got := slices.DeleteFunc(s.names(t), files.IsTemporary); !slices.Equal(got, []string{"a"}) || s.content(t, "a") != "today's" {
			t.Errorf("after %d requests, probe %d: the server has %q", requests, arrival, got)
		}
		if done {
			return
		}
	}
}
