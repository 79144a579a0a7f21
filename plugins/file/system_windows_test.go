package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/sdk"
)

const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE

// hold opens a file like another program.
func hold(t *testing.T, path string, access, share uint32) *os.File {
	t.Helper()
	file, err := openShared(path, access, share)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

// spellings returns the ways to write a local directory, also through the administrative share.
func spellings() map[string]func(dir string) string {
	unc := func(dir string) string { return `\\localhost\` + dir[:1] + "$" + dir[2:] }
	return map[string]func(string) string{
		"native":      func(dir string) string { return dir + `\` },
		"slashes":     filepath.ToSlash,
		"UNC":         unc,
		"UNC slashes": func(dir string) string { return filepath.ToSlash(unc(dir)) },
	}
}

func TestWindowsPathsReachTheirDirectory(t *testing.T) {
	for name, spell := range spellings() {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			sink := newSink(t, spell(dir)+`\new\{{filename}}`, map[string]any{"name": "a.txt", "create_directories": true, "if_exists": "fail"})
			if err := sink.Send(t.Context(), message(newID(t), "sub", "order")); err != nil {
				t.Fatal(err)
			}
			if got := read(t, filepath.Join(dir, `new\sub\a.txt`)); got != "order" {
				t.Fatalf("sent %q, want order", got)
			}
			if err := sink.Send(t.Context(), message(newID(t), "sub", "other")); err == nil {
				t.Error("if_exists: fail replaced the file")
			}
			source := newSource(t, spell(filepath.Join(dir, `new\sub`)), map[string]any{"after_delivery": "move", "move_to": spell(filepath.Join(dir, "done")), "claim": true})
			item := one(t, source)
			if got, err := consume(t, open(t, source, item), nil); got != "order" || err != nil {
				t.Fatalf("received %q, %v; want order", got, err)
			}
			if err := source.Settle(t.Context(), item); err != nil {
				t.Fatal(err)
			}
			if got := names(t, filepath.Join(dir, "done")); !slices.Equal(got, []string{"a.txt"}) {
				t.Errorf("move_to has %q, want a.txt", got)
			}
		})
	}
}

func TestWindowsKeysIgnoreTheDirectorySpelling(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "a.txt", "order")
	a, b := one(t, newSource(t, dir, nil)), one(t, newSource(t, strings.ToUpper(filepath.ToSlash(dir)), nil))
	if got := a.Context["file.directory"]; got != dir {
		t.Errorf("file.directory is %s, want %s", got, dir)
	}
	if a.Key != b.Key {
		t.Errorf("one file has the keys %q and %q", a.Key, b.Key)
	}
}

func TestWindowsFileIsLeftToItsWriter(t *testing.T) {
	dir := t.TempDir()
	path := write(t, dir, "a.txt", "half")
	source := newSource(t, dir, nil)
	item := one(t, source)
	writer := hold(t, path, windows.GENERIC_WRITE, shareAll)
	if _, err := source.Open(t.Context(), item); !sdk.IsBusy(err) {
		t.Errorf("open: %v, want busy", err)
	}
	if err := source.Settle(t.Context(), item); !sdk.IsBusy(err) {
		t.Errorf("settle: %v, want busy", err)
	}
	writer.Close()
	hold(t, path, windows.GENERIC_READ, shareAll) // a reader does not matter
	if got, err := consume(t, open(t, source, item), nil); got != "half" || err != nil {
		t.Errorf("after the writer closed it: %q, %v", got, err)
	}
}

func TestWindowsTargetHeldByAReaderCostsNoAttempt(t *testing.T) {
	for ifExists, want := range map[string]string{"replace": "new", "append": "oldnew"} {
		dir := t.TempDir()
		path := write(t, dir, "a.txt", "old")
		sink := newSink(t, dir, map[string]any{"name": "a.txt", "if_exists": ifExists})
		reader, m := hold(t, path, windows.GENERIC_READ, windows.FILE_SHARE_READ), message(newID(t), "a.txt", "new")
		if err := sink.Send(t.Context(), m); !sdk.IsBusy(err) {
			t.Errorf("%s: %v, want busy", ifExists, err)
		}
		reader.Close()
		if err := sink.Send(t.Context(), m); err != nil || read(t, path) != want || len(names(t, dir)) != 1 {
			t.Errorf("%s: got %v, content %q and files %q; want only a.txt with %q", ifExists, err, read(t, path), names(t, dir), want)
		}
	}
}

func TestWindowsInvalidNameSuspendsItsMessage(t *testing.T) {
	dir := t.TempDir()
	for _, sink := range []sdk.Prober{
		newSink(t, dir, map[string]any{"name": "{{filename}}"}),
		newSink(t, dir+`\{{filename}}`, map[string]any{"create_directories": true}),
	} {
		for _, name := range []string{"order:7.edi", "nul", "CON.txt", "a.", "a?"} {
			if err := sink.Send(t.Context(), message(newID(t), name, "order")); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "Windows") {
				t.Errorf("%s: %v, want a permanent error about Windows", name, err)
			}
		}
	}
	if got := names(t, dir); len(got) > 0 {
		t.Errorf("the directory has %q, want nothing", got)
	}
}

func TestWindowsMissingShareIsNotAMissingFile(t *testing.T) {
	sink := newSink(t, `//localhost/no-such-share/out`, map[string]any{"create_directories": true})
	if err := sink.Send(t.Context(), message(newID(t), "a.txt", "order")); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), `share \\localhost\no-such-share`) {
		t.Errorf("send: %v, want the share reported as unavailable", err)
	}
	lost := &fs.PathError{Op: "stat", Path: "a.txt", Err: windows.ERROR_BAD_NETPATH}
	for _, err := range []error{refused(lost), new(folder).classify(lost)} {
		if errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%v counts as a missing file", err)
		}
	}
}

func TestWindowsKeepsTheFileTime(t *testing.T) {
	dir := t.TempDir()
	m := message(newID(t), "a.txt", "order")
	m.Context["file.modified"] = "2020-01-02T03:04:05Z"
	if err := newSink(t, dir, map[string]any{"name": "a.txt", "keep_time": true}).Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, "a.txt")); err != nil || info.ModTime().Year() != 2020 {
		t.Errorf("got %v, %v; want a file from 2020", info, err)
	}
}
