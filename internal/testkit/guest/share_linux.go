package guest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// Protocol is the protocol of a share.
type Protocol string

// The protocols: NFS 4.2, NFS 3 and SMB 3.1.1.
const (
	NFS4 Protocol = "nfs4"
	NFS3 Protocol = "nfs3"
	SMB  Protocol = "smb"
)

// MountPoint is where a command that runs on a client finds the share. See [Client.Wrap].
const MountPoint = "/mnt/share"

// SMBLogin has the properties with which the smb adapter reaches an SMB share, without braces.
const SMBLogin = `address: "127.0.0.1:445", share: share, user: nobody, password: secret`

const (
	shareScript    = "/results/share.sh"
	commandTimeout = 3 * time.Minute
)

// Share is the guest's file server.
type Share struct{ Protocol Protocol }

// Path returns a path on the server's own disk, where no client's cache hides a change. Read there, but
// write through a client: the server's root user would own the files, and Samba would not notice them.
func (s *Share) Path(elem ...string) string {
	return filepath.Join("/disk/share", filepath.Join(elem...))
}

// Mkdir creates folders that every client can write to.
func (s *Share) Mkdir(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		must(t, os.Mkdir(s.Path(name), 0o777))
		must(t, os.Chmod(s.Path(name), 0o777))
	}
}

// Stop stops the server without notice to its clients, and loses their sessions. The disk keeps every write.
//
// If the test has a file open for writing, use [Share.Restart] instead. Starting any process, as
// [Share.Start] does, flushes that file, and NFS then waits for the server forever.
func (s *Share) Stop(t testing.TB) {
	t.Helper()
	s.control(t, "stop_server")
}

// Start starts the server after [Share.Stop].
func (s *Share) Start(t testing.TB) {
	t.Helper()
	s.control(t, "start_server")
}

// Restart stops the server, and starts it again after a pause.
func (s *Share) Restart(t testing.TB, pause time.Duration) {
	t.Helper()
	s.control(t, "restart_server", fmt.Sprint(pause.Seconds()))
}

// Client returns the client with this host name. The first call creates it and mounts the share.
func (s *Share) Client(t testing.TB, name string) *Client {
	t.Helper()
	s.control(t, "add_client", name)
	return &Client{share: s, name: name}
}

// control runs a command of share.sh. It ignores the test's context, which has ended during cleanup.
func (s *Share) control(t testing.TB, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", append([]string{shareScript, string(s.Protocol)}, args...)...)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr // daemons would keep a pipe open
	if err := cmd.Run(); err != nil {
		t.Fatalf("share.sh %v: %v", args, err)
	}
}

// Client is a machine that has mounted the share.
type Client struct {
	share *Share
	name  string
}

// Path returns the path with which the test itself reaches a file through this client.
func (c *Client) Path(elem ...string) string {
	return filepath.Join("/clients", c.name, "share", filepath.Join(elem...))
}

// Wrap returns a command line that runs a command with this client's mount at [MountPoint]. The command
// keeps its PID and the test's loopback network, so a lost route affects only the mount.
func (c *Client) Wrap(command []string) []string {
	return append([]string{"nsenter", "--mount=/run/clients/" + c.name + "/mnt"}, command...)
}

// CutRoute drops all packets between the client and the server, until [Client.RestoreRoute] or the end of the test.
func (c *Client) CutRoute(t testing.TB) {
	t.Helper()
	c.share.control(t, "cut_route", c.name)
	t.Cleanup(func() { c.RestoreRoute(t) }) // a hung mount would block the other cleanups
}

// RestoreRoute reverses [Client.CutRoute].
func (c *Client) RestoreRoute(t testing.TB) {
	t.Helper()
	c.share.control(t, "restore_route", c.name)
}

// DelayReplies delays the server's packets to the client, so that a test can act between a call and its reply.
func (c *Client) DelayReplies(t testing.TB, d time.Duration) {
	t.Helper()
	c.share.control(t, "delay_replies", c.name, fmt.Sprint(d.Milliseconds(), "ms"))
}

// Unmount leaves the client with an empty mount point.
func (c *Client) Unmount(t testing.TB) {
	t.Helper()
	c.share.control(t, "unmount_share", c.name)
}

// Mount reverses [Client.Unmount].
func (c *Client) Mount(t testing.TB) {
	t.Helper()
	c.share.control(t, "mount_share", c.name)
}
