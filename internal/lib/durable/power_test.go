package durable

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

func TestWritesSurviveAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		for name, write := range map[string]func(path string, data []byte) error{
			"Replace":   Replace,
			"WriteFile": func(path string, data []byte) error { return WriteFile(path, data, 0o644) },
		} {
			path := filepath.Join(d.Dir, name)
			for _, text := range []string{"a new file", "its replacement"} {
				if err := write(path, []byte(text)); err != nil {
					t.Fatal(err)
				}
				d.Cut(t)
				if got, err := os.ReadFile(path); string(got) != text {
					t.Errorf("%s: got %q (%v), want %q", name, got, err, text)
				}
			}
		}
		dir := filepath.Join(d.Dir, "a", "b")
		if err := MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		d.Cut(t)
		if _, err := os.Stat(dir); err != nil {
			t.Error(err)
		}
	})
}
