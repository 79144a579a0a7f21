package files

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"path"
	"strings"
	"time"
)

// renameFree renames a file without overwriting, and returns fs.ErrExist if the target exists.
// If the protocol always overwrites, a lock file prevents collisions between Fairlead processes.
// lockLeft reports that the file was renamed, but the lock could not be removed.
func renameFree(ctx context.Context, server FileSystem, from, to string) (lockLeft bool, err error) {
	err = server.Rename(ctx, from, to, false)
	if !errors.Is(err, errors.ErrUnsupported) {
		return false, err
	}
	return underLock(ctx, server, to, func() error { return server.Rename(ctx, from, to, true) })
}

// errLocked reports that the lock of a name exists.
var errLocked = errors.New("the name is locked")

// lockMax is the age at which a lock is stale. A lock is held only for a stat and a rename, and
// a process frozen for longer than this is killed before it can continue.
const lockMax = 5 * time.Minute

// maxLockDepth limits the chain of locks that guard each other's removal. Each link takes another
// crash.
const maxLockDepth = 8

// underLock calls place if name does not exist, and otherwise returns fs.ErrExist. The lock is an
// exclusively created file. A lock does not show that the name is taken, because its process may
// have crashed, so the caller is told to try again later. Other programs can still create name
// between the check and place.
func underLock(ctx context.Context, server FileSystem, name string, place func() error) (lockLeft bool, err error) {
	lock := lockName(name)
	err = createLock(ctx, server, lock, maxLockDepth)
	if errors.Is(err, fs.ErrExist) {
		if err := isFree(ctx, server, name); err != nil {
			return false, fmt.Errorf("%w: %w", errLocked, err)
		}
		return false, InUse(fmt.Errorf("%w by %s; retrying automatically, and a lock left by a crash expires after %v", errLocked, path.Base(lock), lockMax))
	}
	if err != nil {
		return false, err
	}
	if err = isFree(ctx, server, name); err == nil {
		err = place()
	}
	removeErr := server.Remove(ctx, lock) // a leftover lock is eventually removed as stale
	return err == nil && removeErr != nil, err
}

// lockName returns the lock file for name. The lock's base name ignores case, as some servers
// do, and does not depend on where a node mounts the directory. Receive locations ignore such
// files.
func lockName(name string) string {
	sum := sha256.Sum256([]byte(strings.ToLower(path.Base(name))))
	return path.Join(path.Dir(name), TemporaryPrefix+"lock-"+hex.EncodeToString(sum[:8])+temporarySuffix)
}

func createEmpty(ctx context.Context, server FileSystem, name string) error {
	file, err := server.Create(ctx, name)
	if err != nil {
		return err
	}
	return file.Close()
}

// createLock creates a lock, or replaces a stale one. It returns fs.ErrExist if the lock is held.
func createLock(ctx context.Context, server FileSystem, lock string, depth int) error {
	err := createEmpty(ctx, server, lock)
	mayReplace := errors.Is(err, fs.ErrExist) && depth > 0
	if mayReplace && removeStaleLock(ctx, server, lock, depth-1) {
		return createEmpty(ctx, server, lock)
	}
	return err
}

// removeStaleLock removes a dead process's lock and reports whether it did. A second lock guards
// the removal, because a concurrent remover could otherwise delete the lock that the first has
// just recreated.
func removeStaleLock(ctx context.Context, server FileSystem, lock string, depth int) bool {
	removing := lockName(lock)
	if createLock(ctx, server, removing, depth) != nil {
		return false
	}
	defer func() { _ = server.Remove(ctx, removing) }()
	held, err := server.Stat(ctx, lock)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	// Both times are the server's, whose clock may differ from ours.
	now, err := server.Stat(ctx, removing)
	return err == nil && now.ModTime().Sub(held.ModTime()) > lockMax && server.Remove(ctx, lock) == nil
}

// replaceFile renames a file, overwriting the target if it exists. If the protocol cannot
// overwrite, the old file is moved aside first and deleted last. If it cannot be moved, it is
// left unchanged.
func replaceFile(ctx context.Context, server FileSystem, from, to, id string) error {
	err := server.Rename(ctx, from, to, true)
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	if err = server.Rename(ctx, from, to, false); !errors.Is(err, fs.ErrExist) {
		return err
	}
	info, err := server.Stat(ctx, to)
	if err == nil && !info.Mode().IsRegular() {
		err = Refused(errors.New("the target exists and is not a regular file"))
	}
	if err != nil {
		return fmt.Errorf("stat the file to be replaced: %w", err)
	}
	old := asideName(to, id)
	if err := server.Rename(ctx, to, old, false); err != nil {
		return fmt.Errorf("cannot move the existing file aside, so it was not replaced: %w; %s", err, renameRemedy)
	}
	if err := server.Rename(ctx, from, to, false); err != nil {
		if isRefusal(err) {
			err = errors.Join(err, restoreOriginal(ctx, server, to, id))
		}
		return err
	}
	if err := removeIfThere(ctx, server, old); err != nil {
		return &leftoverError{old, err}
	}
	return nil
}

// leftoverError reports that a replaced file could not be deleted and remains under another name.
type leftoverError struct {
	name string
	err  error
}

func (s *leftoverError) Error() string { return s.err.Error() }
func (s *leftoverError) Unwrap() error { return s.err }

// renameAside renames a file to a name that no other program uses.
func renameAside(ctx context.Context, server FileSystem, from, to string) error {
	err := server.Rename(ctx, from, to, true)
	if errors.Is(err, errors.ErrUnsupported) {
		err = server.Rename(ctx, from, to, false)
	}
	return err
}

// asideName returns the name that an existing file is moved to while a message replaces it. The
// name is the same on every attempt, so the next attempt can find the file.
func asideName(target, id string) string {
	dir, name := path.Split(target)
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(name)) // never fails
	return path.Join(dir, fmt.Sprintf("%s%s.%08x.old", TemporaryPrefix, id, sum.Sum32()))
}

// restoreOriginal restores a file that an interrupted attempt moved aside. If a new file has
// taken its name, the old one is deleted instead.
func restoreOriginal(ctx context.Context, server FileSystem, target, id string) error {
	old := asideName(target, id)
	if err := isFree(ctx, server, old); !errors.Is(err, fs.ErrExist) {
		return err // nil if nothing was moved aside
	}
	err := server.Rename(ctx, old, target, false)
	if errors.Is(err, fs.ErrExist) {
		err = removeIfThere(ctx, server, old)
	}
	if err != nil {
		return fmt.Errorf("%s was moved aside to %s and cannot be restored: %w", target, old, err)
	}
	return nil
}

func removeIfThere(ctx context.Context, server FileSystem, name string) error {
	err := server.Remove(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
