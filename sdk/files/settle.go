package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Settle deletes or moves a delivered file if it is unchanged. If the server can handle many files
// at once, the call that gets a connection settles the files of all waiting calls.
func (s *source) Settle(ctx context.Context, item sdk.Item) error {
	l, err := listedOf(item)
	provisional := l.group != nil && l.claimed()
	if s.Taking.Claim && provisional {
		err = s.claimGroup(ctx, l) // only the provisional claim shows that its done file is used up
	}
	if err != nil {
		return err
	}
	w := &settlement{listed: l, item: item, done: make(chan error, 1)}
	if s.settling != nil {
		return s.settleInBatch(ctx, w)
	}
	var outcomes []error
	err = onOneConnection(ctx, s.server, func(ctx context.Context, on FileSystem) (err error) {
		outcomes, err = s.on(on).settle(ctx, []*settlement{w})
		return err
	})
	if err != nil {
		return err
	}
	return outcomes[0]
}

// onOneConnection keeps a pool from waiting or dialing between the check of a file and its removal,
// which would give a writer time to change the file. If the connection breaks, do starts over.
func onOneConnection(ctx context.Context, server FileSystem, do func(context.Context, FileSystem) error) error {
	if pool, ok := server.(*Connections); ok {
		return pool.do(ctx, true, do)
	}
	return do(ctx, server)
}

// isConnectionError reports whether err affects the connection or the server rather than a
// single file.
func isConnectionError(err error) bool {
	return err != nil && !isRefusal(err) && !sdk.IsGone(err) && !sdk.IsBusy(err) && !sdk.IsPermanent(err)
}

// settle returns the outcome for each file, or an error that applies to all of them.
func (s *source) settle(ctx context.Context, work []*settlement) ([]error, error) {
	paths := make([]string, len(work))
	for i, w := range work {
		paths[i] = s.path(w.listed)
	}
	// Calls run concurrently, and a listing is valid only for this one: cache it on a copy.
	s = s.on(s.server)
	s.found = map[string][]fs.FileInfo{}
	infos, errs := statAll(ctx, s.server, paths)
	outcomes := make([]error, len(work))
	var unchanged []int
	for i, w := range work {
		err := s.compareStat(ctx, w.listed, infos[i], errs[i])
		if err == nil {
			err = s.sameEnd(ctx, w.listed)
		}
		if err == nil {
			err = s.sameContent(ctx, w.listed, infos[i])
		}
		if isConnectionError(err) {
			return nil, err
		}
		if outcomes[i] = err; err == nil {
			unchanged = append(unchanged, i)
		}
		if sdk.IsGone(err) {
			s.claims.Forget(w.listed.name, s.versioned(w.listed))
		}
	}
	var err error
	switch {
	case s.claimsLast():
		for _, i := range unchanged {
			outcomes[i] = s.removeUnderClaim(ctx, work[i], infos[i])
		}
	case s.Taking.AfterDelivery == AfterDelete:
		err = s.deleteAll(ctx, paths, work, unchanged, outcomes)
	case s.Taking.AfterDelivery == AfterMove:
		err = s.moveAll(ctx, paths, work, unchanged, outcomes)
	}
	if err != nil {
		return nil, err
	}
	for _, i := range unchanged {
		if l := work[i].listed; outcomes[i] == nil {
			s.claims.Forget(l.name, s.versioned(l))
			s.reads.Remove(s.versioned(l))
			if l.group != nil && !isFinalClaim(paths[i]) { // a final claim has retired its done file
				l.group.use.take(l)
				s.retireIfUnused(ctx, l.group)
			}
		}
	}
	return outcomes, nil
}

// deleteAll deletes the files with these indexes.
func (s *source) deleteAll(ctx context.Context, paths []string, work []*settlement, indexes []int, outcomes []error) error {
	leaving := make([]string, len(indexes))
	for at, i := range indexes {
		leaving[at] = paths[i]
	}
	server := s.server
	if len(work) == 1 { // always, without Sessions
		server = s.ifMatch(work[0].listed.tag)
	}
	for at, err := range removeAll(ctx, server, leaving) {
		i := indexes[at]
		if outcomes[i] = s.explainDelete(ctx, work[i].listed, err); isConnectionError(outcomes[i]) {
			return outcomes[i]
		}
	}
	return nil
}

// explainDelete interprets the result of deleting a file.
func (s *source) explainDelete(ctx context.Context, l listed, err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, fs.ErrNotExist) { // either just deleted, or permission denied
		if missing := s.missing(ctx, l, err); sdk.IsGone(missing) {
			return missing
		}
	}
	return fmt.Errorf("delete %s: %w%s", Text(s.path(l)), err, permissionHint(err))
}

func (s *source) moveAll(ctx context.Context, paths []string, work []*settlement, indexes []int, outcomes []error) error {
	for _, i := range indexes {
		if outcomes[i] = s.move(ctx, work[i].listed, paths[i], work[i].item); isConnectionError(outcomes[i]) {
			return outcomes[i]
		}
	}
	return nil
}

// move moves a file to the place given by move_to. It never overwrites an existing file there.
func (s *source) move(ctx context.Context, l listed, from string, item sdk.Item) error {
	to, base := s.Taking.Target(s.Directory, l.name, item, time.Now())
	if s.WindowsNames && base != path.Base(l.name) {
		base = windowsName(base)
	}
	if err := s.archive.Ensure(to, func() error { return makeDirectory(ctx, s.server, to) }); err != nil {
		return fmt.Errorf("move %q: move_to: %w%s", Text(l.name), err, permissionHint(err))
	}
	if same, err := s.sameDirectory(ctx, path.Dir(from), to); err != nil {
		return fmt.Errorf("check move_to: %w", err)
	} else if same {
		return Refused(fmt.Errorf("move %q: move_to resolves to the directory that already contains the file", Text(l.name)))
	}
	target := path.Join(to, base)
	_, err := renameFree(ctx, s.ifMatch(l.tag), from, target)
	if errors.Is(err, fs.ErrExist) {
		target, err = s.moveToFallback(ctx, l, from, target, item.Key)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return Refused(fmt.Errorf("move %s to %s: %w", Text(s.join(l.name)), Text(to), ErrTaken))
	}
	s.archive.Forget(to)
	return fmt.Errorf("move %s to %s: %w%s", Text(s.join(l.name)), Text(target), err, permissionHint(err))
}

// moveToFallback moves a file whose usual target is taken, and returns the path that it tried.
func (s *source) moveToFallback(ctx context.Context, l listed, from, taken, key string) (target string, err error) {
	dir, base := path.Split(taken)
	// A move by link or copy that an earlier release started must end under the same name.
	target = dir + formerMarked(base, key)
	switch err := isFree(ctx, s.server, target); {
	case err == nil:
		target = dir + Marked(base, key)
	case !errors.Is(err, fs.ErrExist):
		return target, err
	}
	_, err = renameFree(ctx, s.ifMatch(l.tag), from, target)
	return target, err
}

func permissionHint(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "; check the user's permissions on the directory, or set after_delivery: keep"
	}
	return ""
}
