//go:build unix

package dependencies

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
)

const (
	mountinfo = `1 1 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /disk rw - xfs /dev/sdb1 rw
3 1 0:40 / /share rw - nfs4 nas:/edi rw
4 1 0:41 / /auto rw - autofs auto.edi rw,indirect
`
	fstab = `/dev/sda1 / ext4 defaults
/dev/sdb1 /disk xfs defaults
nas:/pay /missing nfs defaults
nas:/old /optional nfs noauto
`
)

// newMounts returns a Mounts with the tables above, whose file systems respond as statfs says.
func newMounts(t *testing.T, statfs func(path string) error) *Mounts {
	t.Helper()
	m := NewMounts()
	m.mountinfo, m.fstab = filepath.Join(t.TempDir(), "mountinfo"), filepath.Join(t.TempDir(), "fstab")
	for file, text := range map[string]string{m.mountinfo: mountinfo, m.fstab: fstab} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m.checker.run = func(_ context.Context, d config.Dependency) error { return statfs(d.Mount) }
	t.Cleanup(m.Close)
	return m
}

// checkFor checks as a node does, and returns the last problem of each directory that has had one.
func checkFor(t *testing.T, m *Mounts, d time.Duration, dirs ...string) map[string]string {
	t.Helper()
	directories := map[reach.Endpoint]string{}
	for _, dir := range dirs {
		directories[reach.Endpoint{Name: dir}] = dir
	}
	tick := time.NewTicker(MountsEvery)
	defer tick.Stop()
	problems := map[string]string{}
	for range d / MountsEvery {
		for e, problem := range m.Check(t.Context(), directories) {
			problems[e.Name] = problem
		}
		<-tick.C
	}
	return problems
}

func TestOnlySharesAndMissingMountsFail(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMounts(t, func(string) error { return syscall.ESTALE })
		dirs := []string{"/in", "/disk/in", "/optional/in", "/share/in", "/missing/in", "/auto/edi/in"}
		if got := checkFor(t, m, 20*time.Second, dirs...); len(got) > 0 {
			t.Errorf("a short outage is reported: %v", got)
		}
		want := map[string]string{
			"/share/in":    "cannot use /share: " + syscall.ESTALE.Error(),
			"/auto/edi/in": "cannot use /auto: " + syscall.ESTALE.Error(),
			"/missing/in":  "cannot use /missing: nothing is mounted there",
		}
		if got := checkFor(t, m, 20*time.Second, dirs...); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestRespondingShareDoesNotFail(t *testing.T) {
	for name, statfs := range map[string]func(string) error{
		"slow":              func(string) error { time.Sleep(27 * time.Second); return nil },
		"root is forbidden": func(string) error { return syscall.EACCES },
		"no statfs":         func(string) error { return syscall.ENOSYS },
		"no directory yet":  func(string) error { return syscall.ENOENT },
	} {
		race.Synctest(t, func(t *testing.T) {
			if got := checkFor(t, newMounts(t, statfs), 10*time.Minute, "/share/in", "/auto/edi/in"); len(got) > 0 {
				t.Errorf("%s: got %v", name, got)
			}
			time.Sleep(time.Minute) // the last call returns
		})
	}
}

func TestHungShareBlocksOneCallAndRecovers(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var calls atomic.Int32
		responds := make(chan struct{})
		m := newMounts(t, func(string) error { calls.Add(1); <-responds; return nil })
		got := checkFor(t, m, 40*time.Second, "/share/in", "/share/out")
		if want := "cannot use /share: no response within 30s"; got["/share/in"] != want || got["/share/out"] != want {
			t.Errorf("got %v, want %q twice", got, want)
		}
		if calls.Load() != 1 {
			t.Errorf("%d blocked calls, want 1", calls.Load())
		}
		close(responds)
		time.Sleep(time.Second)
		if got := checkFor(t, m, MountsEvery, "/share/in"); len(got) > 0 {
			t.Errorf("after the recovery: %v", got)
		}
	})
}

// A node with a local directory of the same name must not attract the host.
func TestProbePassesOnlyOnAShare(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMounts(t, func(string) error { return nil })
		checkFor(t, m, MountsEvery, "/share/in", "/disk/in", "/missing/in", "/auto/edi/in")
		for dir, want := range map[string]bool{"/share/in": true, "/disk/in": false, "/missing/in": false, "/auto/edi/in": false} {
			if applies, err := m.Probe(t.Context(), reach.Endpoint{Name: dir}); (applies && err == nil) != want {
				t.Errorf("%s: got %t, %v; want a pass: %t", dir, applies, err, want)
			}
		}
	})
}
