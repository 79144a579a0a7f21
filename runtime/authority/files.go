package authority

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// Files locates a node's credentials in a cluster with a built-in CA. They are stored in the
// data directory, because the node renews them automatically.
type Files struct{ dir string }

// FilesIn returns the files in a data directory.
func FilesIn(dataDir string) Files { return Files{filepath.Join(dataDir, "tls")} }

// CA returns the path of the CA certificates that are trusted for peers.
func (f Files) CA() string { return filepath.Join(f.dir, "ca.pem") }

// Node returns the path of the node's certificate and key.
func (f Files) Node() string { return filepath.Join(f.dir, "node.pem") }

// GossipKey returns the path of the gossip encryption key.
func (f Files) GossipKey() string { return filepath.Join(f.dir, "gossip.key") }

// founding returns the path of the file that holds the CA and its key until the new cluster has
// stored them.
func (f Files) founding() string { return filepath.Join(f.dir, "founding.pem") }

// Exist reports whether the credentials directory exists.
func (f Files) Exist() bool {
	_, err := os.Stat(f.dir)
	return err == nil
}

// Founding returns the CA of the cluster that this node is about to create, or nil if it is not
// creating one.
func (f Files) Founding() ([]byte, error) {
	data, err := os.ReadFile(f.founding())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// Founded removes the CA's key from the disk. Call it once the cluster has stored the key.
func (f Files) Founded() error { return os.Remove(f.founding()) }

// Credentials are the contents of Files.
type Credentials struct {
	CA, Node, GossipKey []byte
	// Founding is the CA and its key. Only the first node has it.
	Founding []byte
}

// Write stores the credentials so that only their owner can read them.
func (f Files) Write(c Credentials) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	for path, data := range map[string][]byte{f.CA(): c.CA, f.Node(): c.Node, f.GossipKey(): c.GossipKey, f.founding(): c.Founding} {
		if len(data) == 0 {
			continue
		}
		if err := durable.Replace(path, data); err != nil {
			return err
		}
	}
	return nil
}
