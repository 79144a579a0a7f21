package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// defersSizeCheck reports whether the size check can be combined with the rename by a
// [SizedRenamer]. That holds for most plain sends. It never holds for a staged send, because a
// receipt is issued only for a verified file.
func (k *sink) defersSizeCheck(s *staged) bool {
	_, can := k.server.(SizedRenamer)
	return can && !s.hasReceipt() && k.SizeIs != sdk.Estimated && !k.Placement.WriteOnly &&
		k.Placement.IfExists == ExistsReplace && s.checksum == ""
}

// renameToFinal gives the complete file its final name.
func (k *sink) renameToFinal(ctx context.Context, s *staged, m *sdk.Message, repeated bool) error {
	if err := k.checkNamesVisible(ctx, s); err != nil {
		return err
	}
	for _, name := range s.Names() {
		if name == s.former {
			break // only for finding earlier attempts
		}
		mayHaveFormer := repeated && s.former != ""
		if name == s.Second && mayHaveFormer {
			// An earlier release may have linked the file to that name, and failed to unlink it.
			if done, err := k.isOwnFile(ctx, s, s.former, m); done || err != nil {
				return err
			}
		}
		resent := m.Redelivered && !s.hasReceipt()
		if name == s.Second && resent {
			// An earlier attempt's rename may have been executed since the last check.
			there, err := k.hasContent(ctx, path.Join(s.Directory, s.Name), k.Name.Unique(), m)
			if there {
				m.ReportWritten(path.Join(s.Directory, s.Name))
				k.discard(ctx, s.path, s.id)
			}
			if there || err != nil {
				return beforeArrival(err)
			}
		}
		target := path.Join(s.Directory, name)
		err := k.inOrder(ctx, s, target, m, func() error {
			// Check the lease here, because a local file system has no guarded connection.
			if err := sdk.CheckLease(ctx); err != nil {
				return err
			}
			err := k.tryRename(ctx, s, name, m)
			if err == nil {
				m.ReportWritten(target)
			}
			return err
		})
		if err == nil {
			return nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("rename to %s: %w", target, err)
		}
		if repeated {
			if done, err := k.isOwnFile(ctx, s, name, m); done || err != nil {
				return err
			}
		}
	}
	if err := k.explainPhantom(ctx, path.Join(s.Directory, s.Name)); err != nil {
		return err
	}
	return k.explainTaken(s.place) // in doubt: a rename by link may have taken the name and then failed
}

// checkNamesVisible fails while the final directory is missing. Every name in it looks free then, and
// an FTP server would overwrite a file if the directory returned just before the rename. A temporary
// file in the same directory has already shown that it exists.
func (k *sink) checkNamesVisible(ctx context.Context, s *staged) error {
	mayOverwrite := k.Placement.IfExists == ExistsReplace || k.Placement.WriteOnly || k.Name.Unique()
	if s.temporary == s.Directory || mayOverwrite {
		return nil
	}
	_, err := statDirectory(ctx, k.server, s.Directory)
	if err == nil || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return beforeArrival(fmt.Errorf("check directory %s: %w%s", Text(s.Directory), err, remedy(err)))
}

// isOwnFile checks whether an earlier Publish is the reason why a name is taken. Its rename may have
// come late, or the server may rename by link and have failed before it removed the staged name.
func (k *sink) isOwnFile(ctx context.Context, s *staged, name string, m *sdk.Message) (bool, error) {
	there, err := k.exists(ctx, s.path)
	switch {
	case err != nil:
		return false, beforeArrival(err)
	case !there:
		return false, k.takenAway(ctx, s.path)
	case !k.Name.Unique() && name == s.Name:
		return false, nil
	}
	own, err := k.hasContent(ctx, path.Join(s.Directory, name), true, m)
	if own {
		m.ReportWritten(path.Join(s.Directory, name))
		err = removeIfThere(ctx, k.server, s.path)
		return true, inDoubtAfter(err, err)
	}
	return false, beforeArrival(err)
}

// explainTaken returns the error for an existing name. The message is retried under
// the port's policy and does not block others.
func (k *sink) explainTaken(at place) error {
	if at.Second != "" {
		return fmt.Errorf("files %s and %s already exist in %s; remove one of them", at.Name, at.Second, at.Directory)
	}
	if k.Placement.IfExists == ExistsReplace {
		return fmt.Errorf("file %s already exists in %s, and the server refuses to replace it; %s", at.Name, at.Directory, renameRemedy)
	}
	return fmt.Errorf("file %s already exists in %s; remove it, or set if_exists to replace or rename", at.Name, at.Directory)
}

// tryRename renames the file to one candidate name. It returns fs.ErrExist if that name exists
// and must not be replaced.
func (k *sink) tryRename(ctx context.Context, s *staged, name string, m *sdk.Message) error {
	target := path.Join(s.Directory, name)
	if k.defersSizeCheck(s) {
		err := renameSized(ctx, k.server, s.path, target, m.Body().Size)
		if !errors.Is(err, ErrOtherSize) && !errors.Is(err, errors.ErrUnsupported) {
			return k.outcome(ctx, s, err)
		}
		if err := k.measure(ctx, s.path, m.Body().Size); err != nil {
			return err
		}
	}
	if err := k.writeSidecar(ctx, s, name); err != nil {
		return err
	}
	if k.Placement.IfExists == ExistsReplace {
		return k.outcome(ctx, s, k.replace(ctx, s.path, target, s.id))
	}
	if k.Near && name == s.Second {
		// No other writer can have this name, so the rename need not be a link, which a crash can interrupt.
		err := isFree(ctx, k.server, target)
		if err == nil {
			err = renameAside(ctx, k.server, s.path, target)
		}
		return k.outcome(ctx, s, err)
	}
	var err error
	s.lockLeft, err = renameFree(ctx, k.server, s.path, target)
	if errors.Is(err, errLocked) && slices.Contains(k.ownLocks(s.place), lockName(target)) {
		// This message created the lock itself, but the reply was lost.
		if err = k.removeLeftovers(ctx, lockName(target)); err == nil {
			s.lockLeft, err = renameFree(ctx, k.server, s.path, target)
		}
	}
	return k.outcome(ctx, s, err)
}

// outcome classifies the error of a rename. The message is in doubt if the file may have its final
// name.
func (k *sink) outcome(ctx context.Context, s *staged, err error) error {
	switch {
	case err == nil, errors.Is(err, fs.ErrExist), sdk.IsBusy(err), sdk.IsPermanent(err), sdk.IsDisconnected(err), isCounted(err):
		return err
	case !isRefusal(err):
		k.setLeftovers(s.id, true) // if the temporary file still exists, it proves that nothing arrived
		return inDoubtAfter(err, err)
	}
	return k.refused(ctx, s, err)
}

// replace calls replaceFile, but only logs a failure to delete the old file, since the new one
// is in place.
func (k *sink) replace(ctx context.Context, from, to, id string) error {
	err := replaceFile(ctx, k.server, from, to, id)
	var stays *leftoverError
	if errors.As(err, &stays) {
		k.env.Log.Warn("cannot delete a replaced file; it remains under a temporary name", "file", Text(to), "now", Text(stays.name), "error", err)
		return nil
	}
	return err
}

// renameRemedy is appended to errors from servers that refuse renames.
const renameRemedy = "grant the user permission to rename files, or set direct_upload: true (readers may then see incomplete files); " +
	"if the adapter lacks that property, set if_exists: append with {{fairlead.id}} in the name"

// refused checks whether the server forbids all renames. If so, the port waits until the server
// or the port is reconfigured. Otherwise the refusal applies only to this name.
func (k *sink) refused(ctx context.Context, s *staged, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		if isFree(ctx, k.server, s.path) == nil {
			return k.takenAway(ctx, s.path)
		}
		// An FTP server gives the same reply for a missing directory and for a denied rename.
		return beforeArrival(fmt.Errorf("%w; if the directory exists, %s", err, renameRemedy))
	}
	finalUnusable := s.temporary != s.Directory && k.isUnusable(ctx, s.Directory)
	if finalUnusable && !k.isUnusable(ctx, s.temporary) {
		return beforeArrival(fmt.Errorf("%w%s", err, remedy(fs.ErrNotExist))) // FTP has no distinct reply for this
	}
	temp, other := s.path, path.Join(s.temporary, AttemptName(s.id))
	if s.hasReceipt() {
		// Test with the marker: a crash while the staged file has another name would lose the message.
		temp, other = s.marker(), s.scratch()
	}
	if s.batch != nil {
		s.noted = true
		_ = k.uploadEmpty(ctx, temp, time.Time{}) // without it, the test proves nothing
	}
	proof := renameAside(ctx, k.server, temp, other)
	switch {
	case proof == nil:
		return errors.Join(err, renameAside(ctx, k.server, other, temp))
	case !isRefusal(proof), errors.Is(proof, fs.ErrNotExist):
		return err
	}
	if !strings.Contains(err.Error(), renameRemedy) {
		err = fmt.Errorf("%w; %s", err, renameRemedy)
	}
	return sdk.Disconnected(k.inTemporaryDirectory(fmt.Errorf("the server does not allow this user to rename files, which is required to publish an upload: %w", err)))
}

// writeSidecar writes the checksum file for name. It runs before the rename, so the file never
// appears without its checksum and no error here leaves the message in doubt. It returns
// fs.ErrExist rather than replace the checksum of another message's file.
func (k *sink) writeSidecar(ctx context.Context, s *staged, name string) error {
	at, id, sidecar := s.place, s.id, s.sidecarName(name)
	if sidecar == "" {
		return nil
	}
	if k.Placement.IfExists != ExistsReplace {
		if err := isFree(ctx, k.server, path.Join(at.Directory, name)); errors.Is(err, fs.ErrExist) {
			return err
		} else if err != nil {
			return beforeArrival(err)
		}
	}
	// The checksum file uses one of the attempt's temporary names. It is therefore cleaned up
	// with the attempt's other files and, like them, proves that the attempt did not complete.
	temp := path.Join(at.temporary, k.temporarySidecar(id))
	if s.hasReceipt() {
		temp = s.scratch() // a repeated Publish finds this name without a listing
	}
	line := sidecarLine(name, s.sum)
	err := k.upload(ctx, upload{temp: temp, size: int64(len(line)), content: bytes.NewReader(line), check: func() error { return nil }})
	if err == nil {
		err = k.replace(ctx, temp, path.Join(at.Directory, sidecar), id)
	}
	if err != nil {
		k.discard(ctx, temp, id)
		return beforeArrival(fmt.Errorf("write checksum file %s: %w", sidecar, err))
	}
	return nil
}

// isFree returns fs.ErrExist if name exists.
func isFree(ctx context.Context, server FileSystem, name string) error {
	_, err := server.Stat(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = fs.ErrExist
	}
	return err
}
