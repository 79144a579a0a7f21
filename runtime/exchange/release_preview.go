package exchange

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// relistInterval is how often a held location's source is polled until it responds.
	relistInterval = 2 * time.Second
	// openPause is the time between listings while an adapter opens mails.
	openPause = 100 * time.Millisecond
	// unstableReason is the prefix of the reason that the SDKs give for excluding unstable
	// items. A preview already counts those among its items.
	unstableReason = "not the same for "
)

// errNotHeld is returned by a survey of a location that has been released.
var errNotHeld = errors.New("the location is not held")

// sourceItem is an item at the source of a held location.
type sourceItem struct {
	key, name string
	size      int64
	likeness  uint64
	// heldBack is true if the item is not yet stable, and unopened if its parts are not yet known.
	kept, heldBack, unopened bool
}

// collectLocked adds one chunk of a listing.
func (h *intakeHolds) collectLocked(l *adapterpb.Listing) {
	if h.restored == "" {
		return
	}
	for i, item := range slices.Concat(l.GetItems(), l.GetHeldBack()) {
		s := sourceItem{
			key: item.GetKey(), name: nameOf(item), size: item.GetSize(),
			kept: item.GetKept(), heldBack: i >= len(l.GetItems()), unopened: item.GetUnopened(),
		}
		if s.kept {
			s.likeness = likeness(item)
		}
		h.listed = append(h.listed, s)
	}
}

// completeLocked passes a complete listing to the watchers.
func (h *intakeHolds) completeLocked() {
	for watcher := range h.watchers {
		watcher <- h.listed // cannot block: the channel has capacity 1 and is used once
	}
	h.watchers, h.listed = nil, nil
}

// nextListing polls the source and returns the next complete listing.
func (h *intakeHolds) nextListing(ctx context.Context) ([]sourceItem, error) {
	watcher := make(chan []sourceItem, 1)
	h.mu.Lock()
	if h.watchers == nil {
		h.watchers = map[chan []sourceItem]struct{}{}
	}
	h.watchers[watcher] = struct{}{}
	h.mu.Unlock()
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.watchers, watcher)
	}()
	tick := time.NewTicker(relistInterval)
	defer tick.Stop()
	for h.isRestored() {
		h.handler.notify(ctx, h.handler.pollRequest())
		select {
		case items := <-watcher:
			if h.isRestored() {
				return items, nil
			}
		case <-tick.C: // the location has no handler, or its source is unreachable
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, errNotHeld
}

func (h *intakeHolds) isRestored() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.restored != ""
}

// survey returns everything that is currently at the source. It skips one listing, which may
// have started before the call.
func (h *intakeHolds) survey(ctx context.Context) ([]sourceItem, error) {
	if _, err := h.nextListing(ctx); err != nil {
		return nil, err
	}
	for {
		items, err := h.nextListing(ctx)
		if err != nil || !slices.ContainsFunc(items, func(i sourceItem) bool { return i.unopened }) {
			return items, err
		}
		if !pause.For(ctx, openPause) {
			return nil, ctx.Err()
		}
	}
}

// PreviewRelease lists the items that releasing a held location would affect. It returns nil if
// the location is not running on this node.
func (e *Exchange) PreviewRelease(ctx context.Context, location string) (*apitypes.ReleasePreview, error) {
	r := e.receivers.get(location)
	if r == nil {
		return nil, nil //nolint:nilnil // as the comment says
	}
	items, err := r.holds.survey(ctx)
	if err != nil {
		return nil, err
	}
	preview := &apitypes.ReleasePreview{Location: location, Items: []apitypes.ReleaseItem{}}
	r.mu.Lock()
	items = r.holds.undecidedLocked(items)
	for _, g := range r.status.backlog.reported {
		if !g.GetUnwanted() && !strings.HasPrefix(g.GetReason(), unstableReason) {
			preview.LeftOut = append(preview.LeftOut, apitypes.Left{
				Reason: g.GetReason(), Count: int(g.GetCount()), Names: apitypes.List(g.GetNames()), Since: time.UnixMilli(g.GetSinceMs()).UTC(),
			})
		}
	}
	r.mu.Unlock()
	slices.SortFunc(items, func(a, b sourceItem) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.key, b.key)) })
	digest := sha256.New()
	for _, item := range items {
		fmt.Fprintf(digest, "%q", item.key)
		if preview.Count++; !item.kept {
			preview.Removed++
		}
		if len(preview.Items) < apitypes.MaxReleaseItems {
			preview.Items = append(preview.Items, apitypes.ReleaseItem{Name: item.name, Size: item.size, Kept: item.kept})
		}
	}
	preview.Digest = hex.EncodeToString(digest.Sum(nil))
	return preview, nil
}
