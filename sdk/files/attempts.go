package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// cleanUpMax is the timeout for removing a temporary file after a connection breaks.
const cleanUpMax = 10 * time.Second

// temporaryName returns the name of a message's file while it is being written.
func (k *sink) temporaryName(id string) string {
	if k.OneTemporary {
		return sharedName(id)
	}
	return AttemptName(id)
}

// temporarySidecar returns the temporary name of the checksum file. If all attempts share one
// name, probes ignore this file, so it is not evidence of anything.
func (k *sink) temporarySidecar(id string) string {
	if k.OneTemporary {
		return TemporaryPrefix + id + ".sum" + temporarySuffix
	}
	return AttemptName(id)
}

// cleanUp makes a brief attempt to remove the temporary file of an upload whose connection
// broke. It applies only when all attempts share one name, because other names need a listing to
// find. If it fails, the next attempt overwrites the file.
func (k *sink) cleanUp(ctx context.Context, at place, m *sdk.Message) {
	id := m.DeliveryID()
	removable := k.OneTemporary && !k.Resume && k.hasLeftovers(id)
	if !removable || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cleanUpMax)
	defer cancel()
	for _, name := range []string{k.temporaryName(id), k.temporarySidecar(id)} {
		if name == k.temporarySidecar(id) && k.Placement.SidecarName(at.Name) == "" {
			continue
		}
		if err := removeIfThere(ctx, k.server, path.Join(at.temporary, name)); err != nil {
			k.env.Log.Debug("cannot remove the temporary file of a failed upload", "name", name, "error", err)
			return
		}
	}
	inBatch := m.Marker() != "" // then the staged file has no marker of its own
	if k.removeSharedStaging(ctx, at, id, inBatch) == nil {
		k.setLeftovers(id, false)
	}
}

// removeSharedStaging removes files left by earlier calls to Stage, markers first, on a port
// whose attempts all use the same names. Unless always is set, it first checks for the marker,
// so a plain send pays for only one request.
func (k *sink) removeSharedStaging(ctx context.Context, at place, id string, always bool) error {
	if !k.OneTemporary || !k.Stages() {
		return nil
	}
	s := &staged{place: at, id: id, attempt: sharedAttempt, names: k.Placement.TemporaryNames}
	s.path = s.stagedPath()
	if !always {
		info, err := k.server.Stat(ctx, s.marker())
		if err != nil && !isRefusal(err) {
			return fmt.Errorf("stat %s: %w", s.marker(), err)
		}
		if err != nil || info.Size() > 0 {
			return nil
		}
	}
	k.disownMarker(id)
	names := append(s.markers(), s.scratch(), s.path)
	if k.Near {
		names = append(names, s.linking())
	}
	return k.removeLeftovers(ctx, names...)
}

// inUseDelay is the delay between attempts to remove a leftover file that is in use.
const inUseDelay = 100 * time.Millisecond

// removeLeftovers removes files in order. It ignores refusals, because none of these files can
// be published.
func (k *sink) removeLeftovers(ctx context.Context, names ...string) error {
	deadline := time.Now().Add(disconnectLag)
	for len(names) > 0 {
		if err := sdk.CheckLease(ctx); err != nil {
			return err
		}
		err := k.server.Remove(ctx, names[0])
		if err != nil && !isRefusal(err) {
			return fmt.Errorf("clean up after an earlier attempt: %w", err)
		}
		// A file stays open until the server notices that its connection has broken.
		mayClose := sdk.IsBusy(err) && !time.Now().After(deadline)
		if !mayClose || !pause.For(ctx, inUseDelay) {
			names = names[1:]
		}
	}
	return nil
}

// discard removes the temporary file of a failed attempt. If that fails, the next attempt
// removes it.
func (k *sink) discard(ctx context.Context, temp, id string) {
	if removeIfThere(ctx, k.server, temp) != nil {
		k.setLeftovers(id, true)
	}
}

// removeUnplaced removes the earlier attempts of a message that can no longer be given a name, for
// example because only its ID is still known.
func (k *sink) removeUnplaced(ctx context.Context, m *sdk.Message) error {
	dir, fixed := k.fixedTemporary()
	if _, invalid := k.placeOf(m); invalid == nil || !fixed {
		return nil
	}
	at := place{Target: Target{Directory: dir, Name: m.ID}, temporary: dir}
	if err := k.removeSharedStaging(ctx, at, m.DeliveryID(), true); err != nil {
		return err
	}
	return k.removeTemps(ctx, at, m.DeliveryID())
}

// attempt is a temporary file of a message.
type attempt struct {
	path string
	size int64
}

// temps returns a message's temporary content files, and the paths of its markers and other
// auxiliary files. If all attempts use the same names, it checks only for the shared upload.
func (k *sink) temps(ctx context.Context, at place, id string) (all []attempt, companions []string, err error) {
	if k.OneTemporary {
		temp := path.Join(at.temporary, sharedName(id))
		info, err := k.server.Stat(ctx, temp)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil, nil
		}
		if err != nil {
			return nil, nil, fmt.Errorf("stat %s: %w", temp, err)
		}
		return []attempt{{temp, info.Size()}}, nil, nil
	}
	entries, err := k.listTemps(ctx, at.temporary, at.cleanupOf)
	if k.Placement.CreateDirectories && errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil // Send will create the directory
	}
	if err != nil && !k.isDropBox(ctx, at.temporary, err) {
		return nil, nil, fmt.Errorf("list %s: %w%s", at.temporary, err, remedy(err))
	}
	for _, e := range entries {
		switch name := path.Join(at.temporary, e.Name()); {
		case IsAttemptOf(e.Name(), id):
			all = append(all, attempt{name, e.Size()})
		case isCompanionOf(e.Name(), id):
			companions = append(companions, name)
		}
	}
	return all, companions, nil
}

// isDropBox reports whether a listing failed because the user may not list dir. Earlier uploads
// then stay where they are. That is safe: their receipts were discarded, and a probe that cannot
// see them answers Unknown.
func (k *sink) isDropBox(ctx context.Context, dir string, err error) bool {
	switch {
	case !isRefusal(err), sdk.IsDisconnected(err), sdk.IsBusy(err):
		return false
	case errors.Is(err, fs.ErrPermission):
	case k.Near: // a local file system reports every failure as a refusal
		return false
	default:
		if _, err := statDirectory(ctx, k.server, dir); err != nil {
			return false
		}
	}
	k.noListing.Do(func() {
		k.env.Log.Warn("cannot list the directory, so interrupted uploads may leave temporary files; allow listing, or set temporary_directory",
			"directory", Text(dir), "error", err)
	})
	return true
}

// unmarkedTemps removes the markers of earlier attempts and returns their temporary files. The
// order matters: a marker without its staged file means that the message was published.
func (k *sink) unmarkedTemps(ctx context.Context, at place, id string) ([]attempt, error) {
	temps, companions, err := k.temps(ctx, at, id)
	if err == nil {
		err = sdk.CheckLease(ctx) // the listing may already include a successor's files
	}
	if err == nil {
		k.disownMarker(id)
		err = k.removeLeftovers(ctx, companions...)
	}
	return temps, err
}

// removeTemps removes the temporary files of earlier attempts and restores any file that they
// moved aside to replace.
func (k *sink) removeTemps(ctx context.Context, at place, id string) error {
	if err := k.removeSharedStaging(ctx, at, id, false); err != nil {
		return err
	}
	temps, err := k.unmarkedTemps(ctx, at, id)
	if err != nil {
		return err
	}
	if err := k.removeAll(ctx, at, id, temps); err != nil {
		return err
	}
	k.setLeftovers(id, false)
	return nil
}

func (k *sink) removeAll(ctx context.Context, at place, id string, temps []attempt) error {
	for _, t := range temps {
		if err := removeIfThere(ctx, k.server, t.path); err != nil {
			return fmt.Errorf("clean up after an earlier attempt: %w", err)
		}
	}
	if err := k.removeLeftovers(ctx, k.ownLocks(at)...); err != nil {
		return err
	}
	return k.restoreOriginals(ctx, at, id)
}

// adoptUpload cleans up after earlier attempts. If resume is enabled, it renames the most
// complete earlier upload to temp and returns the number of bytes that can be kept; otherwise it
// returns 0.
//
// Renaming fences the earlier attempt just as removal does, because that attempt has nothing
// left to rename. If it was frozen with the file still open, it can only write the same bytes at
// the same offsets.
func (k *sink) adoptUpload(ctx context.Context, at place, temp string, m *sdk.Message) (good int64, err error) {
	interrupted := m.Redelivered || k.hasLeftovers(m.DeliveryID())
	if k.OneTemporary && interrupted {
		if err := k.restoreOriginals(ctx, at, m.DeliveryID()); err != nil {
			return 0, err
		}
	}
	switch {
	case k.OneTemporary && (!k.Resume || m.Body().Size <= resumeFrom):
		return 0, nil // the upload overwrites the file
	case !k.Resume:
		return 0, k.removeTemps(ctx, at, m.DeliveryID())
	}
	temps, err := k.unmarkedTemps(ctx, at, m.DeliveryID())
	if err != nil {
		return 0, err
	}
	if k.OneTemporary {
		if len(temps) == 1 && temps[0].size <= m.Body().Size {
			good = resumableBytes(temps[0].size)
		}
		return good, nil
	}
	best := -1
	for i, t := range temps {
		if g := resumableBytes(t.size); t.size <= m.Body().Size && g > good {
			best, good = i, g
		}
	}
	if best >= 0 {
		err := renameAside(ctx, k.server, temps[best].path, temp)
		switch {
		case err == nil:
			temps = slices.Delete(temps, best, best+1)
		case !isRefusal(err):
			return 0, err
		default:
			good = 0
		}
	}
	if err := k.removeAll(ctx, at, m.DeliveryID(), temps); err != nil {
		return 0, err
	}
	k.setLeftovers(m.DeliveryID(), good > 0)
	return good, nil
}

// resumableBytes returns how many bytes of a file of this size are known to be written. The
// server may execute the writes of one chunk in any order, so the last chunk may have holes.
func resumableBytes(size int64) int64 { return max(0, size-1) / writeBuffer * writeBuffer }

func (k *sink) restoreOriginals(ctx context.Context, at place, id string) error {
	for _, name := range at.Names() {
		// Only these files are ever replaced.
		names := []string{name, k.Placement.SidecarName(name)}
		if k.Placement.IfExists != ExistsReplace {
			names = names[1:]
		}
		for _, name := range names {
			if name == "" {
				continue
			}
			if err := restoreOriginal(ctx, k.server, path.Join(at.Directory, name), id); err != nil {
				return err
			}
		}
	}
	return nil
}
