package files

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
)

// A batch marker stands in for the markers of several messages. It is named like the marker of a
// message with the batch's ID, and is created before any of its files, so the argument at mark holds for
// it too. The messages' receipts say "unmarked": without the batch's ID, a missing file proves nothing.

// SharesMarkers implements [sdk.BatchStager]. A marker must be in the same directory as its files, and
// must not be newer than any of them. Short names could collide.
func (k *sink) SharesMarkers() bool {
	_, fixed := k.fixedTemporary()
	return fixed && !k.Placement.KeepTime && k.Placement.TemporaryNames != NamesShort
}

// batchAt returns a batch as a message that has a marker and no file.
func batchAt(id, dir, names string) (*staged, error) {
	if _, err := IDTime(id); err != nil {
		return nil, sdk.Permanent(fmt.Errorf("invalid batch marker: %w", err))
	}
	at := place{Target: Target{Directory: dir, Name: "batch " + id}, temporary: dir}
	return &staged{place: at, id: id, attempt: sharedAttempt, state: stateMarked, names: names}, nil
}

func (k *sink) newBatch(id string) (*staged, error) {
	dir, _ := k.fixedTemporary()
	return batchAt(id, dir, k.Placement.TemporaryNames)
}

// join makes a batch's marker count for a receipt that has none of its own. id may be empty.
func (s *staged) join(id string) (err error) {
	if id != "" && s.state == stateUnmarked {
		s.batch, err = batchAt(id, s.temporary, s.names)
	}
	return err
}

// joinIfRecent is join for a message that is about to be written. A cleanup job may have removed an
// old marker, and another process may have put it elsewhere.
func (k *sink) joinIfRecent(s *staged, m *sdk.Message) bool {
	joined := s.join(m.Marker()) == nil && s.batch != nil
	if joined && !k.records.get(s.batch.id).hasMarker(s.batch.marker(), safeAge/2) {
		s.batch = nil
	}
	return s.batch != nil
}

// Mark implements [sdk.BatchStager]. If the server refuses the marker, each message tries its own.
func (k *sink) Mark(ctx context.Context, marker string) error {
	b, err := k.newBatch(marker)
	if err != nil {
		return err
	}
	return k.withReceipt(ctx, b, func(k *sink) error {
		if err := k.prepareDirectories(ctx, b.place); err != nil {
			return err
		}
		return k.mark(ctx, b, &sdk.Message{})
	})
}

// Published implements [sdk.BatchStager].
func (k *sink) Published(ctx context.Context, marker, receipt string) (published bool, err error) {
	s, err := k.parseReceipt(receipt)
	if err == nil {
		err = s.join(marker)
	}
	if err != nil || s.batch == nil { // Abort finds a message's own marker
		return false, err
	}
	err = k.withReceipt(ctx, s, func(k *sink) error {
		found, err := k.locate(ctx, s)
		if published = found == foundMarker || found == foundReplaced; err != nil || !published {
			return err
		}
		return k.completeRename(ctx, s, found)
	})
	return published && err == nil, beforeArrival(err)
}

// Unmark implements [sdk.BatchStager].
func (k *sink) Unmark(ctx context.Context, marker, receipt string) error {
	b, err := k.newBatch(marker)
	if s, invalid := k.parseReceipt(receipt); invalid == nil { // the port's directory may have changed
		b, err = batchAt(marker, s.temporary, s.names)
	}
	if err != nil || k.refusedReleases.Load() >= maxRefusedReleases { // then Mark has created none
		return err
	}
	defer k.records.remove(b.id)
	return k.releaseMarker(ctx, b)
}

// removeNotes removes the empty files that a message creates if it has no marker of its own to rename.
func (k *sink) removeNotes(ctx context.Context, s *staged) error {
	if s.state != stateUnmarked || s.names == NamesShort {
		return nil
	}
	return k.removeLeftovers(ctx, s.markers()...)
}
