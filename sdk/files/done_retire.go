package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// A done file may also release files that this location does not select. It is then renamed to a
// handover instead of being deleted:
//
//	fairlead-claim-done-0-VERSIONS-NAME.claim
//
// A handover is the done file of only those file versions, so it cannot release a later upload.
// A file that is not stable yet is identified by its name until its location claims it.
const (
	handoverLocation  = "done"
	handoverSeparator = "x"
	// usedUp replaces VERSIONS in the name of a done file that cannot be deleted.
	usedUp = "used"
)

func parseHandover(base string) (claim, bool) {
	made, ok := parseClaim(base)
	return made, ok && made.location == handoverLocation
}

func handoverTag(l listed) string {
	return versionOf(versionText(path.Base(l.name), l.size, l.modified) + l.tag)
}

func growingTag(l listed) string { return versionOf(path.Base(l.name)) }

// tag identifies the done_file setting in a handover. A location with another setting cannot tell
// which files still need it.
func (d *doneFiles) tag() string { return versionOf(strings.ToLower(d.text)) }

// doneCovers reports whether a done file or handover applies to this version of a file.
func doneCovers(done string, l listed) bool {
	made, ok := parseHandover(done)
	return !ok || strings.Contains(made.version, handoverTag(l)) || strings.Contains(made.version, growingTag(l))
}

func (s *source) handoverPath(g *doneGroup, tags ...string) string {
	dir, base := path.Split(g.done.name)
	if made, ok := parseHandover(base); ok {
		base = made.name
	}
	return s.join(dir + claim{location: handoverLocation, version: strings.Join(tags, handoverSeparator), process: s.filter.done.tag(), name: base}.String())
}

// retireIfUnused retires a done file if none of this location's files needs it. It asks the server,
// because other nodes may have removed files since the listing. The next listing retries a failure.
func (s *source) retireIfUnused(ctx context.Context, g *doneGroup) {
	unlock, err := s.doneLocks.Lock(ctx, g.done.name)
	if err != nil {
		return
	}
	defer unlock()
	taken := g.use.taken()
	for _, l := range g.mine {
		if taken[l.at] == "" && isFree(ctx, s.server, s.join(l.at)) != nil {
			return
		}
	}
	if err := s.retireDoneFile(ctx, g); err != nil && !sdk.IsBusy(err) {
		s.env.Log.Warn("cannot remove a done file; retrying at the next poll", "done_file", Text(g.done.name), "error", err)
	}
}

// sweepDoneFile retires a listed done file that has outlived this location's files.
func (s *source) sweepDoneFile(ctx context.Context, g *doneGroup) {
	_, handover := parseHandover(path.Base(g.done.name))
	switch {
	case len(g.mine) > 0, s.truncation != nil, s.env.Examining, s.Taking.AfterDelivery == AfterKeep:
	case sdk.CheckLease(ctx) != nil:
	case handover && len(g.files) == 0:
		if err := removeIfThere(ctx, s.server, s.join(g.done.name)); err != nil {
			s.env.Log.Debug("cannot delete an unused done file", "done_file", Text(g.done.name), "error", err)
		}
	case s.Taking.Claim: // claimGroup retries, and may hold the lock while it waits for this connection
	case g.use.awaitsRetirement():
		s.retireIfUnused(ctx, g)
	}
}

// retireDoneFile deletes or hands over the done file of taken files, unless the next upload has
// rewritten it. The caller holds its lock.
func (s *source) retireDoneFile(ctx context.Context, g *doneGroup) error {
	if g.use.retired.Load() {
		return nil
	}
	tags, err := s.handoverTags(ctx, g)
	if err != nil {
		return err
	}
	if len(tags) > 0 && len(path.Base(s.handoverPath(g, tags...))) > nameMax {
		return nil // the location that takes the last files deletes it
	}
	info, err := s.server.Stat(ctx, s.join(g.done.name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := cmp.Or(err, sdk.CheckLease(ctx)); err != nil {
		return fmt.Errorf("check done file %q: %w", Text(g.done.name), err)
	}
	if !g.done.is(info) {
		if g.use.leftOver.Load() {
			return nil
		}
		for _, name := range slices.AppendSeq(slices.Clone(g.held), maps.Values(g.use.taken())) {
			if err := isFree(ctx, s.server, s.join(name)); errors.Is(err, fs.ErrExist) {
				return nil
			} else if err != nil {
				return fmt.Errorf("stat %q: %w", Text(name), err)
			}
		}
	}
	switch err := s.on(s.ifMatch(tagOf(info))).handOver(ctx, g, tags); {
	case err == nil:
		g.use.retired.Store(true)
	case sdk.IsGone(err): // rewritten since the check
	case isLastingRefusal(err): // after_delivery: move works without permission to delete
		g.use.stuck.Store(true)
		s.env.Log.Warn("cannot remove a done file; the next upload of its files waits until it is written again", "done_file", Text(g.done.name), "error", err)
	default:
		return fmt.Errorf("delete done file %q: %w", Text(g.done.name), err)
	}
	return nil
}

// handoverTags identifies the files that other locations have yet to take.
func (s *source) handoverTags(ctx context.Context, g *doneGroup) (tags []string, err error) {
	for _, l := range g.others {
		unstable := slices.Contains(g.unstable, l.name)
		if unstable && s.Taking.Claim {
			tags = append(tags, growingTag(l))
			continue
		}
		switch remains, err := s.remains(ctx, l); {
		case err != nil:
			return nil, err
		case remains && unstable:
			return nil, g.waitFor(l)
		case remains:
			tags = append(tags, handoverTag(l))
		}
	}
	slices.Sort(tags)
	return tags, nil
}

func (g *doneGroup) waitFor(l listed) error {
	return sdk.Busy(fmt.Errorf("waiting for %q to stop changing, because it shares the done file %q", Text(l.name), Text(g.done.name)))
}

// handOver renames the done file to a handover for these versions, or deletes it if none is needed.
func (s *source) handOver(ctx context.Context, g *doneGroup, tags []string) error {
	from := s.join(g.done.name)
	if len(tags) > 0 {
		to := s.handoverPath(g, tags...)
		switch err := isFree(ctx, s.server, to); {
		case to == from:
			return nil
		case err == nil:
			return s.ignoreIfMissing(ctx, from, renameAside(ctx, s.server, from, to))
		case !errors.Is(err, fs.ErrExist):
			return err
		}
	}
	err := s.ignoreIfMissing(ctx, from, s.server.Remove(ctx, from))
	canOnlyRename := s.Taking.Claim && isLastingRefusal(err)
	if canOnlyRename && renameAside(ctx, s.server, from, s.handoverPath(g, usedUp)) == nil {
		return nil
	}
	return err
}

// remains reports whether a listed file still exists. It returns [sdk.Busy] if the file has changed.
func (s *source) remains(ctx context.Context, l listed) (bool, error) {
	switch info, err := s.server.Stat(ctx, s.join(l.at)); {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("stat %q: %w", Text(l.name), err)
	case !l.is(info):
		return false, changedSinceListing(l)
	}
	return true, nil
}

func changedSinceListing(l listed) error {
	return sdk.Busy(fmt.Errorf("file %q has changed since it was listed; retrying after the next poll", Text(l.name)))
}

// ignoreIfMissing drops a "not found" error if it is true. Some servers also deny access that way.
func (s *source) ignoreIfMissing(ctx context.Context, name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) && isFree(ctx, s.server, name) == nil {
		return nil
	}
	return err
}

func isLastingRefusal(err error) bool {
	return isRefusal(err) && !sdk.IsBusy(err) && !sdk.IsDisconnected(err)
}
