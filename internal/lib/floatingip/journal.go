package floatingip

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// journalName is the journal's file in the data directory.
const journalName = "addresses.json"

// Journal lists the addresses that a process may have added, so that another process can remove them
// after a crash. It is not synced to disk, because addresses do not survive a reboot. Safe for
// concurrent use.
type Journal struct {
	path string

	mu        sync.Mutex
	addresses []Address
}

type journalFile struct {
	PID       int       `json:"pid"`
	Addresses []Address `json:"addresses"`
}

// OpenJournal returns an empty journal once the addresses of the previous process are gone. The
// caller must hold the data directory's lock.
func OpenJournal(dataDir string, log *slog.Logger) (*Journal, error) {
	j := &Journal{path: filepath.Join(dataDir, journalName)}
	sweep(j.path, func(int) bool { return true }, log)
	return j, j.write(nil)
}

// Sweep returns once the addresses of the dead process pid are gone. It leaves the addresses of
// another process that uses the data directory.
func Sweep(dataDir string, pid int, log *slog.Logger) {
	sweep(filepath.Join(dataDir, journalName), func(writer int) bool { return writer == pid }, log)
}

func sweep(path string, isDead func(pid int) bool, log *slog.Logger) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var f journalFile
	if err == nil {
		err = json.Unmarshal(data, &f)
	}
	if err == nil && isDead(f.PID) {
		for _, a := range f.Addresses {
			err = errors.Join(err, a.Remove())
		}
	}
	if err != nil {
		log.Warn("cannot remove the previous process's floating addresses; waiting for them to expire", "file", path, "error", err)
		time.Sleep(MaxLifetime + ExpiryDelay)
	}
}

// Add records an address. Call it before the address is added to its interface.
func (j *Journal) Add(a Address) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	next := append(slices.Clone(j.addresses), a)
	if err := j.write(next); err != nil {
		return err
	}
	j.addresses = next
	return nil
}

// Forget drops an address that is gone.
func (j *Journal) Forget(a Address) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.addresses = slices.DeleteFunc(j.addresses, func(b Address) bool { return a == b })
	return j.write(j.addresses)
}

func (j *Journal) write(addresses []Address) error {
	if len(addresses) == 0 {
		if err := os.Remove(j.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	err := durable.ReplaceUnsynced(j.path, func(f *os.File) error {
		return json.NewEncoder(f).Encode(journalFile{os.Getpid(), addresses})
	})
	if err != nil {
		return fmt.Errorf("record floating addresses: %w", err)
	}
	return nil
}
