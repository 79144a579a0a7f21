package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// claimFile renames the file to the claimed name, if it does not have that name yet.
func (s *source) claimFile(ctx context.Context, l listed) error {
	claimed, err := s.claims.Path(l.name, s.versioned(l))
	if err != nil {
		return err
	}
	if s.path(l) == s.join(claimed) {
		return nil
	}
	if err := s.renameToClaim(ctx, l, claimed); err != nil {
		return err
	}
	s.claims.Made(claimed)
	return nil
}

func (s *source) renameToClaim(ctx context.Context, l listed, claimed string) (err error) {
	from, to := s.path(l), s.join(claimed)
	// Only this owner uses the claimed name, so a simple existence check is enough. A hard link
	// would be unsafe, because two processes could both link the file.
	if err = isFree(ctx, s.server, to); err == nil {
		err = renameAside(ctx, s.server, from, to)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrExist):
		if info, lookErr := s.server.Stat(ctx, to); lookErr != nil || !l.is(info) {
			return cmp.Or(s.checkUnchanged(ctx, l), err) // reports whether the file or the whole directory is missing
		}
		// An earlier attempt renamed the file, but its reply was lost.
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("claim %q: %w; check the user's permissions on the directory, or set claim: false", Text(l.name), err)
	case err != nil:
		return fmt.Errorf("claim %q: %w", Text(l.name), err)
	}
	return nil
}

// releaseClaim lets other locations adopt a file that this one has claimed and no longer selects.
func (s *source) releaseClaim(ctx context.Context, rejected Name) error {
	to := s.claims.releasedName(rejected)
	if to == "" {
		return nil
	}
	if err := sdk.CheckLease(ctx); err != nil {
		return err
	}
	if err := isFree(ctx, s.server, s.join(to)); err != nil {
		return err
	}
	return renameAside(ctx, s.server, s.join(rejected.At), s.join(to))
}

// checkUnchanged compares a file with its listing. It returns [sdk.Gone] if the file is missing
// or has changed.
func (s *source) checkUnchanged(ctx context.Context, l listed) (err error) {
	defer func() {
		if sdk.IsGone(err) {
			s.claims.Forget(l.name, s.versioned(l))
		}
	}()
	info, err := s.server.Stat(ctx, s.path(l))
	return s.compareStat(ctx, l, info, err)
}

// compareStat interprets the result of Stat for a listed file.
func (s *source) compareStat(ctx context.Context, l listed, info fs.FileInfo, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s.missing(ctx, l, err)
	case err != nil:
		return fmt.Errorf("stat %q: %w", Text(l.name), err)
	case !l.is(info):
		return sdk.Gone(fmt.Errorf("file %q has changed since it was listed", Text(l.name)))
	}
	return nil
}

// missing interprets a "not found" error. The file is [sdk.Gone] unless the directory is
// unreachable, the server still lists the file, or a claim has renamed it.
func (s *source) missing(ctx context.Context, l listed, err error) error {
	dir := path.Dir(s.join(l.name))
	entries, known := s.found[dir]
	if !known {
		if err := checkReachable(ctx, s.server, s.Directory, s.Marker); err != nil {
			return err
		}
		var listErr error
		switch entries, listErr = s.server.List(ctx, dir); {
		case errors.Is(listErr, sdk.ErrTruncated):
			return Refused(sdk.Busy(fmt.Errorf("cannot confirm that %q no longer exists: %w", Text(l.name), listErr)))
		case listErr != nil && !errors.Is(listErr, fs.ErrNotExist):
			return fmt.Errorf("list the directory of %q: %w", Text(l.name), listErr)
		}
		if s.found != nil {
			s.found[dir] = entries
		}
	}
	// Some servers use the same reply for "not found" and "permission denied".
	at := path.Base(s.path(l))
	if slices.ContainsFunc(entries, func(e fs.FileInfo) bool { return e.Name() == at && e.Mode().IsRegular() }) {
		return Refused(fmt.Errorf("the server lists %q in %s but denies access to it; check its permissions: %v", Text(at), Text(dir), err))
	}
	names := func(yield func(string) bool) {
		for _, e := range entries {
			if !yield(e.Name()) {
				return
			}
		}
	}
	if s.claims.Hold(names, l.name, s.versioned(l)) {
		s.claims.lost(l.name, s.versioned(l)) // the next attempt uses the listed name
		return fmt.Errorf("file %q is claimed under another name and will be looked up again: %w", Text(l.name), err)
	}
	mayBeBack := l.claimed() && s.claimsLast()
	if mayBeBack && slices.Contains(slices.Collect(names), path.Base(l.name)) {
		return fmt.Errorf("file %q is no longer claimed and will be looked up again: %w", Text(l.name), err)
	}
	return sdk.Gone(fmt.Errorf("file %q no longer exists", Text(l.name)))
}
