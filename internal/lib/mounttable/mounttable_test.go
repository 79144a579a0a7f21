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
	mounts, err := Read(file)
	var got []Mount
	for _, e := range mounts {
		got = append(got, e.Mount)
	}
	if want := []Mount{{"1", "/", "ext4"}, {"3", "/mnt/bound", "ext4"}, {"4", "/mnt/a b", "cifs"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestConfiguredOmitsOptionalMounts(t *testing.T) {
	file := filepath.Join(t.TempDir(), "fstab")
	fstab := `# nas:/old /mnt/old nfs defaults 0 0
nas:/orders /mnt/new\040orders/ nfs defaults,_netdev 0 0
//nas/pay /mnt/pay cifs noauto,user 0 0
/swapfile none swap sw 0 0
truncated`
	if err := os.WriteFile(file, []byte(fstab), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, want := Configured(file), []string{"/mnt/new orders"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
