package files

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// Reasons for holding a file that its done file does not release.
var (
	reasonStaleDone = rejection{reasons.StaleDone, reasons.StaleDoneText}
	reasonRewriting = rejection{reasons.Other, "still being written after its done file; waiting for a new done file"}
)

// timeResolution is the precision of most servers' timestamps.
const timeResolution = time.Second

// doneGroup is a done file and its data files, as of one listing. A done file releases one version
// of each file. A file that is newer than it must first pass the wait of a file without a done
// file. The done file is retired when the location has taken its files, by claiming them or else by
// removing them after delivery.
type doneGroup struct {
	done listed
	use  *doneUse
	// files are all that the done file applies to. Of those it releases, this location selects
	// mine, and others need a handover. held names the rest.
	files, mine, others []listed
	held                []string
	// unstable names the released files that have not passed stable_for and min_age.
	unstable []string
}

// tag identifies the version of the done file.
func (g *doneGroup) tag() string {
	return versionOf(versionText("", g.done.size, g.done.modified))
}

// isNewer reports whether done_file_time: compare holds a file.
func (s *source) isNewer(l listed, g *doneGroup) bool {
	if g.use.times != doneTimeCompare {
		return false
	}
	made, handover := parseHandover(path.Base(g.done.name))
	// Without a claim, a handover by name can outlive its file and meet the next upload.
	usedOnce := s.Taking.Claim || strings.Contains(made.version, handoverTag(l))
	if handover && usedOnce {
		return false // the location that wrote the handover has compared the times
	}
	return g.use.lag(l) > max(s.allowForTimestamps(l, s.Taking.StableFor.D()), timeResolution)
}

// claimedEarlier reports whether a provisional claim shows that the done file belongs to an earlier
// upload of l.
func (g *doneGroup) claimedEarlier(l listed) bool {
	return slices.ContainsFunc(g.files, func(earlier listed) bool {
		if !earlier.claimed() || earlier.name != l.name {
			return false
		}
		made, _ := parseClaim(path.Base(earlier.at))
		return made.doneTag == g.tag() || g.done.modified.IsZero() || g.use.lag(l) > 0
	})
}

// applyDoneFiles assigns the selected files of a directory to their groups, and marks those that
// wait for a done file. entries is the directory's listing.
func (s *source) applyDoneFiles(ctx context.Context, dir string, entries []fs.FileInfo, selected []listed, now time.Time) error {
	byPath := make(map[string]*listed, len(selected))
	for i, l := range selected {
		byPath[l.at] = &selected[i]
	}
	groups, err := s.doneGroups(ctx, dir, entries, byPath)
	if err != nil {
		return unreachable(fmt.Errorf("list %s: %w", Text(s.join(dir)), err))
	}
	for _, g := range groups {
		s.releaseFiles(g, byPath, now)
		s.sweepDoneFile(ctx, g)
	}
	for i := range selected {
		switch l := &selected[i]; {
		case l.group == nil && !l.claimed():
			reason := s.filter.done.missing(path.Base(l.name))
			if s.doneHistory.wasHeld(l.name) { // its done file was retired with a sibling
				reason = s.doneHistory.hold(*l)
			}
			s.filter.reject(l.name, reason)
			l.pending = true
		case s.Taking.AfterDelivery == AfterKeep && !s.env.Examining:
			// Omitting a held file would erase the record of its delivery, so Open refuses it instead.
			l.group = nil
		case l.held:
			s.filter.reject(l.name, s.doneHistory.hold(*l))
			l.pending = true
		}
	}
	return nil
}

// releaseFiles applies the rule to a group's files, and records the result in the selected ones.
func (s *source) releaseFiles(g *doneGroup, selected map[string]*listed, now time.Time) {
	minAge := s.Selection.MinAge.D()
	for _, l := range g.files {
		l.trailing = g.use.lag(l) > 0
		held := !l.claimed() && (s.isNewer(l, g) || g.claimedEarlier(l))
		unstable := false
		if !l.claimed() && !held {
			age, replaced := g.use.observe(l, now, max(s.stableFor(l), minAge, timeResolution))
			young := minAge > 0 && now.Sub(l.modified) < minAge
			held = replaced
			unstable = young || age < s.stableFor(l)
		}
		own := selected[l.at]
		inGroup := own != nil && own.group == nil
		if inGroup {
			own.group = g
			own.held = held
			own.trailing = l.trailing
		}
		if unstable && !held {
			g.unstable = append(g.unstable, l.name)
		}
		switch {
		case held:
			g.held = append(g.held, l.name)
		case inGroup:
			g.mine = append(g.mine, l)
		case own == nil && !l.claimed():
			g.others = append(g.others, l)
		}
	}
}

// doneGroups returns the groups that concern this location, with their files. Handovers come last,
// because a file belongs to its first group.
func (s *source) doneGroups(ctx context.Context, dir string, entries []fs.FileInfo, selected map[string]*listed) ([]*doneGroup, error) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e fs.FileInfo) bool { return !e.Mode().IsRegular() })
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	index := s.filter.done.among(names)
	sharing := map[string][]string{}
	for _, base := range names {
		for _, done := range index.usedBy(base) {
			sharing[done] = append(sharing[done], base)
		}
	}
	isSelected := func(base string) bool { return selected[path.Join(dir, base)] != nil }
	inherits := s.removesDoneLast() && s.doneHistory.previous == nil && len(s.facts.saved) > 0
	mayBeLeftOver := func(base string) bool {
		return inherits && s.filter.done.is(base) && !slices.ContainsFunc(sharing[base], isSelected)
	}
	var doneNames, handovers []string
	needsStat := map[string]bool{}
	for _, base := range names {
		made, handover := parseHandover(base)
		unretired := s.doneHistory.listed(path.Join(dir, base))
		if len(sharing[base]) == 0 && s.filter.done.is(base) {
			s.doneHistory.alone[path.Join(dir, base)] = true
		}
		switch {
		case handover && (made.process != s.filter.done.tag() || made.version == usedUp):
			continue
		case handover:
			handovers = append(handovers, base)
		case unretired, mayBeLeftOver(base), slices.ContainsFunc(sharing[base], isSelected):
			doneNames = append(doneNames, base)
		default:
			continue
		}
		needsStat[base] = true
		for _, file := range sharing[base] {
			needsStat[file] = !isSelected(file)
		}
	}
	known, err := s.statEntries(ctx, dir, slices.DeleteFunc(entries, func(e fs.FileInfo) bool { return !needsStat[e.Name()] }))
	if err != nil {
		return nil, err
	}
	maps.Copy(known, selected)
	var groups []*doneGroup
	for _, base := range append(doneNames, handovers...) {
		done := known[path.Join(dir, base)]
		if done == nil {
			continue
		}
		g := &doneGroup{done: *done}
		for _, file := range sharing[base] {
			if l := known[path.Join(dir, file)]; l != nil && doneCovers(base, *l) {
				g.files = append(g.files, *l)
			}
		}
		times := s.Selection.DoneFileTime
		if times == "" && s.doneHistory.isLeftover(*done, g.files) {
			times = doneTimeCompare
		}
		g.use = s.doneHistory.useOf(*done, s.Taking.AfterDelivery == AfterKeep, times)
		if mayBeLeftOver(base) && s.facts.saved[s.usedFact(*done)] {
			g.use.leftOver.Store(true)
		}
		groups = append(groups, g)
	}
	return groups, nil
}

// statEntries returns the entries that still exist, by their current paths.
func (s *source) statEntries(ctx context.Context, dir string, entries []fs.FileInfo) (map[string]*listed, error) {
	infos, err := statListed(ctx, s.server, s.join(dir), slices.Clone(entries))
	if err != nil {
		return nil, err
	}
	known := make(map[string]*listed, len(infos))
	for i, info := range infos {
		if info == nil {
			continue
		}
		at := path.Join(dir, entries[i].Name())
		l := newListed(at, at, info)
		l.guarded = s.isGuarded(at, info)
		if s.trustsChangeTimes() {
			l.changed = s.ChangeTime(info)
		}
		if made, ok := parseClaim(entries[i].Name()); ok && made.location != handoverLocation {
			l.name = path.Join(dir, made.name)
		}
		known[at] = &l
	}
	return known, nil
}

// trustsChangeTimes reports whether a done file that is new in this listing counts from its change
// time. At startup, it may instead be left over from a crash between the removal of its file and its own.
func (s *source) trustsChangeTimes() bool {
	maybeUsed := s.removesDoneLast() && s.doneHistory.previous == nil
	return s.ChangeTime != nil && !maybeUsed
}

func (s *source) removesDoneLast() bool {
	return !s.Taking.Claim && s.Taking.AfterDelivery != AfterKeep
}
