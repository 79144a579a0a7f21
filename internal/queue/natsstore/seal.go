package natsstore

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

const sealKey = "seal"

// sealFile is in a directory that NATS deletes when it starts. A release that does not know seals
// therefore cannot leave an outdated one.
func (d Dir) sealFile() string { return filepath.Join(d.Root(), ".snap-staging", "seal") }

// Seal records the files of a stopped server for Check. Some of them, such as a reader's position,
// have no checksum. It syncs them first, so that a power cut cannot make them differ from the seal.
func (d Dir) Seal() error {
	if !d.WasUsed() {
		return nil
	}
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(d.Root()), ".", func(name string, e fs.DirEntry, err error) error {
		path := filepath.Join(d.Root(), name)
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return durable.Directory(path)
		case name[0] != '$' || e.Name() == "index.db": // NATS rebuilds a damaged index
			return nil
		}
		if files[name], err = fingerprint(path); err != nil {
			return err
		}
		return syncFile(path)
	})
	if err != nil {
		return err
	}
	data, _ := json.Marshal(files) // never fails
	if err := os.MkdirAll(filepath.Dir(d.sealFile()), 0o700); err != nil {
		return err
	}
	return durable.Replace(d.sealFile(), append(data, checksum(sealKey, data)...))
}

func (d Dir) unseal() error { return remove(d.sealFile()) }

// compareWithSeal returns the files that have changed since Seal. It ignores a damaged seal.
func (d Dir) compareWithSeal() (damage []Damage, err error) {
	var files map[string]string
	if data, _ := readSigned(d.sealFile(), sealKey); json.Unmarshal(data, &files) != nil {
		return nil, nil
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(d.Root(), name)
		found, err := fingerprint(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) {
			return nil, err
		}
		if found != files[name] {
			damage = append(damage, d.DamageAt(path, "has changed since the server stopped"))
		}
	}
	return damage, nil
}

// fingerprint returns a file's hash, or only the size of a block, whose records have checksums.
func fingerprint(path string) (string, error) {
	if filepath.Ext(path) == ".blk" {
		info, err := os.Stat(path)
		if err != nil {
			return "", err
		}
		return fmt.Sprint(info.Size()), nil
	}
	data, err := os.ReadFile(path)
	return fmt.Sprintf("%x", sha256.Sum256(data)), err
}

func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
