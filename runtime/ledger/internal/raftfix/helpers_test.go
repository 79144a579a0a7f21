package raftfix_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// The external tests run a whole ledger, so they also fail if it does not install a workaround.

func timing(timeout time.Duration) ledger.Timing {
	return ledger.Timing{Heartbeat: timeout, Election: timeout, LeaderLease: timeout, Commit: 10 * time.Millisecond}
}

// within returns a context with a timeout. Unlike t.Context, it also works during cleanup.
func within(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), await.Limit)
	t.Cleanup(cancel)
	return ctx
}

// disk is a log that can hang.
type disk struct {
	*raft.InmemStore
	hangs atomic.Pointer[chan struct{}]
	waits chan struct{} // if not nil, receives a value when a write begins to hang
}

func (d *disk) StoreLogs(logs []*raft.Log) error {
	if hang := d.hangs.Load(); hang != nil {
		select {
		case d.waits <- struct{}{}:
		default:
		}
		<-*hang
	}
	return d.InmemStore.StoreLogs(logs)
}

func (d *disk) hang() (heal func()) {
	ch := make(chan struct{})
	d.hangs.Store(&ch)
	return func() { d.hangs.Store(nil); close(ch) }
}
