package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// filesPerHelper is the number of files that justifies another connection for requesting
// modification times.
const filesPerHelper = 50

// List implements [files.FileSystem].
func (l *link) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	var entries []entry
	var below, links []string
	gone := false
	err := l.c.run(ctx, func() (err error) {
		at := l.c.absolute(dir)
		entries, below, err = l.listDirectory(dir)
		links = l.c.links
		root := l.c.absolute(l.server.directory)
		if name, ok := strings.CutPrefix(at, strings.TrimSuffix(root, "/")+"/"); ok && name != "" && isMissing(err) {
			err = checkRemoved(l.c, root, name, err)
			gone = err == nil
		}
		return err
	})
	switch props := l.c.end.props; {
	case gone:
		return nil, notFound(dir)
	case isUnknownCommand(err) && props.Listing != listingMLSD && !l.c.end.noMLSD.Swap(true):
		l.c.end.log.Info("server refuses MLSD, using LIST", "error", err)
		return nil, files.Refused(fmt.Errorf("%w: %w", errOtherListing, err))
	case isMissing(err):
		return nil, &missingError{err}
	case err != nil && !errors.Is(err, sdk.ErrTruncated):
		return nil, files.Counted(unavailable(err))
	}
	all := make([]fs.FileInfo, 0, len(entries)+len(below))
	for _, e := range entries {
		all = append(all, files.Info{Base: e.name, Bytes: e.size, Modified: e.modified, Minutes: !e.precise})
	}
	for _, name := range below {
		all = append(all, files.Info{Base: name, Type: fs.ModeDir})
	}
	for _, name := range links {
		all = append(all, files.Info{Base: name, Type: fs.ModeSymlink})
	}
	return all, files.Refused(err)
}

// checkRemoved returns nil if a subdirectory that cannot be entered was removed after its parent
// was listed, and an error otherwise. Servers send the same reply in both cases.
func checkRemoved(c *session, root, dir string, refusal error) error {
	above, base := path.Dir(dir), path.Base(dir)
	_, below, err := c.listBoth(path.Clean(join(root, above)))
	if above != "." && isMissing(err) {
		return checkRemoved(c, root, above, err) // the parent may have been removed too
	}
	if err != nil {
		return err
	}
	if slices.Contains(below, base) {
		return replyErrorf("%v; grant the user permission to read it, or add it to exclude_directories", refusal)
	}
	return nil
}

// Look implements [files.LazyStater]. LIST reports times only to the minute, so Look requests
// the exact times, using all idle connections.
func (l *link) Look(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error) {
	all, exact := make([]file, len(listed)), true
	for i, e := range listed {
		info, ok := e.(files.Info)
		all[i] = file{name: e.Name(), size: e.Size(), modified: e.ModTime(), precise: ok && !info.Minutes}
		exact = exact && all[i].precise && !all[i].modified.IsZero()
	}
	if exact {
		return listed, nil
	}
	at := l.c.absolute(dir)
	if !l.receives() {
		return l.statEach(ctx, at, listed)
	}
	var kept []file
	var incomplete error
	err := l.c.run(ctx, func() (err error) {
		var refused []string
		if kept, refused, err = l.withTimes(ctx, at, l.server.times.of(dir), all); err != nil || len(refused) == 0 {
			return err
		}
		// Either the files were removed in the meantime, or the server lists files that it
		// denies access to, which makes the listing incomplete.
		there, err := l.c.names(at)
		for _, name := range refused {
			if there[name] {
				incomplete = fmt.Errorf("%w: the server lists %s in %s but does not report its modification time (MDTM); check its permissions, or rename or exclude it",
					sdk.ErrTruncated, printable(name), at)
				break
			}
		}
		return err
	})
	if err != nil {
		return nil, classify(err)
	}
	looked := make([]fs.FileInfo, len(listed))
	for i, e := range listed {
		if len(kept) > 0 && kept[0].name == e.Name() {
			looked[i] = files.Info{Base: e.Name(), Bytes: kept[0].size, Modified: kept[0].modified, Minutes: !kept[0].precise}
			kept = kept[1:]
		}
	}
	return looked, files.Refused(incomplete)
}

// statEach stats files one at a time for a send port, which has no mtime cache.
func (l *link) statEach(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error) {
	looked := make([]fs.FileInfo, len(listed))
	for i, e := range listed {
		var f fileStat
		err := l.c.run(ctx, func() (err error) { f, err = l.c.stat(dir, e.Name()); return err })
		if err != nil {
			return nil, classify(err)
		}
		if f.exists {
			looked[i] = l.info(e.Name(), f)
		}
	}
	return looked, nil
}

// withTimes gets the exact modification times of the files, using all idle connections.
func (l *link) withTimes(ctx context.Context, dir string, book *mtimeCache, all []file) ([]file, []string, error) {
	askers := []mtimeFetcher{func(files []file) ([]mtimeReply, error) { return l.c.modifiedAll(dir, files) }}
	for len(askers) <= len(all)/filesPerHelper && !l.c.ftp.IsTimePreciseInList() {
		helper, err := l.server.tryAcquire(ctx)
		if err != nil {
			break
		}
		defer helper.release()
		askers = append(askers, func(files []file) (answers []mtimeReply, err error) {
			err = helper.run(ctx, func() error {
				answers, err = helper.modifiedAll(dir, files)
				return err
			})
			return answers, err
		})
	}
	return book.complete(askers, all)
}
