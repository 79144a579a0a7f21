package bench

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/jlaffaye/ftp"
)

// moveDurably moves files between directories with Fairlead's durability, but keeps no records. For
// each batch of 64, it writes and syncs the copies in parallel, renames them, and removes the
// originals. Each of the three phases ends with one directory sync.
func moveDurably(_ context.Context, c *carrier) error {
	entries, err := os.ReadDir(c.from)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(entries, 64) {
		err = inParallel(len(batch), func(i int) error {
			content, err := os.ReadFile(filepath.Join(c.from, batch[i].Name()))
			if err != nil {
				return err
			}
			return writeSynced(filepath.Join(c.to, batch[i].Name()+".part"), bytes.NewReader(content))
		})
		err = errors.Join(err, syncFolder(c.to))
		for _, e := range batch {
			final := filepath.Join(c.to, e.Name())
			err = errors.Join(err, os.Rename(final+".part", final))
		}
		err = errors.Join(err, syncFolder(c.to))
		for _, e := range batch {
			err = errors.Join(err, os.Remove(filepath.Join(c.from, e.Name())))
		}
		if err = errors.Join(err, syncFolder(c.from)); err != nil {
			return err
		}
	}
	return nil
}

// fetchDurably downloads files with the FTP adapter's client library. It syncs each file and its
// directory before it deletes the original.
func fetchDurably(_ context.Context, c *carrier) error {
	var listed sync.Once
	var names []string
	return inParallel(c.parallel(), func(worker int) error {
		u, err := dialFTP(c.address, c.remote)()
		if err != nil {
			return err
		}
		defer u.close()
		conn := u.(ftpUploader).ServerConn
		listed.Do(func() { names, err = conn.NameList("") })
		for i := worker; i < len(names) && err == nil; i += c.parallel() {
			err = fetch(conn, names[i], c.to)
		}
		return err
	})
}

func fetch(c *ftp.ServerConn, name, dir string) error {
	r, err := c.Retr(name)
	if err != nil {
		return err
	}
	final := filepath.Join(dir, name)
	if err := errors.Join(writeSynced(final+".part", r), r.Close(), os.Rename(final+".part", final), syncFolder(dir)); err != nil {
		return err
	}
	return c.Delete(name)
}

func writeSynced(path string, content io.Reader) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Sync(), f.Close())
}

func inParallel(n int, work func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = work(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}
