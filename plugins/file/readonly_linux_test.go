package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestReadOnlyErrorMentionsSystemdSetting(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
		t.Skip("needs the right to mount a file system")
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	write(t, dir, "a.csv", "1")
	source := newSource(t, dir, nil)
	item := one(t, source)
	if err := syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
	m := message(newID(t), "b.csv", "2")
	for what, err := range map[string]error{
		"settle":                   source.Settle(t.Context(), item),
		"send":                     newSink(t, dir, nil).Send(t.Context(), m),
		"send into a subdirectory": newSink(t, dir+"/{{fairlead.id}}", map[string]any{"create_directories": true}).Send(t.Context(), m),
	} {
		if err == nil || sdk.IsPermanent(err) || strings.Count(err.Error(), "`ReadWritePaths="+dir+"`") != 1 {
			t.Errorf("%s: got %v, want a temporary error with the remedy", what, err)
		}
	}
}
