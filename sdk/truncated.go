package sdk

import (
	"errors"
	"fmt"
	"slices"
)

// ErrTruncated is wrapped by the error of [PolledSource].List if the server returned only some of
// its items. List returns those items together with the error. The error raises an alert, and no
// missing item is treated as removed. The listed items are still picked up, which makes room for
// the others, unless the location is ordered or keeps its items.
var ErrTruncated = errors.New("the listing is incomplete")

// ErrTruncatedInOrder is an [ErrTruncated] that also promises that every omitted item follows the
// listed ones. An ordered location can use such a listing.
var ErrTruncatedInOrder = fmt.Errorf("%w", ErrTruncated)

// usableThoughTruncated reports whether the result of List is a truncated listing whose items can
// be picked up.
func (l *polled) usableThoughTruncated(items []Item, err error) bool {
	if !l.mayTruncate || !errors.Is(err, ErrTruncated) {
		return false
	}
	if l.inOrder && !errors.Is(err, ErrTruncatedInOrder) {
		return false // a listed item could overtake an omitted one
	}
	// Items that stay at the source would never make room for the omitted ones. The runtime also
	// needs a complete listing of them to detect a source that was restored from a backup.
	stayAtSource := slices.ContainsFunc(items, func(it Item) bool { return it.Kept })
	return len(items) > 0 && !stayAtSource
}
