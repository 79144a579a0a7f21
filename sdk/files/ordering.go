package files

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// renameLocks serializes this process's renames to a name that must not exist. FTP can only
// check first and then rename, and the rename overwrites. It also lets a port notice that it
// replaces the file of another port.
var renameLocks KeyedMutex

// inOrder publishes a file that may replace another, and reports the replacement. If the other file is
// from a newer message, the older message is dropped and counts as replaced.
func (k *sink) inOrder(ctx context.Context, s *staged, target string, m *sdk.Message, rename func() error) error {
	if k.ownsName(m) || k.Placement.WriteOnly {
		return rename()
	}
	if k.Placement.IfExists != ExistsReplace || hasSiblings(m) {
		done, err := renameLocks.Lock(ctx, k.Server+"\x00"+strings.ToLower(target))
		if err != nil {
			return sdk.Disconnected(err)
		}
		defer done()
	}
	if k.Placement.IfExists != ExistsReplace {
		return rename()
	}
	done, err := k.locks.Lock(ctx, target)
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer done()
	_, err = k.statFinal(ctx, target)
	replaces := err == nil
	if err != nil && !isRefusal(err) {
		return beforeArrival(fmt.Errorf("stat %s: %w", target, err))
	}
	if replaces && s.state == stateMarked {
		// The marker's second name lets a successor report the replacement after a crash.
		if err := renameAside(ctx, k.server, s.marker(), s.replacedMarker()); err != nil && !isRefusal(err) {
			return beforeArrival(err)
		}
	}
	if replaces && s.batch != nil {
		s.noted = true
		if err := k.uploadEmpty(ctx, s.replacedMarker(), time.Time{}); err != nil && !isRefusal(err) {
			return beforeArrival(err)
		}
	}
	superseded := !m.InSequence() && k.newest.get(target) > m.ID // IDs sort by time
	if replaces && superseded {
		err = k.drop(ctx, s, target)
	} else if err = rename(); err == nil {
		k.newest.update(target, func(id *string) { *id = max(*id, m.ID) })
	}
	switch {
	case !replaces || err != nil:
	case superseded:
		m.ReportSuperseded(target)
	default:
		m.ReportReplaced(target)
	}
	return err
}

// drop removes the file of a message that a newer one has superseded.
func (k *sink) drop(ctx context.Context, s *staged, target string) error {
	k.env.Log.Info("dropping a message because a newer one was already written to the same file; it counts as replaced", "file", Text(target), "message", s.id)
	if k.DirectUpload {
		return nil // nothing was written
	}
	if !s.hasReceipt() {
		k.discard(ctx, s.path, s.id)
		return nil
	}
	if err := k.server.Remove(ctx, s.path); err != nil && !isRefusal(err) {
		return inDoubtAfter(err, fmt.Errorf("remove the superseded file %s: %v", s.path, err))
	}
	return nil
}
