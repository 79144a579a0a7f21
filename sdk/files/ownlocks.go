package files

import (
	"context"
	"path"
)

// ownLocks returns the lock files of the names that no other message can have. They can be removed
// before they are stale.
func (k *sink) ownLocks(at place) (locks []string) {
	for _, name := range at.Names() {
		unique := k.Name.Unique() || name != at.Name
		if unique && k.Placement.IfExists != ExistsReplace {
			locks = append(locks, lockName(path.Join(at.Directory, name)))
		}
	}
	return locks
}

// retryUnlock removes a lock whose connection broke after the rename. No later attempt would remove
// it, because the message has arrived. It must be called outside a session.
func (k *sink) retryUnlock(ctx context.Context, s *staged) {
	if !s.lockLeft {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cleanUpMax)
	defer cancel()
	if err := k.withReceipt(ctx, s, func(k *sink) error { return k.removeLeftovers(ctx, k.ownLocks(s.place)...) }); err != nil {
		k.env.Log.Warn("cannot remove the lock file of a delivered message", "file", Text(s.Name), "error", err)
	}
}
