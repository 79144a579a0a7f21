package authority

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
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

// NewCluster creates the credentials of a new cluster and its first node.
func NewCluster(cluster, node string, hosts []string) (Credentials, error) {
	now := time.Now()
	a, err := New(cluster, now)
	if err != nil {
		return Credentials{}, err
	}
	cert, err := a.Issue(node, hosts, now)
	if err != nil {
		return Credentials{}, err
	}
	founding, err := a.Encode()
	if err != nil {
		return Credentials{}, err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	gossip := base64.StdEncoding.EncodeToString(key) + "\n"
	return Credentials{CA: a.PEM(), Node: cert, GossipKey: []byte(gossip), Founding: founding}, nil
}

// ReadGossipKey returns the raw gossip key.
func (f Files) ReadGossipKey() ([]byte, error) {
	text, err := os.ReadFile(f.GossipKey())
	if err != nil {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(string(text))
	if err != nil || len(key) == 0 {
		return nil, fmt.Errorf("%s contains no valid key; copy the file from another node", f.GossipKey())
	}
	return key, nil
}

// Write stores the credentials so that only their owner can read them. The first write is atomic:
// after a crash, the node has either all of its credentials or none. Later writes keep each file's
// owner, and skip the parts that are empty.
func (f Files) Write(c Credentials) error {
	if f.Exist() {
		return f.writeEach(c)
	}
	staged := Files{f.dir + ".new"}
	if err := os.RemoveAll(staged.dir); err != nil {
		return err
	}
	if err := staged.writeEach(c); err != nil {
		return err
	}
	if err := os.Rename(staged.dir, f.dir); err != nil {
		return err
	}
	return durable.Directory(filepath.Dir(f.dir))
}

func (f Files) writeEach(c Credentials) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	if err := acl.Restrict(f.dir); err != nil {
		return err
	}
	// The node's certificate comes last, so that an interrupted renewal is repeated.
	for _, file := range []struct {
		path string
		data []byte
	}{{f.CA(), c.CA}, {f.GossipKey(), c.GossipKey}, {f.founding(), c.Founding}, {f.Node(), c.Node}} {
		if len(file.data) == 0 {
			continue
		}
		if err := durable.WriteFile(file.path, file.data, 0o600); err != nil {
			return err
		}
	}
	return nil
}
