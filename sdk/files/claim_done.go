package files

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// claimGroup claims l and the other files of its group, if any. A claim frees a file's name for the next
// upload, which the old done file must not release, so there are three steps:
//
//  1. Each file gets a provisional claim, which records the version of the done file.
//  2. The done file is retired. Doing that first would let a writer that waits for it to disappear
//     overwrite an unclaimed file.
//  3. Each claim is made final. Any done file next to a final claim belongs to a later upload.
//
// No file is read or settled under a provisional claim, so a successor can always finish these
// steps. Claims of older releases, which kept the done file until delivery, count as provisional.
func (s *source) claimGroup(ctx context.Context, l listed) error {
	g := l.group
	if g == nil {
		return s.claimFile(ctx, l)
	}
	unlock, err := s.doneLocks.Lock(ctx, g.done.name)
	if err != nil {
		return err
	}
	defer unlock()
	if isFinalClaim(s.path(l)) {
		return nil
	}
	if err := s.checkGroup(ctx, l); err != nil {
		return err
	}
	var claimed []listed
	for _, member := range g.mine {
		if s.filter.tooLarge(member.size) {
			continue
		}
		switch at, err := s.claimProvisionally(ctx, member, g.tag()); {
		case err == nil:
			g.use.take(member)
			member.at = at
			claimed = append(claimed, member)
		case member.at == l.at:
			return err
		case sdk.IsGone(err): // l itself is not gone
			return changedSinceListing(member)
		case !sdk.IsPermanent(err): // a file that can never be claimed must not block the others
			return err
		}
	}
	if err := s.retireDoneFile(ctx, g); err != nil {
		return err
	}
	for _, member := range claimed {
		// Another file's claim is retried when that file is opened.
		if err := s.claimFile(ctx, member); err != nil && s.versioned(member) == s.versioned(l) {
			return err
		}
	}
	return nil
}

// checkGroup returns an error if a file that would be claimed with l may be incomplete.
func (s *source) checkGroup(ctx context.Context, l listed) error {
	g := l.group
	remains, err := s.remains(ctx, g.done)
	if err != nil {
		return err
	}
	for _, member := range g.mine {
		switch {
		case member.claimed(), s.filter.tooLarge(member.size):
		case member.name != l.name && slices.Contains(g.unstable, member.name): // the SDK checks l itself
			return g.waitFor(member)
		case member.trailing && !remains:
			// A slow listing may have seen both a done file that is now retired and the next upload.
			return changedSinceListing(g.done)
		}
	}
	return nil
}

// claimProvisionally claims a file if it is unchanged, and returns its new path.
func (s *source) claimProvisionally(ctx context.Context, l listed, doneTag string) (string, error) {
	if now := s.claims.Now(l.name, l.at, s.versioned(l)); now != l.name {
		return now, nil
	}
	at, err := s.claims.provisionalPath(l.name, s.versioned(l), doneTag)
	if err != nil {
		return "", err
	}
	if err := s.checkUnchanged(ctx, l); err != nil {
		if errors.Is(isFree(ctx, s.server, s.join(at)), fs.ErrExist) {
			return at, nil // renamed by an earlier attempt
		}
		return "", err
	}
	return at, s.renameToClaim(ctx, l, at)
}
