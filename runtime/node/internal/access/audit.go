package access

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Recorder adds events to the ledger.
type Recorder interface {
	NoteAbout(ctx context.Context, kind string, subject *pb.Subject, text string) error
}

const (
	// repeatWindow is how long one event covers identical reads, such as those of a page that refreshes.
	repeatWindow = time.Minute
	maxRecent    = 10_000
)

// auditor records who read content.
type auditor struct {
	recorder Recorder
	log      *slog.Logger

	mu     sync.Mutex
	recent map[[2]string]time.Time // by caller and object
}

// read returns an error if the content must be withheld, because the read cannot be recorded. The
// node's socket keeps working without a quorum, and leaves only the log line then.
func (a *auditor) read(ctx context.Context, subject *pb.Subject, object string) error {
	key := [2]string{api.Caller(ctx), object}
	if !a.isRecent(key) {
		if err := a.recorder.NoteAbout(ctx, ledger.NoteContentRead, subject, object); err == nil {
			a.remember(key)
		} else if api.PrincipalFrom(ctx) != nil {
			return api.Unavailable("cannot record that you read this content: %v; try again, or use the node's socket", err)
		}
	}
	a.log.Info("content read", "by", api.Caller(ctx), "of", object)
	return nil
}

func (a *auditor) isRecent(key [2]string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.recent[key]) < repeatWindow
}

func (a *auditor) remember(key [2]string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.recent == nil || len(a.recent) >= maxRecent {
		a.recent = map[[2]string]time.Time{}
	}
	a.recent[key] = time.Now()
}
