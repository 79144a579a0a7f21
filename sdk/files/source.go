package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/sdk"
)

// Location configures a receive location backed by a [FileSystem].
type Location struct {
	// Protocol is the prefix of the context properties, such as "smb" for smb.name.
	Protocol string
	// Directory to read.
	Directory string
	Selection Selection
	Taking    PickupOptions
	// IgnoresCase means that file names on the server are case-insensitive.
	IgnoresCase bool
	// WindowsNames means that the server has the naming rules of Windows. Characters that they
	// forbid are replaced in the names of moved files.
	WindowsNames bool
	// NativePath, if set, converts a path to the spelling that the item's context shows.
	NativePath func(path string) string
	// SizeIs describes how reliable listed sizes are. The default, [sdk.Listed], is for servers
	// that may report wrong sizes or none. Each file is then read to EOF, and if its length
	// differs from the listing, the length is confirmed before delivery.
	SizeIs sdk.SizeKind
	// IgnoreSizes accepts files that are shorter than their listed size.
	IgnoreSizes bool
	// GivesOnce means that the server may be a mailbox that hands out each file only once. A
	// file that disappears after it was read completely is still delivered.
	GivesOnce bool
	// Near means that Stat is nearly free. Every file is then checked before it is read, not
	// just large ones.
	Near bool
	// Far means that Stat costs about as much as reading a small file. A file that was read
	// completely and matched its listed size is then checked only once more, when it is settled.
	Far bool
	// TimePrecision is the resolution of the server's timestamps, if it is coarse. A recently
	// modified file can then have two versions with the same size and time, so an interrupted
	// read is resumed only if stable_for rules that out.
	TimePrecision time.Duration
	// ChangeTime, if set, returns when a file was put in place, even if its writer preserved an older
	// modification time. It returns the zero time if that is unknown. It is used for done files.
	ChangeTime func(fs.FileInfo) time.Time
	// AlwaysCompare means that a replaced file may keep all its attributes, so each file is read again
	// before it is deleted or moved.
	AlwaysCompare bool
	// Guarded, if set, reports whether a file cannot be read while it is incomplete, because it appears
	// atomically or because Open detects its writer. Such a file does not wait for max_write_pause.
	Guarded func(path string, info fs.FileInfo) bool
	// WriteDelay, if set, returns how long a client can cache writes to a listed file
	// or directory. It extends the default of max_write_pause.
	WriteDelay func(fs.FileInfo) time.Duration
	// ClaimToRemove renames a delivered file to a claim before its last check, so that a writer who reuses
	// its name cannot lose a version. Set it if renames are cheap, and trigger nothing on the server.
	ClaimToRemove bool
	// Checkpoint lets the source use the location's checkpoint, so that a new owner does not repeat
	// long waits, and deletes leftover done files. Set it unless the adapter saves its own.
	Checkpoint bool
	// Marker, if set, names a file that must exist in Directory. It guards against an unmounted
	// file system.
	Marker string
	// Keys overrides the item key format, for adapters whose released versions used a different
	// one.
	Keys Keys
}

// SuspendedAt describes where a suspended file is kept; see [sdk.SuspendedAt].
const SuspendedAt = "at its source, untouched: {{item.key}}"

// Keys builds the item keys of files. The ledger identifies delivered files by key, so the
// format must never change.
type Keys struct {
	// Path encodes a path as text. The default is [Text].
	Path func(path string) string
	// Version identifies one version of a file; path is already encoded. The default joins path,
	// size and time with "|".
	Version func(path string, size int64, modified time.Time) string
}

// versionText is the default of Keys.Version.
func versionText(path string, size int64, modified time.Time) string {
	return fmt.Sprintf("%s|%d|%s", path, size, modified.UTC().Format(time.RFC3339Nano))
}

// source is a receive location, or a receive location on a single connection.
type source struct {
	*location
	server FileSystem
	// found caches the directories that were listed to search for missing files. It is nil
	// outside a settle batch.
	found map[string][]fs.FileInfo
	// truncation is the error of a directory that the current listing read only in part.
	truncation error
}

// location is the state shared by all connections of a receive location, including its claims
// and what it has learned about the server.
type location struct {
	Location
	env    sdk.Env
	filter *Filter
	claims *Claims
	// sized is set once the server has reported a nonzero size. Until then, a size of 0 may mean
	// unknown.
	sized   atomic.Bool
	sizes   sizeCache
	reads   *readCache
	seen    firstSeen
	retakes retakeOrder
	// last has the items of the last listing, by name.
	last map[string]sdk.Item
	// settling has the files that are to be settled together, or nil.
	settling *settleQueue
	// archive has the known directories of move_to.
	archive DirCache
	// doneLocks serializes the work on files that share a done file.
	doneLocks   KeyedMutex
	doneHistory doneHistory
	facts       factStore
	rewrites    rewrites
}

var (
	_ sdk.PolledSource = (*source)(nil)
	_ sdk.Examiner     = (*source)(nil)
)

// NewSource returns a source for the location. It picks up files that have stopped changing,
// ensures that a single version of each is read completely, and deletes or moves only that
// version. Closing the source closes server.
func NewSource(l Location, server FileSystem, env sdk.Env) (sdk.PolledSource, error) {
	filter, err := l.Selection.Filter()
	if err == nil {
		err = l.Selection.checkReadDone(l.Taking)
	}
	if err != nil {
		return nil, err
	}
	if l.Keys.Path == nil {
		l.Keys.Path = Text
	}
	if l.Keys.Version == nil {
		l.Keys.Version = versionText
	}
	s := &source{location: &location{Location: l, env: env, filter: filter, claims: NewClaims(env), reads: newReadCache()}, server: server}
	s.doneHistory = doneHistory{current: map[string]*doneUse{}, held: map[string]listed{}, alone: map[string]bool{}}
	s.rewrites = rewrites{property: l.waitProperty(), warn: func(text string) { env.WarnAbout("file-rewritten", text) }}
	hasFacts := filter.done != nil || l.Wait(env) > shortWait
	s.facts = factStore{env: env, enabled: l.Checkpoint && env.Epoch > 0 && hasFacts}
	s.claims.readsHandovers = filter.done != nil && filter.done.own
	s.claims.consumesDone = l.Taking.Claim && s.claims.readsHandovers
	if _, ok := server.(Sessions); ok {
		s.settling = newSettleQueue()
	}
	return s, nil
}

// on returns a view of the location that uses a single connection.
func (s *source) on(server FileSystem) *source { return &source{location: s.location, server: server} }

// Close implements [sdk.PolledSource].
func (s *source) Close() error { return s.server.Close() }

// listed is the version of a file seen in a listing. It is the Handle of the file's item.
type listed struct {
	name     string    // original path, relative to the directory
	at       string    // actual path, which differs if the file is claimed
	size     int64     // -1 if unknown
	modified time.Time // zero if unknown
	changed  time.Time // see [Location.ChangeTime]; zero if unknown or not needed
	coarse   bool      // modified is accurate only to the minute or day
	stamp    uint64    // see [Stamped]; 0 if unknown
	tag      string    // see [Tagged]
	pending  bool      // see [sdk.Item]
	held     bool      // its done file does not release it
	trailing bool      // modified after its done file
	guarded  bool      // see [Location.Guarded]
	// delay is the file's [Location.WriteDelay].
	delay time.Duration
	// group is set if claiming or removing the file must delete a done file.
	group *doneGroup
}

func newListed(name, at string, info fs.FileInfo) listed {
	return listed{name: name, at: at, size: info.Size(), modified: info.ModTime(), coarse: isCoarse(info), stamp: stampOf(info), tag: tagOf(info)}
}

func (l listed) claimed() bool { return l.at != l.name }

func (l listed) sameVersion(other listed) bool {
	return l.size == other.size && l.tag == other.tag && l.modified.Equal(other.modified)
}

// file converts l for the filter.
func (l listed) file() File {
	return File{Name: l.name, Size: l.size, Modified: l.modified, Claimed: l.claimed()}
}

// is reports whether info still describes this version. Attributes that the server does not
// report are ignored.
func (l listed) is(info fs.FileInfo) bool {
	resized := info.Size() != l.size && info.Size() >= 0 && l.size >= 0
	replaced := !info.Mode().IsRegular() || tagOf(info) != l.tag
	if replaced || resized {
		return false
	}
	now, was := info.ModTime(), l.modified
	if l.coarse || isCoarse(info) {
		now, was = now.Truncate(time.Minute), was.Truncate(time.Minute)
	}
	return now.Equal(was) || now.IsZero() || was.IsZero()
}

func (s *source) join(name string) string { return path.Join(s.Directory, name) }

// versioned returns the file's path together with the attributes that identify its version.
//
// The result must not depend on how the server formats the time. LIST omits the time of day for
// files older than six months, so the key of a kept file contains only the date. A file that is
// deleted or moved never gets that old, and the minute distinguishes it from the next file with
// its name.
func (s *source) versioned(l listed) string {
	modified := l.modified
	losesTimeOfDay := l.coarse && !modified.IsZero()
	if losesTimeOfDay && s.Taking.AfterDelivery == AfterKeep {
		// Use the date in the server's time zone, because a bare date parses as midnight there.
		year, month, day := modified.Date()
		modified = time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	version := s.Keys.Version(s.Keys.Path(s.join(l.name)), l.size, modified)
	if l.tag != "" {
		version += "|" + l.tag
	}
	return version
}

// path returns the file's current path.
func (s *source) path(l listed) string {
	if !s.Taking.Claim {
		return s.join(l.at)
	}
	return s.join(s.claims.Now(l.name, l.at, s.versioned(l)))
}

// List returns the regular files that pass the filter. It skips symbolic links, which can point
// anywhere; deleting one would also not delete the delivered file.
func (s *source) List(ctx context.Context) (items []sdk.Item, err error) {
	s.facts.load(ctx)
	started := time.Now()
	err = session(ctx, s.server, true, func(on FileSystem) (bool, error) {
		items, err = s.on(on).list(ctx)
		return true, err
	})
	if err == nil || errors.Is(err, sdk.ErrTruncated) {
		s.syncFacts(ctx, items, started)
		s.rewrites.observe(items, time.Now(), func(l listed) bool { return s.isOpen(ctx, l) })
	}
	return items, err
}

func (s *source) list(ctx context.Context) ([]sdk.Item, error) {
	now := time.Now()
	list := func() ([]listed, error) { return s.walk(ctx, now) }
	claims := s.Taking.Claim || s.claimsLast()
	if claims {
		once := list
		list = func() ([]listed, error) { return ListConsistently(s.claims, once, listed.file) }
	}
	taken, err := list()
	if err != nil {
		return nil, err
	}
	s.doneHistory.endListing()
	if s.truncation == nil {
		s.sizes.keep(taken, s.versioned)
	}
	Sort(s.filter, taken, listed.file)
	if interval := s.Taking.RetakeInterval.D(); interval > 0 {
		s.retakes.sort(taken, now, interval)
	}
	if claims && slices.ContainsFunc(taken, listed.claimed) {
		sortVersions(taken)
	}
	items, last := make([]sdk.Item, len(taken)), make(map[string]sdk.Item, len(taken))
	retold := s.unchangedItems(taken)
	for i, l := range taken {
		var same bool
		if items[i], same = retold[l.name]; !same {
			items[i] = s.cachedItem(l, now)
		}
		items[i].Pending = l.pending
		last[l.name] = items[i]
	}
	s.last = last
	return items, s.truncation
}

// sortVersions puts the files that share a path in the order of their arrival, whatever the sort
// property says. Claimed files arrived before the one that has the name now. Other files keep their places.
func sortVersions(taken []listed) {
	places := map[string][]int{}
	for i, l := range taken {
		places[l.name] = append(places[l.name], i)
	}
	for _, indexes := range places {
		if len(indexes) == 1 {
			continue
		}
		var claimed, unclaimed []listed
		for _, i := range indexes {
			if taken[i].claimed() {
				claimed = append(claimed, taken[i])
			} else {
				unclaimed = append(unclaimed, taken[i])
			}
		}
		slices.SortStableFunc(claimed, func(a, b listed) int { return a.modified.Compare(b.modified) })
		for n, l := range slices.Concat(claimed, unclaimed) {
			taken[indexes[n]] = l
		}
	}
}

// cachedItem returns the file's item from the last listing if the file is unchanged, which is
// the common case with after_delivery: keep. Otherwise it builds a new item.
func (s *source) cachedItem(l listed, now time.Time) sdk.Item {
	item := s.last[l.name]
	unchanged := item.Handle == l && item.Size == l.size && !s.sizes.any()
	if unchanged && s.Taking.RetakeInterval == 0 {
		return item
	}
	return s.item(l, now)
}

// walk returns the files in the directory and its subdirectories that pass the filter.
func (s *source) walk(ctx context.Context, now time.Time) (taken []listed, err error) {
	err = s.filter.Walk(ctx, func(ctx context.Context, dir string) ([]string, error) {
		if archive, err := s.isArchive(ctx, dir); archive || err != nil {
			return nil, err
		}
		entries, err := s.read(ctx, dir)
		if err != nil {
			return nil, err
		}
		found, below, err := s.sift(ctx, dir, entries, now)
		if err == nil && s.claims.readsHandovers {
			err = s.applyDoneFiles(ctx, dir, entries, found, now)
		}
		if err != nil {
			return nil, err
		}
		taken = slices.Grow(taken, len(found))
		for _, l := range found {
			l.pending = l.pending || s.filter.Rejects(l.file(), now) != ""
			if !l.pending || s.keepsPlace(l) {
				taken = append(taken, l)
			}
		}
		return below, nil
	}, func(string) bool { return false })
	return taken, err
}

// keepsPlace reports whether a file that is not ready is listed anyway. An ordered location lists
// those that only wait for their done file or for min_age.
func (s *source) keepsPlace(l listed) bool {
	neverOldEnough := s.Selection.MinAge > 0 && l.modified.IsZero()
	waits := !l.claimed() && !neverOldEnough && !s.filter.tooLarge(l.size)
	return waits && s.env.Ordered && !s.env.Examining
}

// isArchive reports whether dir is the move_to directory under any of its names. Files there
// have already been delivered.
func (s *source) isArchive(ctx context.Context, dir string) (bool, error) {
	archive := s.Taking.Archive(s.Directory)
	if archive == "" {
		return false, nil
	}
	same, err := s.sameDirectory(ctx, s.join(dir), archive)
	switch {
	case err != nil:
		return false, unreachable(fmt.Errorf("check move_to: %w", err))
	case same && dir == "":
		return false, sdk.Disconnected(fmt.Errorf("move_to resolves to %s, the directory being read, so files would be picked up again; choose a different directory", archive))
	}
	return same, nil
}

func (s *source) sameDirectory(ctx context.Context, a, b string) (bool, error) {
	if c, ok := s.server.(DirectoryComparer); ok {
		return c.SameDirectory(ctx, a, b)
	}
	return a == b || s.IgnoresCase && strings.EqualFold(a, b), nil
}

// read lists one directory.
func (s *source) read(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	if dir == "" && s.Marker != "" {
		if err := checkReachable(ctx, s.server, s.Directory, s.Marker); err != nil {
			return nil, err
		}
	}
	entries, err := s.server.List(ctx, s.join(dir))
	if dir != "" && errors.Is(err, fs.ErrNotExist) {
		// Either the subdirectory was removed after its parent was listed, or the whole
		// directory is unreachable.
		return nil, checkReachable(ctx, s.server, s.Directory, s.Marker)
	}
	if errors.Is(err, sdk.ErrTruncated) {
		s.truncation = fmt.Errorf("list %s: %w", Text(s.join(dir)), err)
		return entries, nil
	}
	if err != nil {
		return nil, unreachable(fmt.Errorf("list %s: %w", Text(s.join(dir)), err))
	}
	return entries, nil
}

// sift returns the files of one directory that are selected by name, and its subdirectories.
func (s *source) sift(ctx context.Context, dir string, entries []fs.FileInfo, now time.Time) (taken []listed, below []string, err error) {
	if s.GivesOnce {
		s.seen.list(path.Clean(dir), entries, now)
	}
	left := "not a regular file"
	if s.Marker != "" {
		left = "the marker file, or not a regular file"
	}
	var names []string
	var regular []fs.FileInfo
	for _, info := range entries {
		switch entry, unreadable := info.(Unreadable); {
		case unreadable:
			s.skipUnreadable(dir, entry)
		case info.IsDir():
			if !s.filter.hides(info) {
				below = append(below, info.Name())
			}
		case info.Mode().IsRegular() && (dir != "" || s.Marker == "" || info.Name() != s.Marker):
			names, regular = append(names, info.Name()), append(regular, info)
		default:
			s.filter.Skip(path.Join(dir, info.Name()), left)
		}
	}
	var possible []Name
	infos := regular[:0]
	for i, n := range s.filter.Sift(dir, names, s.claims) {
		watched := n.Code == reasons.NoDoneFile && (s.env.Ordered || s.doneHistory.wasHeld(n.Path))
		if n.Rejected == "" || watched {
			possible, infos = append(possible, n), append(infos, regular[i])
		} else if err := s.releaseClaim(ctx, n); err != nil {
			s.filter.reject(n.Path, rejection{reasons.Other, "claimed under earlier settings, and the claim cannot be released; restore the file's original name manually"})
			s.env.Log.Debug("cannot release claim", "file", Text(n.At), "error", err)
		}
	}
	infos, err = statListed(ctx, s.server, s.join(dir), infos)
	if errors.Is(err, sdk.ErrTruncated) && len(infos) == len(possible) {
		s.truncation = fmt.Errorf("list %s: %w", Text(s.join(dir)), err)
	} else if err != nil {
		return nil, nil, unreachable(fmt.Errorf("list %s: %w", Text(s.join(dir)), err))
	}
	for i, n := range possible {
		info := infos[i]
		if info == nil || !info.Mode().IsRegular() {
			continue // removed or replaced since the listing
		}
		if s.filter.hidesFile(n, info) {
			s.filter.reject(n.Path, rejection{reasons.Hidden, reasonHidden})
			continue
		}
		if info.Size() > 0 {
			s.sized.Store(true)
		}
		l := newListed(n.Path, n.At, info)
		l.pending = n.Rejected != ""
		l.guarded = s.isGuarded(n.At, info)
		l.delay = s.writeDelay(info)
		taken = append(taken, l)
	}
	return taken, below, nil
}

// unreachable marks an error that affects the whole directory.
func unreachable(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = fmt.Errorf("%w; check the directory property", err)
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%w; check the user's permissions on the directory", err)
	case isCounted(err):
		return err
	}
	return sdk.Disconnected(err)
}

func (s *source) item(l listed, now time.Time) sdk.Item {
	versioned := s.versioned(l)
	key, version := s.Taking.Identity(s.Keys.Path(s.join(l.name)), versioned, now)
	properties := map[string]string{
		s.Protocol + ".name":      Text(path.Base(l.name)),
		s.Protocol + ".path":      Text(l.name),
		s.Protocol + ".directory": Text(s.shown(path.Dir(s.join(l.name)))),
	}
	if l.size >= 0 {
		properties[s.Protocol+".size"] = strconv.FormatInt(l.size, 10)
	}
	if !l.modified.IsZero() {
		properties[s.Protocol+".modified"] = l.modified.UTC().Format(time.RFC3339Nano)
	}
	wait := s.stableFor(l)
	return sdk.Item{
		Key:        key,
		Record:     Text(l.name),
		Context:    properties,
		Size:       s.sizeOf(l, versioned),
		SizeIs:     s.SizeIs,
		Kept:       s.Taking.AfterDelivery == AfterKeep,
		Recurring:  s.Taking.RetakeInterval.D() > 0,
		StableFor:  wait,
		WaitsAlone: wait > shortWait,
		Version:    version,
		Handle:     l,
	}
}

func (s *source) shown(path string) string {
	if s.NativePath == nil {
		return path
	}
	return s.NativePath(path)
}

func listedOf(item sdk.Item) (listed, error) {
	l, ok := item.Handle.(listed)
	if !ok {
		return listed{}, fmt.Errorf("item %s was not listed by this location", item.Key)
	}
	return l, nil
}
