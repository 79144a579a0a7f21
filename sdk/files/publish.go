package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Publish implements [sdk.StagingSink]. It renames the staged file. If a repeated call finds
// that file missing, the marker distinguishes an earlier rename from a cleanup job, which would
// have removed both files.
func (k *sink) Publish(ctx context.Context, m *sdk.Message, receipt string, repeated bool) (sdk.Publication, error) {
	s, err := k.parseReceipt(receipt)
	if err != nil {
		return sdk.Publication{}, err
	}
	if s.id != m.DeliveryID() && s.id != m.ID { // an older adapter stages under the message ID
		return sdk.Publication{}, sdk.Permanent(fmt.Errorf("the receipt belongs to message %s, not to %s", s.id, m.DeliveryID()))
	}
	if err := s.join(m.Marker()); err != nil {
		return sdk.Publication{}, err
	}
	k.note(m.DeliveryID(), func(r *record) { r.history = history{} }) // another process may have staged it
	ctx, report := k.collectAnswer(ctx, m)
	defer report()
	first := !repeated && !m.Attempted
	var result sdk.Publication
	err = k.withReceipt(ctx, s, func(k *sink) (err error) {
		if result, err = k.publishReceipt(ctx, s, m, repeated); err != nil {
			k.dirs.Forget(s.temporary, s.Directory)
		} else if result.Arrival == sdk.Arrived {
			finish(ctx, k.server)
		}
		k.setLeftovers(s.id, err != nil)
		return err
	})
	smooth := first && err == nil
	k.note(s.id, func(r *record) { r.clean = smooth && !s.noted })
	k.retryUnlock(ctx, s)
	return result, err
}

// withReceipt calls do on one connection, with the temporary names that the receipt was issued with.
func (k *sink) withReceipt(ctx context.Context, s *staged, do func(k *sink) error) error {
	return session(ctx, withNames(k.raw, s.names), false, func(on FileSystem) (bool, error) {
		err := do(k.on(on))
		return !isInDoubt(err), k.on(on).isolate(ctx, s.place, err)
	})
}

func (k *sink) publishReceipt(ctx context.Context, s *staged, m *sdk.Message, repeated bool) (sdk.Publication, error) {
	if s.state == stateArrived {
		m.ReportWritten(path.Join(s.Directory, s.Name))
		return sdk.Publication{Arrival: sdk.Arrived}, nil
	}
	interrupted := repeated || k.hasLeftovers(s.id)
	// A checksum file must not be written for a missing file. Without one, the rename itself
	// detects a missing file.
	if interrupted || s.checksum != "" {
		found, err := k.locate(ctx, s)
		if err != nil {
			return sdk.Publication{}, beforeArrival(err)
		}
		if found != foundStaged {
			return k.explainGone(ctx, s, m, found, repeated)
		}
	}
	if interrupted {
		if err := k.cleanUpPublish(ctx, s, false); err != nil {
			return sdk.Publication{}, beforeArrival(err)
		}
	}
	if s.temporary != s.Directory {
		if err := k.makeDirectories(ctx, s.place); err != nil {
			return sdk.Publication{}, beforeArrival(err)
		}
	}
	return k.publish(ctx, s, m, repeated)
}

// publish is the second half of every send with a temporary file.
func (k *sink) publish(ctx context.Context, s *staged, m *sdk.Message, repeated bool) (sdk.Publication, error) {
	err := k.renameToFinal(ctx, s, m, repeated)
	var gone *goneError
	switch {
	case err == nil:
		return k.confirmRename(ctx, s)
	case !errors.As(err, &gone) || gone.path != s.path:
		return sdk.Publication{}, err
	case !repeated && k.isOnlyRenamed(ctx, s):
		return sdk.Publication{}, k.restoreStaged(ctx, s)
	}
	found, err := k.locate(ctx, s)
	switch {
	case err != nil:
		return sdk.Publication{}, inDoubtAfter(err, fmt.Errorf("%s disappeared, and the follow-up check failed: %v", s.path, err))
	case found == foundStaged:
		return sdk.Publication{}, Counted(fmt.Errorf("the server reported %s as missing, but it exists", s.path))
	}
	return k.explainGone(ctx, s, m, found, repeated)
}

// isOnlyRenamed reports whether a rename by link has stopped after its first step. An SMB mount repeats that
// step if its reply was lost, and then reports the file as missing. This proves nothing if an earlier
// Publish knows the name, because a consumer may have deleted its link.
func (k *sink) isOnlyRenamed(ctx context.Context, s *staged) bool {
	if !k.Near || k.OneTemporary {
		return false
	}
	linking, err := k.server.Stat(ctx, s.linking())
	return err == nil && linkCount(linking) <= 1
}

// restoreStaged undoes the first step of a rename by link, and returns the error for the attempt.
func (k *sink) restoreStaged(ctx context.Context, s *staged) error {
	if err := renameAside(ctx, k.server, s.linking(), s.path); err != nil {
		return inDoubtAfter(err, fmt.Errorf("rename %s back: %v", s.linking(), err))
	}
	return sdk.Disconnected(fmt.Errorf("the connection to the share was lost during the rename of %s", s.path))
}

// evidence describes which of a receipt's files are in the temporary directory.
type evidence int

const (
	foundNothing  evidence = iota
	foundStaged            // the staged file
	foundLinking           // the staged file in the middle of a rename by link
	foundMarker            // only the marker
	foundReplaced          // only the marker, under its second name
)

// locate finds the files of a receipt. Wrongly concluding that the staged file is missing would
// lose the message, and "not found" is also what an unmounted share returns, or an FTP server
// that cannot open the file. The file therefore counts as missing only if the directory exists,
// its listing lacks the file, and the file is still absent after the marker was seen.
func (k *sink) locate(ctx context.Context, s *staged) (evidence, error) {
	if there, err := k.exists(ctx, s.path); there || err != nil {
		return foundStaged, err
	}
	for _, dir := range slices.Compact([]string{s.temporary, s.Directory}) {
		if err := k.checkDirectory(ctx, dir); err != nil {
			return foundNothing, err
		}
	}
	if !s.hasReceipt() {
		return foundNothing, nil
	}
	if err := k.checkUnlisted(ctx, s); err != nil {
		return foundNothing, err
	}
	found := foundNothing
	marked := s.state == stateMarked
	for _, c := range []struct {
		path     string
		means    evidence
		possible func() bool
	}{
		{cmp.Or(s.batch, s).marker(), foundMarker, func() bool { return marked || s.batch != nil }},
		// In a batch, the second name is newer than the file, so it counts only beside the batch's marker.
		{s.replacedMarker(), foundReplaced, func() bool { return marked || found == foundMarker }},
		{s.linking(), foundLinking, func() bool { return k.mayLink(s.names) }},
		{s.path, foundStaged, func() bool { return true }},
	} {
		if !c.possible() {
			continue
		}
		there, err := k.exists(ctx, c.path)
		if err != nil {
			return foundNothing, err
		}
		if there {
			found = c.means
		}
	}
	return found, nil
}

// mayLink reports whether to check for a file's [LinkingName]. A server that needs short names
// may reject that name, and only local file systems rename by hard link.
func (k *sink) mayLink(names string) bool { return names != NamesShort || k.Near }

// checkUnlisted returns an error if the directory's listing has the staged file.
func (k *sink) checkUnlisted(ctx context.Context, s *staged) error {
	entries, err := k.listTemps(ctx, s.temporary, "")
	if err != nil && !isRefusal(err) { // some accounts may not list
		return fmt.Errorf("list %s: %w", s.temporary, err)
	}
	for _, e := range entries {
		if e.Name() == path.Base(s.path) || strings.EqualFold(e.Name(), path.Base(serverName(s.names, s.path))) {
			return Counted(Refused(fmt.Errorf("the server lists %s but denies access to it; check its permissions, and whether another program has it open", s.path)))
		}
	}
	return nil
}

func (k *sink) exists(ctx context.Context, name string) (bool, error) {
	_, err := k.server.Stat(ctx, name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("stat %s: %w", name, err)
	}
	return err == nil, nil
}

// explainGone determines the outcome for a message whose staged file is missing.
func (k *sink) explainGone(ctx context.Context, s *staged, m *sdk.Message, found evidence, repeated bool) (sdk.Publication, error) {
	there, err := k.isPublished(ctx, s, m, found)
	if err != nil && !isRefusal(err) { // the account may be unable to read final files
		return sdk.Publication{}, inDoubtAfter(err, fmt.Errorf("staged file %s not found, and the check for the final file failed: %v", s.path, err))
	}
	switch {
	case !there && !repeated:
		// The marker must not be mistaken for evidence later. If removal fails, Abort retries it.
		if err := k.removeMarkers(ctx, cmp.Or(s.batch, s)); err != nil {
			k.env.Log.Warn("cannot remove the marker of a staged file that has disappeared", "error", err)
		}
		return sdk.Publication{}, sdk.Permanent(inDoubt(&goneError{s.path}))
	case !there && found != foundMarker && found != foundReplaced:
		return sdk.Publication{Arrival: sdk.Unknown}, beforeArrival(k.cleanUpPublish(ctx, s, false))
	}
	if found == foundMarker && s.Second == "" { // the file cannot have had another name
		m.ReportWritten(path.Join(s.Directory, s.Name))
	}
	if found == foundReplaced {
		m.ReportReplaced(path.Join(s.Directory, s.Name))
	}
	if err := k.completeRename(ctx, s, found); err != nil {
		return sdk.Publication{}, inDoubtAfter(err, fmt.Errorf("complete the rename of %s: %v", s.path, err))
	}
	return sdk.Publication{Arrival: sdk.Arrived, Inferred: !there}, nil
}

// isPublished reports whether a final name has the message's file.
func (k *sink) isPublished(ctx context.Context, s *staged, m *sdk.Message, found evidence) (bool, error) {
	if found != foundLinking {
		return k.arrived(ctx, s.place, m, true)
	}
	// The link may have failed because another message with the same content has the name.
	linking, err := k.server.Stat(ctx, s.linking())
	if err != nil {
		return false, err
	}
	for _, name := range s.Names() {
		if final, err := k.server.Stat(ctx, path.Join(s.Directory, name)); err == nil && os.SameFile(linking, final) {
			m.ReportWritten(path.Join(s.Directory, name))
			return true, nil
		}
	}
	if linkCount(linking) > 1 { // a consumer has moved the file
		return true, nil
	}
	return k.arrived(ctx, s.place, m, false)
}

// completeRename finishes the steps that follow the rename in an interrupted Publish.
func (k *sink) completeRename(ctx context.Context, s *staged, found evidence) error {
	if found == foundLinking {
		if err := removeIfThere(ctx, k.server, s.linking()); err != nil {
			return err
		}
	}
	if err := k.cleanUpPublish(ctx, s, true); err != nil {
		return err
	}
	return k.syncNames(ctx, s.Directory)
}

// cleanUpPublish cleans up after an interrupted Publish. A file that was moved aside is deleted
// if the message was published, and restored otherwise.
func (k *sink) cleanUpPublish(ctx context.Context, s *staged, published bool) error {
	if !s.hasReceipt() {
		return nil
	}
	leftovers := append([]string{s.scratch()}, k.ownLocks(s.place)...)
	for _, name := range s.Names() {
		target := path.Join(s.Directory, name)
		if published && k.Placement.IfExists == ExistsReplace {
			leftovers = append(leftovers, asideName(target, s.id))
		}
	}
	if err := k.removeLeftovers(ctx, leftovers...); err != nil || published {
		return err
	}
	return k.restoreOriginals(ctx, s.place, s.id)
}

// Abort implements [sdk.StagingSink].
func (k *sink) Abort(ctx context.Context, receipt string) (sdk.Arrival, error) {
	s, err := k.parseReceipt(receipt)
	if err != nil {
		return sdk.Unknown, err
	}
	defer k.unreserve(s)
	k.setLeftovers(s.id, false)
	if s.state == stateArrived {
		return sdk.Arrived, nil
	}
	var arrival sdk.Arrival
	err = k.withReceipt(ctx, s, func(k *sink) (err error) {
		arrival, err = k.abort(ctx, s)
		return err
	})
	if err != nil {
		return sdk.Unknown, explainRemoval("abort", s, err)
	}
	k.records.remove(s.id)
	return arrival, nil
}

func (k *sink) abort(ctx context.Context, s *staged) (sdk.Arrival, error) {
	found, err := k.locate(ctx, s)
	if err != nil {
		return sdk.Unknown, err
	}
	if err := sdk.CheckLease(ctx); err != nil {
		return sdk.Unknown, err
	}
	if found == foundMarker || found == foundReplaced || found == foundLinking && k.isLinked(ctx, s) {
		if err := k.completeRename(ctx, s, found); err != nil {
			return sdk.Unknown, err
		}
		_ = k.removeMarkers(ctx, s) // the result matters more, and Release also removes markers
		return sdk.Arrived, nil
	}
	if err := k.cleanUpPublish(ctx, s, false); err != nil {
		return sdk.Unknown, err
	}
	// Remove the marker first: a marker without its staged file means that the message was
	// published.
	if err := cmp.Or(k.removeMarkers(ctx, s), k.removeNotes(ctx, s)); err != nil {
		return sdk.Unknown, err
	}
	if found == foundLinking {
		return sdk.Unknown, removeIfThere(ctx, k.server, s.linking())
	}
	err = k.removeChecked(ctx, s.path)
	if errors.Is(err, fs.ErrNotExist) {
		return sdk.Unknown, nil
	}
	return sdk.Absent, err
}

// isLinked reports whether an interrupted rename by link has given the staged file its second name.
func (k *sink) isLinked(ctx context.Context, s *staged) bool {
	linking, err := k.server.Stat(ctx, s.linking())
	return err == nil && linkCount(linking) > 1
}

// maxRefusedReleases is the number of consecutive markers that the server may refuse to delete
// before the port stops creating them. An account without permission would otherwise leave one
// behind for every message.
const maxRefusedReleases = 3

// Release implements [sdk.StagingSink].
func (k *sink) Release(ctx context.Context, receipt string) error {
	s, err := k.parseReceipt(receipt)
	if err != nil {
		return err
	}
	defer k.unreserve(s)
	defer k.records.remove(s.id)
	switch {
	case s.state == stateMarked:
		return k.releaseMarker(ctx, s)
	case s.state == stateArrived || k.records.get(s.id).clean:
		return nil
	}
	return beforeArrival(k.withReceipt(ctx, s, func(k *sink) error { return k.removeNotes(ctx, s) }))
}

func (k *sink) releaseMarker(ctx context.Context, s *staged) error {
	err := k.withReceipt(ctx, s, func(k *sink) error { return k.removeMarkers(ctx, s) })
	switch {
	case err == nil:
		if k.refusedReleases.Swap(0) >= maxRefusedReleases {
			k.env.WarnAbout("markers-undeletable", "")
		}
		return nil
	case sdk.IsDisconnected(err), !isRefusal(err), sdk.IsBusy(err), sdk.IsNotSent(err):
	case k.Near && !errors.Is(err, fs.ErrPermission): // a local file system reports every failure as a refusal
	case k.refusedReleases.Add(1) >= maxRefusedReleases:
		k.env.WarnAbout("markers-undeletable", "exactly-once delivery is off: the server does not allow this user to delete marker files, so the port has stopped creating them; after a crash, a message "+
			"that a consumer has already taken will be in doubt; allow deletes in "+Text(s.temporary)+", then restart the host")
	}
	return explainRemoval("release", s, err)
}

// explainRemoval describes the error of an Abort or Release. A refusal concerns one file, and must
// not make the port back off.
func explainRemoval(what string, s *staged, err error) error {
	err = fmt.Errorf("%s %s: %w", what, s.Name, err)
	if isRefusal(err) {
		return err
	}
	return beforeArrival(err)
}

// removeMarkers returns nil only if the receipt has no marker anymore.
func (k *sink) removeMarkers(ctx context.Context, s *staged) error {
	if s.state != stateMarked {
		return nil
	}
	// Two removals can overlap, and neither must mistake the other for a consumer's.
	unlock, err := k.locks.Lock(ctx, s.marker())
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer unlock()
	recent := k.records.get(s.id).hasMarker(s.marker(), safeAge)
	k.disownMarker(s.id)
	for _, marker := range s.markers() { // at most one exists
		if err := k.removeChecked(ctx, marker); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	err = k.checkDirectory(ctx, s.temporary) // the marker may be on a share that is not mounted
	if err == nil && recent {
		if _, err := statDirectory(ctx, k.server, s.temporary); err == nil { // a consumer may take a whole directory
			k.pause(s, s.marker())
		}
	}
	return err
}

// removeChecked removes a file. It returns fs.ErrNotExist only if the file is really missing: FTP
// has the same reply for a file that the user may not delete.
func (k *sink) removeChecked(ctx context.Context, name string) error {
	err := k.server.Remove(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		there, lookErr := k.exists(ctx, name)
		if lookErr != nil {
			return lookErr
		}
		if there {
			err = fmt.Errorf("%w (%v)", fs.ErrPermission, err)
		}
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return nil
}
