// Package testserver makes the real servers of integration/servers the sources and destinations of
// a test cluster. It builds their endpoint properties, adds input and reads what has arrived.
package testserver

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// TransferLogOnly is a setting that makes vsftpd log only transfers, as distributions configure it.
// Otherwise it logs every command and reply, which costs three system calls each.
const TransferLogOnly = "EXTRA=log_ftp_protocol=NO"

// Server is a running server.
type Server struct{ *servers.Server }

// Start starts a server, as [servers.Start] does.
func Start(t testing.TB, name string, settings ...string) *Server {
	t.Helper()
	return &Server{servers.Start(t, name, settings...)}
}

// Put atomically creates a file in a server's directory, owned by the session user.
func (s *Server) Put(t testing.TB, folder, name string, content []byte) {
	t.Helper()
	staged := filepath.Join(s.Dir, "staged")
	if err := os.WriteFile(staged, content, 0o644); err != nil {
		t.Error(err)
		return
	}
	if err := Chown(staged); err != nil {
		t.Error(err)
		return
	}
	if err := os.Rename(staged, filepath.Join(s.Data, folder, name)); err != nil {
		t.Error(err)
	}
}

// Folder creates a directory in the server's data that sessions can write to.
func (s *Server) Folder(t testing.TB, name string) string {
	t.Helper()
	dir := filepath.Join(s.Data, name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Chown(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// AwaitDrained waits until nothing is left in a folder of the server.
func (s *Server) AwaitDrained(t testing.TB, folder string, within time.Duration) {
	t.Helper()
	testcluster.AwaitEmpty(t, filepath.Join(s.Data, folder), within)
}

// Chown changes a file's owner to the user of the servers' sessions.
func Chown(path string) error {
	if os.Getuid() != 0 {
		return nil
	}
	return os.Chown(path, servers.SessionUID, servers.SessionUID)
}

// CountMails returns the number of emails in a maildir.
func CountMails(dir string) int {
	n := 0
	for _, folder := range []string{"new", "cur"} {
		entries, _ := os.ReadDir(filepath.Join(dir, folder))
		n += len(entries)
	}
	return n
}
