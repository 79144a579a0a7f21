//go:build linux

package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// withoutNoReplace are shares that cannot rename without replacing.
var withoutNoReplace = map[string]quirks{
	"links":    {noFlags: true},
	"no links": {noFlags: true, noLinks: true},
}

// contents returns the contents of a directory's files, whose names must all start with "a".
func contents(t *testing.T, dir string) []string {
	t.Helper()
	all := []string{}
	for _, name := range names(t, dir) {
		if !strings.HasPrefix(name, "a") {
			t.Errorf("%q is left", name)
		}
		all = append(all, read(t, filepath.Join(dir, name)))
	}
	slices.Sort(all)
	return all
}

// Two nodes send files with the same name. The second completes just before the first renames
// its file.
func TestTwoNodesSendOneNameToAShareWithoutNoReplace(t *testing.T) {
	for what, m := range withoutNoReplace {
		for _, exists := range []string{"rename", "fail"} {
			t.Run(what+", "+exists, func(t *testing.T) {
				here := newShare(t, m)
				there := mountShare(t, here.server, m)
				props := map[string]any{"name": "{{ftp.name}}", "if_exists": exists}
				second := here.beforeNameErr("a.txt", func() error {
					return newSink(t, there.mount, props).Send(t.Context(), message(newID(t), "a.txt", "second"))
				})
				first := newSink(t, here.mount, props).Send(t.Context(), message(newID(t), "a.txt", "first"))
				want := []string{}
				for content, err := range map[string]error{"first": first, "second": second()} {
					if err == nil {
						want = append(want, content)
					} else if exists == "rename" && !sdk.IsBusy(err) { // busy while the other node has the lock
						t.Errorf("send %s: %v", content, err)
					}
				}
				slices.Sort(want)
				if got := contents(t, here.server); !slices.Equal(got, want) || len(want) == 0 {
					t.Errorf("there are %q, and sent were %q", got, want)
				}
			})
		}
	}
}

func TestTwoNodesMoveOneNameOnAShareWithoutNoReplace(t *testing.T) {
	for what, m := range withoutNoReplace {
		t.Run(what, func(t *testing.T) {
			here := newShare(t, m)
			there := mountShare(t, here.server, m)
			settle := func(s share, in string) error {
				source := newSource(t, filepath.Join(s.mount, in), map[string]any{"after_delivery": "move", "move_to": filepath.Join(s.mount, "done")})
				return source.Settle(t.Context(), one(t, source))
			}
			for _, dir := range []string{"first", "second", "done"} {
				if err := os.Mkdir(filepath.Join(here.server, dir), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			write(t, here.server, "first/a.txt", "first")
			write(t, here.server, "second/a.txt", "second")
			second := here.beforeNameErr("a.txt", func() error { return settle(there, "second") })
			firstErr := settle(here, "first")
			secondErr := second()
			if sdk.IsBusy(secondErr) { // the first node had the lock
				secondErr = settle(there, "second")
			}
			if err := errors.Join(firstErr, secondErr); err != nil {
				t.Error(err)
			}
			if got := contents(t, filepath.Join(here.server, "done")); !slices.Equal(got, []string{"first", "second"}) {
				t.Errorf("moved are %q", got)
			}
		})
	}
}

// A crash between the two steps leaves the file under both names.
func TestMoveInterruptedAfterLinkIsCompleted(t *testing.T) {
	share := newShare(t, quirks{noFlags: true})
	write(t, share.server, "a.txt", "content")
	if err := os.Mkdir(filepath.Join(share.server, "done"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(filepath.Join(share.server, "a.txt"), filepath.Join(share.server, "done", "a.txt")); err != nil {
		t.Fatal(err)
	}
	s := newSource(t, share.mount, map[string]any{"after_delivery": "move", "move_to": "done"})
	if err := s.Settle(t.Context(), one(t, s)); err != nil {
		t.Error(err)
	}
	if got := contents(t, filepath.Join(share.server, "done")); !slices.Equal(got, []string{"content"}) {
		t.Errorf("moved are %q", got)
	}
	if got := names(t, share.server); !slices.Equal(got, []string{"done"}) {
		t.Errorf("left are %q", got)
	}
}

func TestMoveKeepsTheExtensionUnlessAnEarlierReleaseStartedIt(t *testing.T) {
	for _, started := range []bool{false, true} {
		dir := t.TempDir()
		done := filepath.Join(dir, "done")
		if err := os.Mkdir(done, 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, dir, "a.tar.gz", "new")
		write(t, done, "a.tar.gz", "old")
		s := newSource(t, dir, map[string]any{"after_delivery": "move", "move_to": "done"})
		item := one(t, s)
		suffix := strings.TrimPrefix(files.Marked("x", item.Key), "x")
		want := "a" + suffix + ".tar.gz"
		if started {
			want = "a.tar.gz" + suffix
			if err := os.Link(filepath.Join(dir, "a.tar.gz"), filepath.Join(done, want)); err != nil {
				t.Fatal(err)
			}
			item = one(t, s)
		}
		if err := s.Settle(t.Context(), item); err != nil {
			t.Fatal(err)
		}
		if got := names(t, done); len(got) != 2 || !slices.Contains(got, want) {
			t.Errorf("got %q, want a.tar.gz and %s", got, want)
		}
	}
}

// An SMB mount repeats a rename whose reply was lost, and the server then no longer finds the old name.
func TestRepeatedRenameDoesNotCountAsATakenFile(t *testing.T) {
	for name, stages := range map[string]bool{"staged": true, "in one step": false} {
		t.Run(name, func(t *testing.T) {
			share := newShare(t, quirks{noFlags: true, repeatsRename: &sync.Once{}})
			k := newSink(t, share.mount, map[string]any{"name": "a.txt", "if_exists": "rename"}).(sdk.StagingSink)
			m := message(newID(t), "", "content")
			send := func() error { return k.Send(t.Context(), m) }
			if stages {
				receipt, err := k.Stage(t.Context(), m)
				if err != nil {
					t.Fatal(err)
				}
				send = func() error {
					if _, err := k.Publish(t.Context(), m, receipt, false); err != nil {
						return err
					}
					return k.Release(t.Context(), receipt)
				}
			}
			if err := send(); !sdk.IsDisconnected(err) || sdk.IsPermanent(err) {
				t.Fatalf("got %v, want an error that uses no attempt", err)
			}
			if err := send(); err != nil {
				t.Fatal(err)
			}
			if got := contents(t, share.server); !slices.Equal(got, []string{"content"}) {
				t.Errorf("there are %q", got)
			}
		})
	}
}

// The consumer may have taken the final name and left the temporary one.
func TestLinkingFileDoesNotProveAbsence(t *testing.T) {
	dir := t.TempDir()
	s, m := newSink(t, dir, nil), message(newID(t), "", "content")
	temp := files.AttemptName(m.ID)
	write(t, dir, temp, "content")
	if got, err := s.Probe(t.Context(), m); got != sdk.Absent || err != nil {
		t.Errorf("temporary file: %v, %v, want Absent", got, err)
	}
	write(t, dir, files.LinkingName(temp), "content")
	if got, err := s.Probe(t.Context(), m); got != sdk.Unknown || err != nil {
		t.Errorf("file that was being linked: %v, %v, want Unknown", got, err)
	}
}
