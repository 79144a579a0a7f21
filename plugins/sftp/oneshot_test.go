package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// In a one-time mailbox, a file disappears after it is read, and the data read is the only copy.
// A file that was renamed in the meantime is delivered under its new name, and a replacement is
// a new item.
func TestFileMissingAfterCompleteReadIsDelivered(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(dir string) error
		says      func(error) bool
	}{
		"taken away": {
			func(dir string) error { return os.Remove(filepath.Join(dir, "a.edi")) },
			func(err error) bool { return errors.Is(err, sdk.ErrGivenOnce) },
		},
		"renamed": {
			func(dir string) error {
				return os.Rename(filepath.Join(dir, "a.edi"), filepath.Join(dir, "renamed.edi"))
			},
			sdk.IsGone,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t)
			for _, name := range []string{"a.edi", "alike.edi"} {
				s.write(t, name, []byte("content"))
			}
			src := newSource(t, s.props)
			content, err := src.Open(testContext(t), list(t, src)["a.edi"])
			if err != nil {
				t.Fatal(err)
			}
			for part, err := range content.Parts {
				if err != nil {
					t.Fatal(err)
				}
				if got, err := io.ReadAll(part.Reader); err != nil || string(got) != "content" {
					t.Fatalf("read %q: %v", got, err)
				}
			}
			if err := test.meanwhile(s.Dir); err != nil {
				t.Fatal(err)
			}
			if err := content.Close(); !test.says(err) {
				t.Errorf("close: %v", err)
			}
		})
	}
}
