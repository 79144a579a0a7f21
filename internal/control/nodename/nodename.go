// Package nodename stores a node's name in its data directory, so that a new host name changes nothing.
//
// The name is kept inside the ledger's directory and in the node's certificate. It therefore leaves
// with them, and a directory that has neither belongs to no node.
package nodename

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/authority"
)

func file(dataDir string) string { return filepath.Join(dataDir, "raft", "name") }

// Stored returns the name of the node that a data directory belongs to, or "" if it is unknown or
// cannot be read. The certificate counts only while there is no ledger.
func Stored(dataDir string) string {
	if _, err := os.Stat(filepath.Dir(file(dataDir))); err == nil {
		name, _ := os.ReadFile(file(dataDir))
		return strings.TrimSpace(string(name))
	}
	data, _ := os.ReadFile(authority.FilesIn(dataDir).Node())
	if certs := authority.Certificates(data); len(certs) > 0 {
		return certs[0].Subject.CommonName
	}
	return ""
}

// Store records the name under which the directory's ledger knows its node.
func Store(dataDir, name string) error {
	if Stored(dataDir) == name {
		return nil
	}
	return durable.Replace(file(dataDir), []byte(name+"\n"))
}
