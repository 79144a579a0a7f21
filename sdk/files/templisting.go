package files

import (
	"context"
	"io/fs"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// largeDirectory is the number of entries from which a listing is reused for cleanups, for up to
	// listingReuse.
	largeDirectory = 500
	listingReuse   = time.Minute
)

// tempListings shares listings between the deliveries that search a directory for their temporary
// files. After a crash, every open delivery does. The zero value is ready to use.
type tempListings struct {
	locks    KeyedMutex
	started  atomic.Uint64 // number of listings so far
	outdated atomic.Uint64 // listings up to this number are not reused
	byDir    lruMap[tempListing]
}

// tempListing holds the temporary files of one directory.
type tempListing struct {
	number  uint64
	began   time.Time
	expires time.Time // zero if the listing is not to be reused
	mapped  bool      // the names were translated
	entries []fs.FileInfo
	err     error
}

// listTemps returns the temporary files in dir, from a listing that began after the call. The
// caller must not modify them.
//
// If cleanupOf is a delivery ID, a recent listing that is newer than the message will do. It lacks
// what other processes have written since, so it must not serve as evidence.
func (k *sink) listTemps(ctx context.Context, dir, cleanupOf string) ([]fs.FileInfo, error) {
	all := &k.listings
	before := all.started.Load()
	done, err := all.locks.Lock(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer done()
	_, mapped := k.server.(nameMapper)
	l := all.byDir.get(dir)
	if usable := l.number > before || k.canReuse(l, cleanupOf); usable && l.mapped == mapped {
		return l.entries, l.err
	}
	l = tempListing{began: time.Now(), mapped: mapped, number: all.started.Add(1)}
	entries, err := k.server.List(ctx, dir)
	for _, e := range entries {
		if name := strings.ToLower(e.Name()); strings.HasSuffix(name, temporarySuffix) || strings.HasSuffix(name, ".tmp") {
			l.entries = append(l.entries, e)
		}
	}
	l.err = err
	if err == nil && len(entries) >= largeDirectory {
		l.expires = time.Now().Add(listingReuse)
	}
	if ctx.Err() == nil { // a canceled listing is not shared
		all.byDir.update(dir, func(latest *tempListing) { *latest = l })
	}
	return l.entries, err
}

// canReuse reports whether a listing is recent enough to clean up after a delivery.
func (k *sink) canReuse(l tempListing, id string) bool {
	created, err := IDTime(id)
	current := time.Now().Before(l.expires) && l.number > k.listings.outdated.Load()
	if err != nil || !current {
		return false
	}
	return created.Before(l.began) && k.records.get(id).attemptedAt.Before(l.began)
}
