//go:build unix

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// ownedByCaller returns an error if dir belongs to a user other than the current one.
func ownedByCaller(dir string) error {
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("node.data_dir: %s does not exist", dir)
	}
	if err != nil {
		return fmt.Errorf("node.data_dir: %w", err)
	}
	// A container's volume is open to any user, so its content shows who uses it.
	if info.IsDir() && info.Mode()&fs.ModeSticky != 0 {
		entries, err := os.ReadDir(dir)
		if len(entries) == 0 {
			return err
		}
		if info, err = entries[0].Info(); err != nil {
			return fmt.Errorf("node.data_dir: %w", err)
		}
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || int(stat.Uid) == os.Geteuid() {
		return nil
	}
	owner := strconv.Itoa(int(stat.Uid))
	if u, err := user.LookupId(owner); err == nil {
		owner = u.Username
	}
	return fmt.Errorf("node.data_dir: %s belongs to user %s: run this command as that user (sudo -u %s fairlead ...)", dir, owner, owner)
}

// giveToOwner changes the owner of everything in dir to the owner of dir, which is the service
// user. It does nothing unless this process is root and that owner is not.
func giveToOwner(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || os.Geteuid() != 0 || stat.Uid == 0 {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := os.Lchown(path, int(stat.Uid), int(stat.Gid)); err != nil {
			return err
		}
		if !entry.IsDir() && !entry.Type().IsRegular() {
			return nil
		}
		// Otherwise the file could belong to root again after a power failure.
		f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
}
