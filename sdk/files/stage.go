package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Stages implements [sdk.StagingSink]. A write in place has no invisible step, and a write-only account
// cannot see whether its staged file is still there.
func (k *sink) Stages() bool { return !k.writesInPlace() && !k.Placement.WriteOnly }

// StagesAhead implements [sdk.AheadStager].
func (k *sink) StagesAhead() bool { return k.Port.StagesAhead && !k.OneTemporary }

// Stage implements [sdk.StagingSink]. It creates a marker, unless the message's batch has one, and then
// writes the file.
func (k *sink) Stage(ctx context.Context, m *sdk.Message) (receipt string, err error) {
	if m.Attempted {
		if err := k.removeUnplaced(ctx, m); err != nil && !isRefusal(err) {
			return "", beforeArrival(err)
		}
	}
	err = k.attempt(ctx, m, func(k *sink, at place) error {
		s := k.newStaged(m, at, true)
		if n := len(s.receipt()) + receiptGrowth; n > sdk.MaxReceiptBytes {
			return sdk.Permanent(fmt.Errorf("the paths of %s are %d bytes too long for a staged send; use shorter directory names",
				at.Name, n-sdk.MaxReceiptBytes))
		}
		if err := k.stage(ctx, s, m); err != nil {
			k.unreserve(s)
			return err
		}
		receipt = s.receipt()
		return nil
	})
	return receipt, err
}

// receiptGrowth is the maximum that staging adds to a receipt: a SHA-512 checksum in hex.
const receiptGrowth = 128

// newStaged chooses the names of an attempt. twoStep is false for a plain Send.
func (k *sink) newStaged(m *sdk.Message, at place, twoStep bool) *staged {
	s := &staged{place: at, id: m.DeliveryID(), state: stateUnmarked, path: path.Join(at.temporary, k.temporaryName(m.DeliveryID()))}
	if names := k.Placement.TemporaryNames; names != NamesHidden {
		s.names = names
	}
	if k.Placement.SidecarName(at.Name) != "" {
		s.checksum = k.Placement.Checksum
	}
	if !twoStep {
		return s
	}
	s.attempt = sharedAttempt
	if !k.OneTemporary {
		s.attempt = newSalt()
	}
	// If attempts share their names, an earlier owner's late rename of the staged name would publish
	// whatever is there. So only the first attempt writes to that name, and later ones rename the
	// complete file to it.
	direct := isFirstAttempt(m) && !k.Resume
	if !k.OneTemporary || direct {
		s.path = s.stagedPath()
	}
	return s
}

// stage is the first half of every send with a temporary file. Afterward the complete file is at
// s.path, unless an earlier attempt turns out to have delivered the message.
func (k *sink) stage(ctx context.Context, s *staged, m *sdk.Message) error {
	if err := k.reserve(s); err != nil {
		return err
	}
	offset, err := k.prepare(ctx, s, m)
	if err != nil || s.state == stateArrived {
		return err
	}
	if s.hasReceipt() && !k.joinIfRecent(s, m) {
		err = k.mark(ctx, s, m)
	}
	if err == nil {
		err = k.write(ctx, s, offset, m)
	}
	needsRename := s.hasReceipt() && s.path != s.stagedPath()
	if err == nil && needsRename {
		if err = beforeArrival(renameAside(ctx, k.server, s.path, s.stagedPath())); err == nil {
			s.path = s.stagedPath()
			// If a power cut undid this rename, the marker would count as proof of delivery.
			err = beforeArrival(k.syncRename(ctx, s.temporary))
		} else if errors.Is(err, fs.ErrNotExist) && isFree(ctx, k.server, s.path) == nil {
			err = k.takenAway(ctx, s.path)
		} else if errors.Is(err, fs.ErrExist) {
			err = cmp.Or(k.explainPhantom(ctx, s.stagedPath()), err)
		}
	}
	if err != nil || s.hasReceipt() {
		k.endAttempt(ctx, s, err)
	}
	return err
}

// prepare cleans up after earlier attempts and returns how many bytes of s.path can be kept.
func (k *sink) prepare(ctx context.Context, s *staged, m *sdk.Message) (offset int64, err error) {
	if k.Placement.WriteOnly {
		return 0, nil
	}
	// Remove earlier attempts before checking for an arrived file, so that the check is final:
	// an attempt that was frozen before its rename then has nothing to rename. A leftover
	// temporary file would also be mistaken for proof that the message has not arrived.
	known := k.records.get(s.id)
	suspect := m.Redelivered || known.leftovers
	untracked := s.hasReceipt() || known.attempts <= 1
	again := suspect || m.Attempted && untracked
	if again {
		if err := k.removeSharedStaging(ctx, s.place, m.DeliveryID(), s.hasReceipt()); err != nil {
			return 0, beforeArrival(err)
		}
	}
	resumesInPlace := k.OneTemporary && k.Resume
	if again || resumesInPlace {
		at := s.place
		if !suspect {
			at.cleanupOf = s.id
		}
		if offset, err = k.adoptUpload(ctx, at, s.path, m); err != nil {
			return 0, beforeArrival(err)
		}
	}
	// A name that contains the message ID belongs to this message, and earlier attempts gave it
	// only to complete files. Any other name may belong to another message.
	cheapToCheck := k.Near && k.ownsName(m)
	if m.Redelivered || cheapToCheck {
		there, err := k.arrived(ctx, s.place, m, true)
		uploadRemains := offset > 0 || k.OneTemporary
		if there && uploadRemains {
			err = k.removeTemps(ctx, s.place, m.DeliveryID())
		}
		if there {
			s.Name = path.Base(m.Written()) // for the receipt
		}
		if there || err != nil {
			s.state = stateArrived
			return 0, beforeArrival(err)
		}
	}
	if k.Placement.IfExists == ExistsFail {
		// Check now to avoid a wasted upload.
		err = isFree(ctx, k.server, path.Join(s.Directory, s.Name))
	}
	if errors.Is(err, fs.ErrExist) {
		phantom := k.explainPhantom(ctx, path.Join(s.Directory, s.Name))
		return 0, cmp.Or(phantom, sdk.NotSent(k.explainTaken(s.place)))
	}
	return offset, beforeArrival(err)
}

// mark creates the marker. It has the prefix, suffix and mode of the staged file and is never newer,
// so a cleanup job that selects the staged file by name or age selects the marker, too. It needs no
// sync of its own: a lost marker only makes the outcome unknown.
//
// If the server refuses the marker, the message is staged without one.
func (k *sink) mark(ctx context.Context, s *staged, m *sdk.Message) error {
	if k.refusedReleases.Load() >= maxRefusedReleases {
		return nil
	}
	modified, _ := k.Placement.TimeFor(m)
	s.state = stateMarked
	err := k.uploadEmpty(ctx, s.marker(), modified)
	switch {
	case err == nil:
		k.note(s.id, func(r *record) {
			r.marker = s.marker()
			r.markedAt = time.Now()
		})
		return nil
	case !isRefusal(err), sdk.IsBusy(err):
		return fmt.Errorf("upload to %s: %w", s.temporary, err)
	}
	s.state, s.markerErr = stateUnmarked, err
	_ = k.server.Remove(ctx, s.marker()) // it may exist without its attributes; the receipt ignores it
	return nil
}

// write writes the content to s.path, whose first bytes may exist. Its errors occur before the
// rename, so the message has not arrived.
func (k *sink) write(ctx context.Context, s *staged, offset int64, m *sdk.Message) error {
	hash, err := k.hashFor(ctx, offset > 0)
	if err != nil {
		return err
	}
	content, err := m.Body().Open()
	if err != nil {
		return fmt.Errorf("open content: %w", err)
	}
	defer content.Close()
	sums := SumsOf(m.Body(), k.Placement.Checksum, hash)
	up := upload{
		temp: s.path, offset: offset, size: m.Body().Size, content: &hashingReader{content, sums},
		check: func() error {
			if k.TimedByWrite {
				m.ReportStored()
			}
			return sums.Check(m.Body())
		},
		unmeasured: hash == "" && k.defersSizeCheck(s),
	}
	up.modified, _ = k.Placement.TimeFor(m)
	if err := k.upload(ctx, up); err != nil {
		return fmt.Errorf("upload to %s: %w", s.temporary, err)
	}
	s.sum = sums.Sum(s.checksum)
	if hash != "" {
		return k.verify(ctx, s.path, hash, sums)
	}
	return nil
}

// endAttempt removes the files of an attempt that failed, or leaves them to the next attempt.
func (k *sink) endAttempt(ctx context.Context, s *staged, err error) {
	switch {
	case err == nil:
		if k.Resume || s.hasReceipt() {
			k.setLeftovers(s.id, false)
		}
		k.noteMarker(s)
	case (sdk.IsDisconnected(err) || isCounted(err)) && !isRefusal(err):
		k.setLeftovers(s.id, true) // the server is unreachable
	default:
		keep := k.hasLeftovers(s.id)
		if k.removeMarkers(ctx, s) != nil {
			k.setLeftovers(s.id, true)
		}
		_, gone := errors.AsType[*goneError](err)
		lostInBatch := gone && s.batch != nil
		if lostInBatch && isFree(ctx, k.server, s.batch.marker()) == nil {
			_ = k.removeMarkers(ctx, s.batch) // pauses the uploads
		}
		// A virus scanner also removes uploads, so a port without markers waits for a second loss.
		lostUnmarked := gone && !s.hasReceipt()
		if lostUnmarked && k.lostUploads.Add(1) > 1 {
			k.pause(s, s.path)
		}
		if !keep {
			k.discard(ctx, s.path, s.id)
		}
	}
}

// noteMarker shows in the port's status whether the server accepts uploads but refuses markers.
func (k *sink) noteMarker(s *staged) {
	switch {
	case s.markerErr != nil:
		k.markerRefused.Store(true)
		k.env.WarnAbout("markers-refused", "exactly-once delivery is off: the server refuses empty marker files, so after a crash, a message that a consumer has already taken will be in doubt; allow this user to create empty files")
		k.env.Log.Debug("marker refused", "error", s.markerErr)
	case (s.state == stateMarked || s.batch != nil) && k.markerRefused.CompareAndSwap(true, false):
		k.env.WarnAbout("markers-refused", "")
	}
}

// goneError reports that a complete temporary file has disappeared.
type goneError struct{ path string }

func (e *goneError) Error() string { return TakenAway(e.path).Error() }

// takenAway returns the error for a complete temporary file that has disappeared. It is permanent:
// a partner that takes temporary files would get another copy from every retry.
func (k *sink) takenAway(ctx context.Context, temp string) error {
	if err := k.checkDirectory(ctx, path.Dir(temp)); err != nil {
		return err
	}
	return sdk.Permanent(inDoubt(&goneError{temp}))
}

// checkDirectory returns an error if files may be missing from dir only because its file system is
// unavailable. A directory that the port creates on demand may be missing.
func (k *sink) checkDirectory(ctx context.Context, dir string) error {
	if err := k.checkMounted(ctx); err != nil {
		return err
	}
	_, err := statDirectory(ctx, k.server, dir)
	createdLater := k.Placement.CreateDirectories && errors.Is(err, fs.ErrNotExist)
	if err == nil || createdLater {
		return nil
	}
	return sdk.Disconnected(fmt.Errorf("check directory %s: %w%s", Text(dir), err, remedy(err)))
}

// checkMounted checks for the file named by the port's marker property.
func (k *sink) checkMounted(ctx context.Context) error {
	if k.Marker == "" {
		return nil
	}
	return checkReachable(ctx, k.server, Fixed(k.Directory), k.Marker)
}
