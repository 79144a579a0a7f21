package guest

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestClientsAreSeparateAndSurviveFaults(t *testing.T) {
	RunEach(t, func(t *testing.T, s *Share) {
		a, b := s.Client(t, "a"), s.Client(t, "b")
		command := a.Wrap([]string{"grep", MountPoint, "/proc/mounts"})
		mount, err := exec.Command(command[0], command[1:]...).Output()
		must(t, err)
		t.Logf("%s", mount)
		if want := map[Protocol]string{NFS4: "vers=4.2,", NFS3: "vers=3,", SMB: "vers=3.1.1,"}[s.Protocol]; !strings.Contains(string(mount), want) {
			t.Errorf("the mount lacks the option %s", want)
		}
		write := func(c *Client, name string) {
			await.Success(t, 2*time.Minute, func() error { return os.WriteFile(c.Path(name), nil, 0o644) })
			_, err := os.Stat(s.Path(name))
			must(t, err)
		}

		a.CutRoute(t)
		doneCh := make(chan error, 1)
		go func() { doneCh <- os.WriteFile(a.Path("cut"), nil, 0o644) }()
		write(b, "reachable")
		if await.Every(t.Context(), 100*time.Millisecond, time.Second, func() bool { return exists(s.Path("cut")) }) {
			t.Error("a client without a route has created a file")
		}
		a.RestoreRoute(t)
		await.Receive(t, "the write returns", doneCh)
		write(a, "restored")

		b.Unmount(t)
		if exists(b.Path("reachable")) {
			t.Error("the share is still mounted")
		}
		s.Stop(t)
		s.Start(t)
		write(a, "restarted")
		b.Mount(t)
		write(b, "mounted")
	})
}

func TestGuestCannotChangeTheMachine(t *testing.T) {
	probe, err := filepath.Abs("written-by-a-guest")
	must(t, err)
	t.Cleanup(func() { os.Remove(probe) })
	Run(t, NFS4, func(t *testing.T, _ *Share) {
		must(t, os.WriteFile(probe, nil, 0o644))
		must(t, syscall.Mount("", "/machine", "", syscall.MS_REMOUNT, ""))
		if err := os.WriteFile(filepath.Join("/machine", probe), nil, 0o644); !errors.Is(err, syscall.EROFS) {
			t.Errorf("write below the layer in memory: %v, want EROFS", err)
		}
		if devices, err := net.Interfaces(); err != nil || len(devices) != 1 {
			t.Errorf("the network devices are %v, %v, want only loopback", devices, err)
		}
	})
	if os.Getenv(insideEnv) == "" && exists(probe) {
		t.Errorf("the guest has created %s on the machine", probe)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
