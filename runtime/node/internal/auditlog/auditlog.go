// Package auditlog writes who did what to the node's log, and commits to the journal the events that the
// ledger does not have.
package auditlog

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// commitTimeout limits how long a response waits for its event.
	commitTimeout = 3 * time.Second
	commitRetry   = 100 * time.Millisecond
	// maxRefusals is per minute. Anyone who can reach the node can cause a refusal.
	maxRefusals = 10
	// readWindow is how long one event covers a caller's reads of the journal.
	readWindow = time.Hour
)

// Recorder records audit events. Safe for concurrent use.
type Recorder struct {
	Node   string
	Commit func(context.Context, ...*journalpb.Record) error
	Log    *slog.Logger

	refusals, reads window
}

// RecordAudit commits and logs an event of the context's caller. Without a quorum it only logs it.
func (r *Recorder) RecordAudit(ctx context.Context, e audit.Event) {
	now := time.Now()
	caller := api.Caller(ctx)
	switch {
	case e.Kind == audit.SignInRefused && r.refusals.count("", now, time.Minute) > maxRefusals:
		return
	case e.Kind == audit.JournalRead && r.reads.count(caller, now, readWindow) > 1:
		return
	}
	event := &pb.Event{
		AtMs: now.UnixMilli(), Kind: e.Kind, GapMs: -1, Text: ledger.TruncateNote(e.Text), By: strings.ToValidUTF8(caller, "") + " on " + r.Node,
		Subject: &pb.Subject{Kind: e.Subject.Kind, Name: strings.ToValidUTF8(e.Subject.Name, ""), Message: e.Subject.Message},
	}
	attrs := attrsOf(api.Event{Kind: e.Kind, By: event.By, Subject: e.Subject, Text: event.Text})
	if err := r.commit(ctx, &journalpb.Record{AtNs: now.UnixNano(), Kind: &journalpb.Record_Event{Event: event}}); err != nil {
		r.Log.Warn("event", append(attrs, "error", "the journal may lack this event: "+err.Error())...)
		return
	}
	r.Log.Info("event", attrs...)
}

// commit retries during an election. The journal's readers drop a repeat.
func (r *Recorder) commit(ctx context.Context, record *journalpb.Record) error {
	// A caller must not avoid the event by disconnecting.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTimeout)
	defer cancel()
	for {
		if err := r.Commit(ctx, record); err == nil || !pause.For(ctx, commitRetry) {
			return err
		}
	}
}

// window counts occurrences by key, and forgets all of them when its period ends.
type window struct {
	mu     sync.Mutex
	start  time.Time
	counts map[string]int
}

func (w *window) count(key string, now time.Time, period time.Duration) int {
	const maxKeys = 10_000
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.Sub(w.start) >= period || len(w.counts) >= maxKeys {
		w.start = now
		w.counts = map[string]int{}
	}
	w.counts[key]++
	return w.counts[key]
}

// LedgerEvents returns a function that logs the ledger's events since a node's start. The node applies
// some earlier ones again after a restart.
func LedgerEvents(log *slog.Logger, started time.Time) func(api.Event) error {
	started = started.Truncate(time.Millisecond)
	return func(e api.Event) error {
		// A read of content has a line of its own.
		if !e.At.Before(started) && e.Kind != ledger.NoteContentRead {
			log.Info("event", append(attrsOf(e), "index", e.Index)...)
		}
		return nil
	}
}

func attrsOf(e api.Event) (attrs []any) {
	if e.By == "" { // the text of an automatic event may quote an error, and with it a message's content
		e.Text = ""
	}
	for _, field := range [][2]string{
		{"kind", e.Kind}, {"by", e.By}, {"subject", strings.TrimSpace(e.Subject.Kind + " " + e.Subject.Name)},
		{"message", e.Subject.Message}, {"alert", e.Subject.Alert}, {"application", e.Application},
		{"host", e.Host}, {"group", e.Group}, {"of", e.Node}, {"from", e.From}, {"to", e.To}, {"cause", e.Cause}, {"text", e.Text},
	} {
		if field[1] != "" {
			attrs = append(attrs, field[0], field[1])
		}
	}
	return attrs
}
