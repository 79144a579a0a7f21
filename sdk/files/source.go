package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Location is a receive location of an adapter that has a [FileSystem].
type Location struct {
	// Protocol begins the names of the context properties: smb that of smb.name.
	Protocol string
	// Directory to read.
	Directory string
	Selection Selection
	Taking    Taking
	// IgnoresCase: the server takes two names for one that differ in letter case alone.
	IgnoresCase bool
	// SizeIs says how far the sizes of listings can be relied on. [sdk.Listed], the default, is
	// for servers that may tell none or wrong ones: a file is read to its end, and where that
	// is not the listed one, the end is looked for again before the file is delivered.
	SizeIs sdk.SizeKind
	// IgnoreSizes takes files also that have less than the listed size.
	IgnoreSizes bool
	// GivesOnce says that the server may be a mailbox that gives each file once: a file that is
	// gone when it was read whole is delivered.
	GivesOnce bool
	// Near says that looks cost next to nothing. A file is looked at before each reading then,
	// and not before the long ones alone.
	Near bool
	// Far says that a look costs about as much as a small file. One that was read whole, and had
	// its listed size, is then looked at once more only, when it is settled.
	Far bool
	// TimePrecision is that of the times that the server tells, if it matters: a file whose time was
	// another one not long before may have two versions of the same size and time. A reading that
	// breaks off is then gone on with only where stable_for rules that out.
	TimePrecision time.Duration
	// Marker is the name of a file that must be in Directory, if it is set: a guard against a
	// file system that is not mounted.
	Marker string
	// Keys makes the item keys of an adapter whose released versions made keys of another form.
	Keys Keys
}

// SuspendedAt is where a suspended file lies: see [sdk.SuspendedAt].
const SuspendedAt = "at its source, untouched: {{item.key}}"

// Keys makes the keys of files. The ledger knows delivered files by them, so they have to stay.
type Keys struct {
	// Path is the text of a path. Default: [Text].
	Path func(path string) string
	// Version tells one version of a file from others: path is a text already. Default: path,
	// size and time with bars between.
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
	// found caches the directories that were listed to find missing files. It is nil where each
	// file is looked for separately.
	found map[string][]fs.FileInfo
}

// location is shared by all connections of a receive location: claims, and what the server's
// replies have shown of its behaviour.
type location struct {
	Location
	env    sdk.Env
	filter *Filter
	claims *Claims
	// sized is set once the server has told the size of a file. Else 0 says nothing.
	sized   atomic.Bool
	ends    ends
	seen    firstSeen
	retakes retakeOrder
	// last has the items of the last listing, by name.
	last map[string]sdk.Item
	// settling has the files that are to be settled together, or nil.
	settling *settleQueue
	// archive has the known directories of move_to.
	archive Made
}

var (
	_ sdk.PolledSource = (*source)(nil)
	_ sdk.Examiner     = (*source)(nil)
)

// NewSource makes the location's source. It takes files that have stopped growing, makes sure
// that one version of each was read whole, and deletes or moves none but that. It closes the
// server.
func NewSource(l Location, server FileSystem, env sdk.Env) (sdk.PolledSource, error) {
	filter, err := l.Selection.Filter()
	if err != nil {
		return nil, err
	}
	if l.Keys.Path == nil {
		l.Keys.Path = Text
	}
	if l.Keys.Version == nil {
		l.Keys.Version = versionText
	}
	s := &source{location: &location{Location: l, env: env, filter: filter, claims: NewClaims(env)}, server: server}
	if _, ok := server.(Sessions); ok {
		s.settling = newSettleQueue()
	}
	return s, nil
}

// on is the location on one connection.
func (s *source) on(server FileSystem) *source { return &source{location: s.location, server: server} }

// Close implements [sdk.PolledSource].
func (s *source) Close() error { return s.server.Close() }

// listed is the version of a file that was in a listing: the Handle of its item.
type listed struct {
	name     string    // its path in the directory
	at       string    // the path where it is, another one if it is claimed
	size     int64     // -1: not known
	modified time.Time // zero: not known
	coarse   bool      // modified is known to the minute alone, or to the day
}

// file is what the filter wants to know.
func (l listed) file() File {
	return File{Name: l.name, Size: l.size, Modified: l.modified, Claimed: l.at != l.name}
}

// is reports whether the server's file is still this version. Facts that the server does not tell
// are not compared.
func (l listed) is(info fs.FileInfo) bool {
	if !info.Mode().IsRegular() || info.Size() != l.size && info.Size() >= 0 && l.size >= 0 {
		return false
	}
	now, was := info.ModTime(), l.modified
	if l.coarse || isCoarse(info) {
		now, was = now.Truncate(time.Minute), was.Truncate(time.Minute)
	}
	return now.Equal(was) || now.IsZero() || was.IsZero()
}

func (s *source) join(name string) string { return path.Join(s.Directory, name) }

// versioned returns the file's path together with the facts that distinguish its versions.
//
// The result must not depend on how the server words the time. LIST omits the hour for files older
// than half a year, so the key of a file that is kept has only the day. A file that is deleted or
// moved does not get that old here, and the minute distinguishes it from its successor.
func (s *source) versioned(l listed) string {
	modified := l.modified
	if l.coarse && !modified.IsZero() && s.Taking.AfterDelivery == AfterKeep {
		// The day in the server's time zone: a time that is told without the hour is midnight there.
		year, month, day := modified.Date()
		modified = time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	return s.Keys.Version(s.Keys.Path(s.join(l.name)), l.size, modified)
}

// path is where the file is now.
func (s *source) path(l listed) string { return s.join(s.claims.Now(l.name, l.at, s.versioned(l))) }

// List returns the regular files that the filter takes. Links are left alone: they may point
// anywhere, and deleting one does not delete what was delivered.
func (s *source) List(ctx context.Context) (items []sdk.Item, err error) {
	err = session(ctx, s.server, true, func(on FileSystem) (bool, error) {
		items, err = s.on(on).list(ctx)
		return true, err
	})
	return items, err
}

func (s *source) list(ctx context.Context) ([]sdk.Item, error) {
	now := time.Now()
	list := func() ([]listed, error) { return s.walk(ctx, now) }
	if s.Taking.Claim {
		once := list
		list = func() ([]listed, error) { return Steady(s.claims, once, listed.file) }
	}
	taken, err := list()
	if err != nil {
		return nil, err
	}
	s.ends.keep(taken, s.versioned)
	Sort(s.filter, taken, listed.file)
	if interval := s.Taking.RetakeInterval.D(); interval > 0 {
		s.retakes.sort(taken, now, interval)
	}
	items, last := make([]sdk.Item, len(taken)), make(map[string]sdk.Item, len(taken))
	retold := s.retold(taken)
	for i, l := range taken {
		var same bool
		if items[i], same = retold[l.name]; !same {
			items[i] = s.again(l, now)
		}
		last[l.name] = items[i]
	}
	s.last = last
	return items, nil
}

// again returns the file's item from the last listing if the file has not changed, as most files of
// a directory that keeps its files. Otherwise it returns a new item.
func (s *source) again(l listed, now time.Time) sdk.Item {
	if item, ok := s.last[l.name]; ok && item.Handle == l && s.Taking.RetakeInterval == 0 && item.Size == l.size && !s.ends.any() {
		return item
	}
	return s.item(l, now)
}

// walk returns the files that the filter takes from the directory and its subdirectories.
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
		taken = append(taken, found...)
		return below, err
	}, func(string) bool { return false })
	return taken, err
}

// isArchive reports whether the directory is the one of move_to, however that is called: what
// lies there has been delivered.
func (s *source) isArchive(ctx context.Context, dir string) (bool, error) {
	archive := s.Taking.Archive(s.Directory)
	if archive == "" {
		return false, nil
	}
	same, err := s.sameDirectory(ctx, s.join(dir), archive)
	switch {
	case err != nil:
		return false, outOfReach(fmt.Errorf("look for move_to: %w", err))
	case same && dir == "":
		return false, sdk.Disconnected(fmt.Errorf("move_to leads to %s, which is the directory that is read: files would be taken again; name another one", archive))
	}
	return same, nil
}

func (s *source) sameDirectory(ctx context.Context, a, b string) (bool, error) {
	if c, ok := s.server.(DirectoryComparer); ok {
		return c.SameDirectory(ctx, a, b)
	}
	return a == b || s.IgnoresCase && strings.EqualFold(a, b), nil
}

// read returns what a directory holds.
func (s *source) read(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	if dir == "" && s.Marker != "" {
		if err := reachable(ctx, s.server, s.Directory, s.Marker); err != nil {
			return nil, err
		}
	}
	entries, err := s.server.List(ctx, s.join(dir))
	if dir != "" && errors.Is(err, fs.ErrNotExist) {
		// The subdirectory was removed since its parent was listed, unless the whole directory is
		// out of reach.
		return nil, reachable(ctx, s.server, s.Directory, s.Marker)
	}
	if err != nil {
		return nil, outOfReach(fmt.Errorf("list %s: %w", Text(s.join(dir)), err))
	}
	return entries, nil
}

// sift returns the files of one directory that the location takes, and the subdirectories.
func (s *source) sift(ctx context.Context, dir string, entries []fs.FileInfo, now time.Time) (taken []listed, below []string, err error) {
	if s.GivesOnce {
		s.seen.list(path.Clean(dir), entries, now)
	}
	left := "it is a link, or no regular file"
	if s.Marker != "" {
		left = "it is the marker, a link, or no regular file"
	}
	var names []string
	var regular []fs.FileInfo
	for _, info := range entries {
		switch {
		case info.IsDir():
			below = append(below, info.Name())
		case info.Mode().IsRegular() && (dir != "" || s.Marker == "" || info.Name() != s.Marker):
			names, regular = append(names, info.Name()), append(regular, info)
		default:
			s.filter.Skip(path.Join(dir, info.Name()), left)
		}
	}
	var possible []Name
	infos := regular[:0]
	for i, n := range s.filter.Sift(dir, names, s.claims) {
		if n.Rejected == "" {
			possible, infos = append(possible, n), append(infos, regular[i])
		} else if err := s.giveUpClaim(ctx, n); err != nil {
			s.filter.Skip(n.Path, "claimed under earlier settings, and the claim cannot be given up; rename the file back by hand")
			s.env.Log.Debug("claim not given up", "file", Text(n.At), "error", err)
		}
	}
	if infos, err = look(ctx, s.server, s.join(dir), infos); err != nil {
		return nil, nil, outOfReach(fmt.Errorf("list %s: %w", Text(s.join(dir)), err))
	}
	for i, n := range possible {
		info := infos[i]
		if info == nil || !info.Mode().IsRegular() {
			continue // it is gone, or something else by now
		}
		if info.Size() > 0 {
			s.sized.Store(true)
		}
		l := listed{name: n.Path, at: n.At, size: info.Size(), modified: info.ModTime(), coarse: isCoarse(info)}
		if s.filter.Rejects(l.file(), now) == "" {
			taken = append(taken, l)
		}
	}
	return taken, below, nil
}

// outOfReach marks an error of the directory as a whole.
func outOfReach(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = fmt.Errorf("%w; check directory", err)
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%w; check the user's rights on it", err)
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
		s.Protocol + ".directory": Text(path.Dir(s.join(l.name))),
	}
	if l.size >= 0 {
		properties[s.Protocol+".size"] = strconv.FormatInt(l.size, 10)
	}
	if !l.modified.IsZero() {
		properties[s.Protocol+".modified"] = l.modified.UTC().Format(time.RFC3339Nano)
	}
	return sdk.Item{
		Key:       key,
		Context:   properties,
		Size:      s.sizeOf(l, versioned),
		SizeIs:    s.SizeIs,
		Kept:      s.Taking.AfterDelivery == AfterKeep,
		Recurring: s.Taking.RetakeInterval.D() > 0,
		StableFor: s.stableFor(l),
		Version:   version,
		Handle:    l,
	}
}

// minuteHold is how long a file is held back if its time is known only to the minute. A later file
// with the same name and size then has another key.
const minuteHold = 61 * time.Second

func (s *source) stableFor(l listed) time.Duration {
	stable := s.Taking.StableFor.D()
	if l.coarse && stable > 0 {
		stable = max(stable, minuteHold)
	}
	return stable
}

func listedOf(item sdk.Item) (listed, error) {
	l, ok := item.Handle.(listed)
	if !ok {
		return listed{}, fmt.Errorf("item %s was not listed by this location", item.Key)
	}
	return l, nil
}
