package main

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestSpecialNamesAndFiles(t *testing.T) {
	t.Parallel()
	server := startSamba(t, "EXTRA=hide files = /secret*/")
	t.Run("reserved names are refused in every mode", func(t *testing.T) {
		s := server.another(t)
		for _, mode := range []string{"append", "replace", "fail", "rename"} {
			byName := newSink(t, s.with(map[string]any{"name": "{{smb.name}}", "if_exists": mode}))
			byDirectory := newSink(t, s.with(map[string]any{"directory": s.folder + "/{{smb.name}}", "create_directories": true, "if_exists": mode}))
			for _, name := range []string{"12:30.csv", "a::$DATA", "a?", "a*", `a"`, "a<", "a|", "a.", "a ", "NUL.txt"} {
				for _, k := range []sdk.Sink{byName, byDirectory} {
					if err := k.Send(t.Context(), message(t, name, "order")); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "Windows") {
						t.Errorf("%s with %s: got %v, want a permanent error", name, mode, err)
					}
				}
			}
		}
		if got := s.names(t); len(got) > 0 {
			t.Errorf("the share has %v, want nothing", got)
		}
	})
	t.Run("move_name is made valid", func(t *testing.T) {
		s := server.another(t)
		s.put(t, "a", []byte("order"))
		drain(t, newSource(t, s.with(map[string]any{"after_delivery": "move", "move_to": "done", "move_name": "at:{{smb.name}}."})))
		s.wantFile(t, "done/at_a_", "order")
	})
	t.Run("hidden files", func(t *testing.T) { testHiddenFiles(t, server.another(t)) })
	t.Run("sent files are not hidden", func(t *testing.T) {
		s := server.another(t)
		roundTrip(t, s.with(nil), s)
	})
	t.Run("replacement with the same size and time", func(t *testing.T) {
		s := server.another(t)
		port := s.with(map[string]any{"name": "pay", "keep_time": true})
		send(t, port, "pay 10")
		src := newSource(t, s.with(nil))
		items, err := src.List(t.Context())
		check(t, err)
		readItem(t, src, items[0])
		send(t, port, "pay 99")
		if err := src.Settle(t.Context(), items[0]); !sdk.IsGone(err) {
			t.Errorf("Settle: got %v, want gone", err)
		}
		s.wantFile(t, "pay", "pay 99")
	})
}

func testHiddenFiles(t *testing.T, s samba) {
	check(t, os.Mkdir(s.path("secrets"), 0o777))
	check(t, os.Chmod(s.path("secrets"), 0o777))
	for _, name := range []string{"a.xlsx", "~$a.xlsx", "Thumbs.db", "secret.txt", "secrets/b", ".dot"} {
		s.put(t, name, nil)
	}
	want := func(properties map[string]any, names ...string) sdk.PolledSource {
		t.Helper()
		src := newSource(t, s.with(properties))
		if got := slices.Sorted(maps.Keys(drain(t, src))); !slices.Equal(got, names) {
			t.Errorf("with %v: received %v, want %v", properties, got, names)
		}
		return src
	}
	unwanted := map[string]bool{}
	for o := range want(map[string]any{"max_depth": 1}, "a.xlsx").(sdk.Omitter).Omitted() {
		unwanted[o.Name] = o.Unwanted
	}
	if want := map[string]bool{"~$a.xlsx": true, "Thumbs.db": true, ".dot": true, "secret.txt": false}; !maps.Equal(unwanted, want) {
		t.Errorf("reported as skipped: %v, want %v", unwanted, want)
	}
	want(map[string]any{"pattern": ".*"}, ".dot")
	want(map[string]any{"max_depth": 1, "include_hidden": true}, "Thumbs.db", "secret.txt", "secrets/b", "~$a.xlsx")
}

func TestVetoedNames(t *testing.T) {
	t.Parallel()
	s := startSamba(t, "EXTRA=veto files = /.fair*/*.exe/").another(t)
	wantPaused(t, newSink(t, s.with(nil)).Send(t.Context(), message(t, "a", "order")), "veto files setting of Samba, or set temporary_names: visible")
	for _, properties := range []map[string]any{{"temporary_names": "visible"}, {"if_exists": "append"}} {
		k := newSink(t, plus(s.with(properties), "name", "{{smb.name}}"))
		check(t, k.Send(t.Context(), message(t, "a", "order")))
		// One vetoed name must not pause the port.
		if err := k.Send(t.Context(), message(t, "a.exe", "order")); err == nil || sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "veto files") {
			t.Errorf("with %v: got %v, want an error for this message", properties, err)
		}
	}
	wantPaused(t, newSink(t, s.with(map[string]any{"directory": "missing"})).Send(t.Context(), message(t, "a", "order")), "create the directory")
}

func TestFullDiskAndWrongPasswordPause(t *testing.T) {
	t.Parallel()
	s := startSamba(t, "DISK=64k")
	send(t, s.with(map[string]any{"name": "filler"}), strings.Repeat("x", 64<<10))
	for _, mode := range []string{"replace", "append"} {
		k := newSink(t, s.with(map[string]any{"name": "log", "if_exists": mode}))
		wantPaused(t, k.Send(t.Context(), message(t, "a", "order")), "disk is full")
		k = newSink(t, s.with(map[string]any{"password": "wrong", "if_exists": mode}))
		wantPaused(t, k.Send(t.Context(), message(t, "a", "order")), "check user, domain and password")
	}
}

func TestNamesThatAreNeverValidAreRejected(t *testing.T) {
	base := map[string]any{"address": "files01", "share": "edi", "user": "svc"}
	for _, property := range []string{"name", "directory"} {
		_, err := decode[sendProperties](t, plus(base, property, "{{filename}}-{{now:15:04}}"))
		wantProblem(t, err, property, "Windows does not allow")
	}
	_, err := decode[receiveProperties](t, plus(base, "after_delivery", "move", "move_to", "../done/{{now:15:04}}"))
	wantProblem(t, err, "move_to", "Windows does not allow")
}
