package queueserver

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
)

// Storage is the directory of a node's queues. To restore or rebuild the queues, the servers start a
// new generation with empty stores, and one of them imports the streams:
//
//	jetstream/         the server's store
//	generation         the generation of that store
//	import/jetstream/  this node's store from before a recovery
//	import/dump/       the streams to import, from that store or from a backup
//	replaced-TIME/     the store of an earlier generation, which only an operator deletes
//	damaged/           the last damaged store that was replaced
//	damaged-files/     the originals of damaged files that had no other copy
//
// The import directory exists until the import is complete, and every step can be repeated.
type Storage string

const generationFile = "generation"

// StorageIn returns the storage in a node's data directory.
func StorageIn(dataDir string) Storage { return Storage(filepath.Join(dataDir, "queue")) }

func (s Storage) path(name string) string { return filepath.Join(string(s), name) }

func (s Storage) store() natsstore.Dir { return natsstore.Dir(s) }

func (s Storage) positionsFile() string { return filepath.Clean(string(s)) + "-positions.json" }

// Source returns the import directory.
func (s Storage) Source() Storage { return Storage(s.path("import")) }

// Dump returns the directory of the streams to import.
func (s Storage) Dump() queuedump.Dir { return queuedump.Dir(s.Source().path("dump")) }

// StreamDir returns the directory of a stream in the store.
func (s Storage) StreamDir(name string) string { return s.store().StreamDir(name) }

// Streams returns the names of the streams in the store.
func (s Storage) Streams() (names []string, err error) { return s.store().Streams() }

// WasUsed reports whether a server has stored queues here, or has been part of a cluster.
func (s Storage) WasUsed() bool { return s.store().WasUsed() }

// Survivors describes the streams on a stopped node.
type Survivors struct {
	// Streams are on this disk. Missing were only on other nodes.
	Streams, Missing []string
	// Standalone means that the streams work without an import.
	Standalone bool
	// FromBackup means that the streams are those of an unfinished restore.
	FromBackup bool
	// Importing means that the store is incomplete, because an import has not finished.
	Importing bool
	// Generation is that of the store. Servers has the peer IDs of its cluster, if they are known.
	Generation string
	Servers    []string
}

// Survivors returns the streams that this disk can provide for a new generation.
func (s Storage) Survivors() (found Survivors, err error) {
	if found.Generation, err = s.generation(); err != nil {
		return found, err
	}
	manifest, err := s.Dump().Manifest()
	switch { // during an import, the store is incomplete
	case s.Source().WasUsed():
		found.Importing = true
		found.Streams, err = s.Source().Streams()
	case errors.Is(err, fs.ErrNotExist):
		found.Standalone = !s.store().WasClustered()
		found.Servers = s.store().Peers()
		found.Streams, err = s.Streams()
	default:
		found.Importing = true
		found.FromBackup = true
		found.Streams = manifest.Names()
	}
	for _, name := range slices.Sorted(maps.Keys(s.positions())) {
		if !slices.Contains(found.Streams, name) {
			found.Missing = append(found.Missing, name)
		}
	}
	return found, err
}

// Predates reports whether a backup has a queue with newer messages than this node has seen in it.
// It is false if the node has no record of its queues.
func (s Storage) Predates(backup *queuedump.Manifest) bool {
	known := s.positions()
	if backup == nil || len(known) == 0 {
		return false
	}
	var newest time.Time
	for _, p := range known {
		if p.LastTime.After(newest) {
			newest = p.LastTime
		}
	}
	return slices.ContainsFunc(backup.Streams, func(stream queuedump.Stream) bool {
		seen, ok := known[stream.Config.Name]
		if !ok { // it may have been deleted since
			seen.LastTime = newest
		}
		// A recreated queue has lower numbers, and an empty one has no time.
		return stream.State.LastSeq > seen.Last && stream.State.LastTime.After(seen.LastTime)
	})
}

func (s Storage) positions() map[string]Position {
	return openResetDetector(s.positionsFile(), slog.New(slog.DiscardHandler)).Positions
}

func (s Storage) generation() (string, error) {
	data, err := os.ReadFile(s.path(generationFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(data), err
}

// Stage unpacks a backup's dump for the next import.
func (s Storage) Stage(dump io.Reader) error {
	// If this fails halfway, the store of an unfinished import must not pass for a survivor.
	if err := s.setAside(s.store().Root()); err != nil {
		return err
	}
	if err := s.Dump().Unpack(dump); err != nil {
		return err
	}
	return errors.Join(durable.Directory(string(s)), durable.Directory(filepath.Dir(string(s))))
}

// enter prepares the directory for the server's start.
func (s Storage) enter(i Import) error {
	if !i.Local {
		// Nothing is pending here, so a later recovery must not find the source of an abandoned import.
		if err := s.setAside(string(s.Source())); err != nil {
			return err
		}
	}
	current, err := s.generation()
	if err != nil {
		return err
	}
	if i.Generation == "" || i.Generation == current {
		return nil
	}
	_, err = s.Dump().Manifest()
	lacksSource := errors.Is(err, fs.ErrNotExist) && !s.Source().WasUsed()
	if i.Local && lacksSource {
		err = moveInto(string(s.Source()), s.store().Root())
	} else {
		err = s.setAside(s.store().Root())
	}
	if err != nil {
		return fmt.Errorf("set aside the queues from before the restore or recovery: %w", err)
	}
	return durable.Replace(s.path(generationFile), []byte(i.Generation))
}

// FinishImport removes the import directory in one step, so that the import never runs again.
func (s Storage) FinishImport() error {
	aside := s.asidePath()
	if err := os.Rename(string(s.Source()), aside); err != nil {
		return err
	}
	if err := durable.Directory(string(s)); err != nil {
		return err
	}
	if Storage(aside).WasUsed() {
		aside = filepath.Join(aside, "dump")
	}
	return os.RemoveAll(aside)
}

func (s Storage) asidePath() string {
	return s.path("replaced-" + time.Now().UTC().Format("20060102T150405.000000"))
}

func (s Storage) setAside(path string) error { return moveInto(s.asidePath(), path) }

// moveInto moves path into dir, if path exists.
func moveInto(dir, path string) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.Rename(path, filepath.Join(dir, filepath.Base(path))); err != nil {
		return err
	}
	return errors.Join(durable.Directory(dir), durable.Directory(filepath.Dir(path)))
}
