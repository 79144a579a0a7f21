package natsstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Dir is a server's StoreDir option.
type Dir string

// Root returns the subdirectory that has all of the server's files.
func (d Dir) Root() string { return filepath.Join(string(d), "jetstream") }

// ClusterDir returns the directory of the cluster's Raft log, which a standalone server lacks.
func (d Dir) ClusterDir() string { return filepath.Join(d.Root(), "$SYS", "_js_", "_meta_") }

func (d Dir) streamsDir() string { return filepath.Join(d.Root(), "$G", "streams") }

// StreamDir returns the directory of a stream in the global account.
func (d Dir) StreamDir(name string) string { return filepath.Join(d.streamsDir(), name) }

func (d Dir) isStream(dir string) bool { return filepath.Dir(dir) == d.streamsDir() }

// WasClustered reports whether a clustered server has used the directory.
func (d Dir) WasClustered() bool { return exists(d.ClusterDir()) }

// WasUsed reports whether a server has stored streams here, or has been part of a cluster.
func (d Dir) WasUsed() bool { return exists(d.streamsDir()) || d.WasClustered() }

// Streams returns the sorted names of the stored streams.
func (d Dir) Streams() (names []string, err error) {
	entries, err := os.ReadDir(d.streamsDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.IsDir() && e.Name()[0] != '.' { // NATS hides a stream while it deletes it
			names = append(names, e.Name())
		}
	}
	return names, err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
