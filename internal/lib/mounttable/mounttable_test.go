package mounttable

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestReadOmitsSelfBinds(t *testing.T) {
	file := filepath.Join(t.TempDir(), "mountinfo")
	table := `1 1 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:1 /mnt/empty /mnt/empty rw - ext4 /dev/sda1 rw
3 1 8:1 /srv /mnt/bound rw shared:1 - ext4 /dev/sda1 rw
4 1 0:44 / /mnt/a\040b rw - cifs //server/share rw
5 4 0:44 / /mnt/a\040b rw - cifs //server/share rw
6 5 0:44 /in /mnt/a\040b/in rw - cifs //server/share rw
7 truncated`
	if err := os.WriteFile(file, []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := Read(file)
	if want := []Mount{{"1", "/", "ext4"}, {"3", "/mnt/bound", "ext4"}, {"4", "/mnt/a b", "cifs"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
