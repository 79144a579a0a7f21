package queueserver

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// diskFile holds the disk ID. It is stored with the queues, so that both are lost together.
const diskFile = "disk"

var diskName = regexp.MustCompile(`^[0-9a-f]{12}\n?$`)

// ServerName returns the name of a node's queue server. A new disk gives the server a new name,
// because it lacks the old disk's messages.
func ServerName(node, disk string) string {
	if disk == "" {
		return node
	}
	return node + "_" + disk
}

// DiskID returns the ID of the disk that holds the queues in dir, generating one for a new disk.
// Earlier versions used the ledger's disk ID. Their queues keep that ID even if the ledger later
// moves to another disk.
func DiskID(dir, ledgerDisk string) (string, error) {
	path := filepath.Join(dir, diskFile)
	stored, err := os.ReadFile(path)
	switch {
	case err == nil && diskName.Match(stored):
		return strings.TrimSpace(string(stored)), nil
	case err == nil:
		return "", fmt.Errorf("%s is corrupt; restore it from a backup, or move %s aside so that the queues are copied from other nodes", path, dir)
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("read queue disk ID: %w", err)
	}
	id := ledgerDisk
	switch {
	case !Storage(dir).WasUsed():
		id = newDiskID()
	case id == "": // the ledger predates disk IDs
		return "", nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	if err := writeDiskID(dir, id); err != nil {
		return "", err
	}
	return id, nil
}

func newDiskID() string {
	id := make([]byte, 6)
	_, _ = rand.Read(id) // never fails
	return hex.EncodeToString(id)
}

func writeDiskID(dir, id string) error {
	if err := durable.Replace(filepath.Join(dir, diskFile), []byte(id+"\n")); err != nil {
		return fmt.Errorf("write queue disk ID: %w", err)
	}
	return durable.Directory(filepath.Dir(dir)) // dir may be new
}
