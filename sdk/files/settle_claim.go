package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"

	"github.com/fairlead-io/fairlead/sdk"
)

// claimsLast reports whether files are claimed just before they are deleted or moved; see
// [Location.ClaimToRemove].
func (s *source) claimsLast() bool {
	return s.ClaimToRemove && !s.Taking.Claim && s.Taking.AfterDelivery != AfterKeep
}

// removeUnderClaim deletes or moves a delivered file. A writer may reuse the name at any moment
// after the check that returned checked, so the file is renamed to a claim and checked again. If
// this process dies in between, the next owner lists the claim like any other.
func (s *source) removeUnderClaim(ctx context.Context, w *settlement, checked fs.FileInfo) error {
	l := w.listed
	claimed := s.claims.uniquePath(l.name, s.versioned(l))
	if l.claimed() || len(path.Base(claimed)) > nameMax {
		return s.remove(ctx, l, w.item)
	}
	err := renameAside(ctx, s.server, s.path(l), s.join(claimed))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s.missing(ctx, l, err)
	case isRefusal(err) && !sdk.IsBusy(err): // the directory is full, or the user may only delete
		return s.remove(ctx, l, w.item)
	case err != nil:
		return fmt.Errorf("claim %q: %w", Text(l.name), err)
	}
	l.at = claimed
	if err = s.checkClaimed(ctx, l, checked); err == nil {
		err = s.remove(ctx, l, w.item)
	}
	if err != nil {
		// If the name is taken again, the file stays claimed, and the next listing finds it.
		_ = s.server.Rename(ctx, s.path(l), s.join(l.name), false)
	}
	return err
}

// checkClaimed returns [sdk.Gone] unless the claim has the file that was checked under its own name.
func (s *source) checkClaimed(ctx context.Context, l listed, checked fs.FileInfo) error {
	info, err := s.server.Stat(ctx, s.path(l))
	if err := s.compareStat(ctx, l, info, err); err != nil || os.SameFile(checked, info) {
		return err
	}
	return s.sameContent(ctx, l, info) // some shares do not keep inode numbers
}

func (s *source) remove(ctx context.Context, l listed, item sdk.Item) error {
	if s.Taking.AfterDelivery == AfterMove {
		return s.move(ctx, l, s.path(l), item)
	}
	return s.explainDelete(ctx, l, s.server.Remove(ctx, s.path(l)))
}
