package main

import (
	"path/filepath"
	"slices"
	"testing"
)

// Both files are sent under their original names, and must not overwrite each other.
func TestNamesInLatin1AndTheirEscapesAreSentAsTwoFiles(t *testing.T) {
	in, out := t.TempDir(), t.TempDir()
	for _, name := range []string{"M\xfcller.pdf", "M%FCller.pdf", "M%C3%BCller.pdf"} {
		write(t, in, name, name)
	}
	sink := newSink(t, out, map[string]any{"name": "{{file.name}}"})
	for _, item := range list(t, newSource(t, in, nil)) {
		m := message(newID(t), "", item.Key)
		m.Context = item.Context
		send(t, sink, m)
	}
	if got, want := names(t, out), []string{"M%25FCller.pdf", "M%C3%BCller.pdf", "M%FCller.pdf"}; !slices.Equal(got, want) {
		t.Errorf("there are %q, want %q", got, want)
	}
}

// After an upgrade, the ledger still identifies kept files by these keys.
func TestKeyFormatIsStable(t *testing.T) {
	for name, want := range map[string]string{
		"a b.txt": "a b.txt", "Müller": "Müller", "100%": "100%25", "M\xfcller": "M%FCller", "M%FCller": "M%25FCller", "a\nb": "a%0Ab",
	} {
		if got := escapePath(filepath.Join("/in", name)); got != "/in/"+want {
			t.Errorf("the key of %q begins with %q, want %q", name, got, "/in/"+want)
		}
	}
}
