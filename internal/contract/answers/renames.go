package answers

import (
	"context"
	"sync"
)

// Renames holds a file server's replies to the renames of one call, by their targets. It travels
// in the context, because the released interface for file servers returns only errors.
type Renames struct{ replies sync.Map }

type renamesKey struct{}

// CollectRenames returns a context in which [Renamed] records replies.
func CollectRenames(ctx context.Context) (context.Context, *Renames) {
	r := &Renames{}
	return context.WithValue(ctx, renamesKey{}, r), r
}

// Renamed records the reply that confirmed a rename, if the caller collects them.
func Renamed(ctx context.Context, target, reply string) {
	if r, ok := ctx.Value(renamesKey{}).(*Renames); ok {
		r.replies.Store(target, reply)
	}
}

// Reply returns the reply to the rename to target, or "".
func (r *Renames) Reply(target string) string {
	value, _ := r.replies.Load(target)
	reply, _ := value.(string)
	return reply
}
