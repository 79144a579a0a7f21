package groups

import (
	"strings"
	"testing"
)

const mountinfo = `22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
40 22 0:45 / /mnt/new\040orders rw,relatime shared:20 - nfs4 nas:/orders rw,vers=4.2
41 22 0:46 / /mnt/pay rw - cifs //nas/pay rw
42 41 8:2 / /mnt/pay/local rw - xfs /dev/sdb1 rw
43 22 0:47 / /mnt/ssh rw master:3 - fuse.sshfs partner:/out rw
`

func TestPathBelongsToNearestMount(t *testing.T) {
	mounts := readMounts(strings.NewReader(mountinfo))
	for path, want := range map[string]string{
		"/mnt/new orders/in":  "/mnt/new orders (nfs4, nas:/orders)",
		"/mnt/new orders":     "/mnt/new orders (nfs4, nas:/orders)",
		"/mnt/pay/in/a":       "/mnt/pay (cifs, //nas/pay)",
		"/mnt/pay/local/in":   "/mnt/pay/local (xfs, /dev/sdb1)",
		"/mnt/payments":       "/ (ext4, /dev/sda1)",
		"/mnt/ssh/deep/er/in": "/mnt/ssh (fuse.sshfs, partner:/out)",
	} {
		m := mountAt(mounts, path)
		if m.String() != want {
			t.Errorf("%s is on %s, want %s", path, m, want)
		}
		if local := strings.Contains(want, "/dev/"); m.isShare() == local {
			t.Errorf("%s: a share: %v", m, m.isShare())
		}
	}
}

func FuzzReadMounts(f *testing.F) {
	f.Add(mountinfo)
	f.Add("1 2 3 4 - -\n - \n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range readMounts(strings.NewReader(text)) {
			if m.kind == "" || m.source == "" {
				t.Errorf("a mount without kind or source: %+v", m)
			}
		}
	})
}
