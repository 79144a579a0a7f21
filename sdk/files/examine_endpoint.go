package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// Examine implements [sdk.Examiner].
func (s *source) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := examineServer(ctx, s.server, x); err != nil {
		return err
	}
	if _, err := examineDirectory(ctx, s.server, x, s.Directory, s.Taking.AfterDelivery != AfterKeep); err != nil {
		return err
	}
	items, err := s.filter.Examine(ctx, x, s.Protocol, s.List)
	if err == nil {
		err = s.examineChanges(ctx, x, items)
	}
	if err != nil {
		return err
	}
	s.examineWait(ctx, x)
	if s.Taking.AfterDelivery == AfterMove {
		x.Step("move_to", s.Taking.Archive(s.Directory)+" (created if missing)")
	}
	return s.examineRights(ctx, x, items)
}

const (
	// relistDelay is the pause between the two listings of an examination. It exceeds the
	// one-second resolution of server timestamps.
	relistDelay = 1100 * time.Millisecond
	// clockSpread is the maximum spread of modification times that a server takes from its clock
	// during one listing. zoneMax is the maximum offset between that clock and ours, including
	// time zones.
	clockSpread, zoneMax = 2 * time.Second, 26 * time.Hour
)

// examineChanges warns about files that change between two listings, because they are never
// picked up. Some servers report the current time as every file's modification time. The second
// listing happens only if the first suggests such a server.
func (s *source) examineChanges(ctx context.Context, x *sdk.Examination, items []sdk.Item) error {
	var first, last time.Time
	before := make(map[string]listed, len(items))
	for _, item := range items {
		l, err := listedOf(item)
		unaffected := item.StableFor == 0 || l.modified.IsZero()
		if err != nil || unaffected {
			return err
		}
		if first.IsZero() || l.modified.Before(first) {
			first = l.modified
		}
		if l.modified.After(last) {
			last = l.modified
		}
		before[l.name] = l
	}
	realTimes := len(items) == 0 || last.Sub(first) > clockSpread || time.Since(first).Abs() > zoneMax
	if realTimes || !pause.For(ctx, relistDelay) {
		return context.Cause(ctx)
	}
	again, err := s.List(ctx)
	if err != nil {
		return err
	}
	for _, item := range again {
		l, err := listedOf(item)
		if err != nil {
			return err
		}
		was, known := before[l.name]
		was.group = l.group // each listing has its own
		was.guarded = l.guarded
		if known && was != l {
			x.Warn("%s has a different time or size in each listing: either it is being written, or the server reports the current time for every file, in which case no file is ever picked up; set stable_for: 0s for such a server", Text(l.name))
			break
		}
	}
	return nil
}

// maxReadChecks limits the number of files checked for read permission.
const maxReadChecks = 100

// examineRights checks for permission to read the files and to apply after_delivery.
func (s *source) examineRights(ctx context.Context, x *sdk.Examination, items []sdk.Item) error {
	taken := make([]listed, min(len(items), maxReadChecks))
	for i := range taken {
		var err error
		if taken[i], err = listedOf(items[i]); err != nil {
			return err
		}
	}
	settles := s.Taking.AfterDelivery != AfterKeep
	if e, ok := s.server.(SelfExaminer); ok {
		if !settles || len(taken) == 0 {
			return nil
		}
		needed := map[Right]bool{MayDelete: s.Taking.AfterDelivery == AfterDelete, MayRename: s.Taking.AfterDelivery == AfterMove || s.Taking.Claim}
		maps.DeleteFunc(needed, func(_ Right, is bool) bool { return !is })
		return e.ExamineRights(ctx, x, s.join(taken[0].at), slices.Sorted(maps.Keys(needed)))
	}
	if settles {
		if err := examineRights(ctx, s.server, x, s.Directory, []Right{MayCreate}); err != nil {
			return err
		}
	}
	rights, ok := s.server.(PermissionChecker)
	for _, l := range taken {
		if !ok {
			break
		}
		if err := rights.MayRead(s.join(l.at)); err != nil {
			x.Warn("%s cannot be read: %v", Text(l.name), err)
		}
	}
	return nil
}

// examineRights records the user's permissions on a path, if the server can report them without
// a trial operation.
func examineRights(ctx context.Context, server FileSystem, x *sdk.Examination, path string, needed []Right) error {
	if e, ok := server.(SelfExaminer); ok {
		return e.ExamineRights(ctx, x, path, needed)
	}
	rights, ok := server.(PermissionChecker)
	if !ok {
		return nil
	}
	if err := rights.MayWrite(path); err != nil {
		x.Warn("this user cannot write to %s: %v", path, err)
	} else {
		x.Step("rights", "this user can write to "+path)
	}
	return nil
}

// Examine implements [sdk.Examiner].
func (k *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	final := Fixed(k.Directory)
	uploads := final
	if k.TemporaryDirectory != "" {
		uploads = k.TemporaryDirectory
	}
	if err := examineServer(ctx, k.server, x); err != nil {
		return err
	}
	if k.Marker != "" {
		if err := checkReachable(ctx, k.server, final, k.Marker); err != nil {
			return err
		}
	}
	for _, dir := range []string{final, uploads} {
		missing, err := examineDirectory(ctx, k.server, x, dir, true)
		if missing && k.Placement.CreateDirectories {
			x.Step("directory", dir+" does not exist and would be created")
			return nil
		}
		if missing {
			return fmt.Errorf("%w, or set create_directories: true", err)
		}
		if err == nil {
			err = examineRights(ctx, k.server, x, dir, []Right{MayCreate})
		}
		if err != nil {
			return err
		}
		if final == uploads {
			break
		}
	}
	if k.DirectUpload && x.WriteTest() {
		return k.testDirectUpload(ctx, x, final)
	}
	return WriteTest(x, uploads, final, func(path string) error {
		file, err := k.server.Create(ctx, path)
		if err != nil {
			return cmp.Or(k.explainPhantom(ctx, path), err)
		}
		_, err = file.Write([]byte("test\n"))
		return errors.Join(err, file.Close())
	}, func(from, to string) error {
		err := replaceFile(ctx, k.server, from, to, "write-test")
		if isRefusal(err) {
			return fmt.Errorf("%w; %s", err, renameRemedy)
		}
		return err
	}, func(path string) error { return k.server.Remove(ctx, path) })
}

// examineServer records which server the endpoint is connected to.
func examineServer(ctx context.Context, server FileSystem, x *sdk.Examination) error {
	if e, ok := server.(SelfExaminer); ok {
		return e.ExamineServer(ctx, x)
	}
	about, err := describe(ctx, server)
	if err == nil && about != "" {
		x.Step("connect and log in", about)
	}
	return err
}

// examineDirectory records a directory's attributes. Only a write proves write permission:
// servers report the directory's owner but not the identity of the user.
func examineDirectory(ctx context.Context, server FileSystem, x *sdk.Examination, dir string, writes bool) (missing bool, err error) {
	info, err := statDirectory(ctx, server, dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist), unreachable(fmt.Errorf("stat %s: %w", Text(dir), err))
	}
	owned, ok := info.(Owned)
	if !ok {
		x.Step("directory", Text(dir)+" exists")
		return false, nil
	}
	x.Step("directory", fmt.Sprintf("%s, %v, owned by %s", Text(dir), info.Mode(), owned.Owner()))
	if writes && info.Mode().Perm()&0o222 == 0 {
		x.Warn("%s is not writable by any user (%v)", Text(dir), info.Mode())
	}
	return false, nil
}
