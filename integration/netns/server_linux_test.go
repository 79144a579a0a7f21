package netns

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
)

const ftpPort = 2121

// ftpServer is a real vsftpd in the test's own namespace. Its directory "out" is the
// source, "in" the destination.
type ftpServer struct{ dir string }

func (s *ftpServer) folder(name string) string { return filepath.Join(s.dir, "data", name) }
func (s *ftpServer) log() string               { return filepath.Join(s.dir, "ftp.log") }

func startFTP(t *testing.T) *ftpServer {
	t.Helper()
	s := &ftpServer{servers.StartAt(t, "vsftpd", ftpPort, "EXTRA=listen_address=0.0.0.0").Dir}
	for _, name := range []string{"out", "in"} {
		if err := os.MkdirAll(s.folder(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(s.folder(name), servers.SessionUID, servers.SessionUID); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// put atomically creates a file at the source.
func (s *ftpServer) put(item cluster.Item) error {
	staged := filepath.Join(s.dir, "staged")
	if err := os.WriteFile(staged, item.Content, 0o644); err != nil {
		return err
	}
	if err := os.Chown(staged, servers.SessionUID, servers.SessionUID); err != nil {
		return err
	}
	return os.Rename(staged, filepath.Join(s.folder("out"), item.Name))
}

// commands reads the whole log.
func (s *ftpServer) commands(t *testing.T) []command {
	t.Helper()
	f, err := os.Open(s.log())
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	commands, err := readLog(f)
	if err != nil {
		t.Fatal(err)
	}
	return commands
}

// arrivals returns the delivered files, keyed by source file name.
func (s *ftpServer) arrivals() (map[string][]string, error) {
	entries, err := os.ReadDir(s.folder("in"))
	if err != nil {
		return nil, err
	}
	all := map[string][]string{}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".fairlead-") {
			source, _, _ := strings.Cut(e.Name(), "~")
			all[source] = append(all[source], e.Name())
		}
	}
	return all, nil
}
