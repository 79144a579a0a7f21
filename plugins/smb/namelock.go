package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// renameIfFree renames a file, and returns fs.ErrExist if the new name exists.
//
// Samba checks the name and renames in two steps, so of two simultaneous renames, one can still
// replace the other. A lock keeps Fairlead's processes apart. The server deletes the lock when its
// handle or connection closes, so it does not outlive its process.
func renameIfFree(ctx context.Context, s *smb2.Share, from, to string) error {
	lock, err := createLock(ctx, s, lockPath(from, to))
	switch {
	case err == nil:
		defer lock.Close()
	case errors.Is(err, fs.ErrExist), isInUse(classify(err)):
		return files.InUse(fmt.Errorf("another file is being renamed to %s", to))
	}
	// Any other error either recurs in the rename, or means that this user cannot have the lock.
	return renameNoReplace(s, from, to)
}

// lockGrace is how long a lock must exist before it may be deleted. Samba lets another client open
// a file for a moment after creating it, even if it is not shared.
const lockGrace = time.Second

// createLock creates a lock. It replaces one that nobody has open, which a crash of the server or
// of a release up to 0.4.0 leaves behind.
func createLock(ctx context.Context, s *smb2.Share, lock string) (*smb2.File, error) {
	f, err := openToDelete(s, lock, dispositionCreate)
	if !errors.Is(err, fs.ErrExist) {
		return f, err
	}
	if outlastsGrace(ctx, s, lock) {
		if stale, err := openToDelete(s, lock, dispositionOpen); err == nil {
			_ = stale.Close() // if the lock remains, the next call fails
		}
	}
	return openToDelete(s, lock, dispositionCreate)
}

// outlastsGrace reports whether the same lock still exists after lockGrace.
func outlastsGrace(ctx context.Context, s *smb2.Share, lock string) bool {
	before, err := s.Lstat(lock)
	if err != nil || !pause.For(ctx, lockGrace) {
		return false
	}
	after, err := s.Lstat(lock)
	return err == nil && after.ModTime().Equal(before.ModTime())
}

// openToDelete opens a file without sharing it. Closing the file deletes it.
func openToDelete(s *smb2.Share, name string, disposition uint32) (*smb2.File, error) {
	return createFile(s, strings.ReplaceAll(name, "/", `\`), &createRequest{
		ImpersonationLevel: impersonation,
		DesiredAccess:      accessDelete,
		FileAttributes:     attributeNormal,
		CreateDisposition:  disposition,
		CreateOptions:      deleteOnClose,
	}, false)
}

// lockPath returns the lock of a new name, as earlier releases call it. It follows the style of the
// temporary file, because the server or a consumer may accept no other.
func lockPath(from, to string) string {
	sum := sha256.Sum256([]byte(strings.ToLower(path.Base(to))))
	lock := path.Join(path.Dir(to), fmt.Sprintf("%slock-%x.part", files.TemporaryPrefix, sum[:8]))
	switch temp := path.Base(from); {
	case files.IsTemporary("." + temp):
		return files.Visible(lock)
	case isShortName(temp):
		return files.Short(lock)
	}
	return lock
}

// isShortName reports whether base is a name for temporary_names: short.
func isShortName(base string) bool {
	return strings.HasPrefix(base, "FL") && strings.HasSuffix(base, ".TMP")
}
