package exchange

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// relistInterval is how often a held location's source is polled until it responds.
	relistInterval = 2 * time.Second
	// openPause is the time between listings while an adapter opens mails.
	openPause = 100 * time.Millisecond
	// adoptPause is the time between listings while items are not stable enough to adopt.
	adoptPause = time.Second
	// omissionsWait limits the wait for an adapter's report of the entries that it did not list.
	omissionsWait = 5 * time.Second
	// pollStartWait is how long a running handler gets to start a poll before it counts as one that never lists.
	pollStartWait = 2 * time.Second
	// maxWithholding is the number of suspensions that share their commits.
	maxWithholding = 256
)

// errNotHeld is returned by a survey of a location that has been released.
var errNotHeld = errors.New("the location is not held")

// releaser surveys and adopts the items of a held location.
type releaser struct {
	record   string
	newID    func() string
	intake   *guardedIntake
	handler  *sources.Handler
	idle     *idleItems
	delivery *delivery.Config
	log      *slog.Logger

	adopting atomic.Bool
	watchers sync.Map // channels of capacity 1 that each receive the next complete listing
}

// surveyed passes a complete listing to the watchers. It does not block.
func (r *releaser) surveyed(listed []intake.SourceItem) {
	for watcher := range r.watchers.Range {
		r.watchers.Delete(watcher)
		watcher.(chan []intake.SourceItem) <- listed
	}
}

func (r *releaser) isHeld() bool {
	defer r.intake.unlock()
	return r.intake.lock().Holds.IsRestored()
}

// nextListing polls the source and returns the next complete listing.
func (r *releaser) nextListing(ctx context.Context) ([]intake.SourceItem, error) {
	watcher := make(chan []intake.SourceItem, 1)
	r.intake.do(func(*intake.Machine) { r.watchers.Store(watcher, nil) }) // not while surveyed runs
	defer r.watchers.Delete(watcher)
	for r.isHeld() {
		r.handler.Poll(ctx)
		select {
		case listed := <-watcher:
			if r.isHeld() {
				return listed, nil
			}
		case <-time.After(relistInterval): // the location has no handler, or its source is unreachable
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, errNotHeld
}

// survey returns everything that is currently at the source. It skips one listing, which may
// have started before the call.
func (r *releaser) survey(ctx context.Context) ([]intake.SourceItem, error) {
	if _, err := r.nextListing(ctx); err != nil {
		return nil, err
	}
	for {
		listed, err := r.nextListing(ctx)
		if err != nil || !slices.ContainsFunc(listed, func(i intake.SourceItem) bool { return i.Unopened }) {
			return listed, err
		}
		if !pause.For(ctx, openPause) {
			return nil, ctx.Err()
		}
	}
}

func (r *releaser) undecided(listed []intake.SourceItem) []intake.SourceItem {
	defer r.intake.unlock()
	return r.intake.lock().Fates.Undecided(listed)
}

// isPolled reports whether the source lists its items, unlike a broker or a listener.
func (r *releaser) isPolled(ctx context.Context) (bool, error) {
	for waited := time.Duration(0); waited < pollStartWait; {
		if ask(r.intake, func(m *intake.Machine) bool { return m.Progress.HasPolled() }) {
			return true, nil
		}
		if ask(r.intake, (*intake.Machine).IsReady) {
			r.handler.Poll(ctx)
			waited += openPause
		}
		if !pause.For(ctx, openPause) {
			return false, ctx.Err()
		}
	}
	return false, nil
}

// preview describes the items at the source. stopped is zero unless an operator has given that time.
func (r *releaser) preview(ctx context.Context, location string, stopped time.Time) (*apitypes.ReleasePreview, error) {
	preview := &apitypes.ReleasePreview{Location: location, Items: []apitypes.ReleaseItem{}}
	if !stopped.IsZero() {
		if polled, err := r.isPolled(ctx); !polled {
			preview.Unlisted = true
			return preview, err
		}
	}
	listed, err := r.survey(ctx)
	if err != nil {
		return nil, err
	}
	preview.LeftOut = ask(r.intake, func(m *intake.Machine) []apitypes.Left { return m.Backlog.LeftOut() })
	preview.Unaffected = ask(r.intake, func(m *intake.Machine) int { return m.Fates.CountDecided(listed) })
	listed = r.undecided(listed)
	slices.SortFunc(listed, func(a, b intake.SourceItem) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Key, b.Key))
	})
	digest := sha256.New()
	for _, item := range listed {
		fmt.Fprintf(digest, "%q", item.Key)
		preview.Count++
		if !item.StaysAtSource {
			preview.Removed++
		}
		inDoubt := item.InFlight || intake.Predates(item.Entry, stopped)
		if inDoubt {
			preview.InDoubt++
		}
		if len(preview.Items) < apitypes.MaxReleaseItems {
			preview.Items = append(preview.Items, apitypes.ReleaseItem{Name: item.Name, Size: item.Size, Kept: item.StaysAtSource, InDoubt: inDoubt})
		}
	}
	preview.Digest = hex.EncodeToString(digest.Sum(nil))
	return preview, nil
}

// adopt implements [Exchange.Adopt].
func (r *releaser) adopt(ctx context.Context) bool {
	listed, err := r.survey(ctx)
	if err != nil {
		return false
	}
	if stopped := ask(r.intake, func(m *intake.Machine) time.Time { return m.Gap.Stopped() }); !stopped.IsZero() {
		listed = slices.DeleteFunc(slices.Clone(listed), func(i intake.SourceItem) bool { return !intake.Predates(i.Entry, stopped) })
	}
	_, ok := r.commitAll(ctx, listed, false)
	return ok
}

// skip marks the items at the source as skipped, and describes those that were not ready. No other
// system is known to have processed these, so skipping them could lose them.
func (r *releaser) skip(ctx context.Context) (notSkipped string, ok bool) {
	listed, err := r.timelyListing(ctx)
	if err != nil {
		return "", false
	}
	// A source that expects its items to be settled, such as a cursor, could stall behind them.
	if slices.ContainsFunc(listed, func(i intake.SourceItem) bool { return !i.StaysAtSource }) {
		r.log.Error("location stays held: start: new requires a location that keeps all items after delivery")
		r.intake.do(func(m *intake.Machine) {
			m.Holds.RefuseSkip("it removes items after delivery, so change it to keep them")
		})
		return "", false
	}
	if listed, ok = r.commitAll(ctx, listed, true); !ok {
		return "", false
	}
	// An adapter reports what a listing omits after that listing, and before the next one.
	wait, cancel := context.WithTimeout(ctx, omissionsWait)
	defer cancel()
	if next, err := r.nextListing(wait); err == nil {
		listed = next
	}
	return ask(r.intake, func(m *intake.Machine) string { return m.DescribeUnskipped(listed) }), ctx.Err() == nil
}

// timelyListing returns the next listing that ends while the decision to skip is valid.
func (r *releaser) timelyListing(ctx context.Context) ([]intake.SourceItem, error) {
	expired := func() bool {
		return !ask(r.intake, func(m *intake.Machine) bool { return m.Holds.MaySkip() })
	}
	for {
		for expired() && r.isHeld() {
			if !pause.For(ctx, relistInterval) {
				return nil, ctx.Err()
			}
		}
		listed, err := r.nextListing(ctx)
		if err != nil || !expired() {
			return listed, err
		}
	}
}

func (r *releaser) unskipped(listed []intake.SourceItem) []intake.SourceItem {
	defer r.intake.unlock()
	return r.intake.lock().Fates.Unskipped(listed)
}

// commitAll returns the last listing, or false if ctx is done or the location is released
// before everything is committed.
//
// The first listing determines which items are adopted. Unstable items are adopted once they
// become stable. An item whose key changes in the meantime is still being written, so it counts
// as new.
func (r *releaser) commitAll(ctx context.Context, listed []intake.SourceItem, skip bool) ([]intake.SourceItem, bool) {
	remaining := r.undecided
	if skip {
		remaining = r.unskipped
	}
	first := make(map[string]bool, len(listed))
	for _, item := range listed {
		first[item.Key] = true
	}
	var err error
	for ; err == nil; listed, err = r.nextListing(ctx) {
		var changes []*pb.FateChange
		unstable := false
		var withholding errgroup.Group
		withholding.SetLimit(maxWithholding)
		for _, item := range remaining(listed) {
			switch {
			case !first[item.Key] && !item.InFlight:
			case item.HeldBack:
				unstable = true
			case !item.StaysAtSource:
				withholding.Go(func() error { return r.withhold(ctx, item) })
			default:
				changes = append(changes, &pb.FateChange{Location: r.record, Key: item.FateKey(), Change: &pb.FateChange_Adopt{
					Adopt: &pb.Adopt{MessageId: r.newID(), Likeness: item.MetadataHash, Skipped: skip},
				}})
			}
		}
		for _, group := range commit.Split(changes) {
			r.idle.commit(ctx, group)
		}
		withheld := withholding.Wait() == nil
		done := withheld && !unstable
		if done || !pause.For(ctx, adoptPause) {
			return listed, ctx.Err() == nil
		}
	}
	return nil, false
}

// withhold suspends an item. At a shared location, it fails while another node is doing the same.
func (r *releaser) withhold(ctx context.Context, item intake.SourceItem) error {
	var token uint64
	if locks := r.delivery.Fates.Locks; r.delivery.Shared {
		token = locks.NewToken()
		defer locks.Unlock(ctx, r.record, item.Key, token)
		locks.Commit(ctx, []*pb.FateChange{commit.LockChange(r.record, item.Key, pb.Locking_LOCK, token)})
	}
	job, undecided := r.intake.lock().JobFor(item.Entry)
	r.intake.unlock()
	if !undecided {
		return nil
	}
	job.Token = token
	return delivery.Withhold(ctx, r.delivery, job)
}
