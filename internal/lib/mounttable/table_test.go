package mounttable

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

const mountinfo = `22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
39 22 0:44 / /mnt/new\040orders rw - autofs systemd-1 rw,direct
40 39 0:45 / /mnt/new\040orders rw,relatime shared:20 - nfs4 nas:/orders rw,vers=4.2
41 22 0:46 / /mnt/pay rw - cifs //nas/pay rw
42 41 8:2 / /mnt/pay/local rw - xfs /dev/sdb1 rw
43 22 0:47 / /mnt/ssh rw master:3 - fuse.sshfs partner:/out rw
`

func TestPathBelongsToNearestMount(t *testing.T) {
	table := Parse(strings.NewReader(mountinfo))
	for path, source := range map[string]string{
		"/mnt/new orders/in":  "nas:/orders",
		"/mnt/new orders":     "nas:/orders",
		"/mnt/pay/in/a":       "//nas/pay",
		"/mnt/pay/local/in":   "/dev/sdb1",
		"/mnt/payments":       "/dev/sda1",
		"/mnt/ssh/deep/er/in": "partner:/out",
	} {
		m := table.At(path)
		if m.Source != source || m.Point != Innermost(path, table.Points()) {
			t.Errorf("%s is on %+v, want %s", path, m, source)
		}
		if local := strings.HasPrefix(source, "/dev/"); m.IsShare() == local {
			t.Errorf("%s: a share: %v", source, m.IsShare())
		}
	}
}

func TestResolveFollowsOnlyLocalLinks(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs Unix paths")
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(dir+"/share", 0o700); err != nil {
		t.Fatal(err)
	}
	for link, target := range map[string]string{"dangling": "/mnt/pay/in", "relative": "share", "share/link": "/mnt/ssh", "loop": "loop"} {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	table := append(Parse(strings.NewReader(mountinfo)), Entry{Mount: Mount{Point: dir + "/share", Type: "nfs"}})
	for path, want := range map[string]string{
		"/dangling/a":    "/mnt/pay/in/a",
		"/relative/link": dir + "/share/link",
		"/loop/a":        dir + "/loop/a",
	} {
		if got := table.Resolve(dir + path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(mountinfo)
	f.Add("1 2 3 4 - -\n - \n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range Parse(strings.NewReader(text)) {
			if m.Point == "" {
				t.Errorf("a mount without a mount point: %+v", m)
			}
		}
	})
}
