package auditlog

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
)

func TestEventWithoutAQuorumIsLoggedAfterALimitedWait(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var log strings.Builder
		r := &Recorder{Node: "a", Log: slog.New(slog.NewTextHandler(&log, nil))}
		r.Commit = func(context.Context, ...*journalpb.Record) error { return errors.New("no leader") }
		began := time.Now()
		r.RecordAudit(api.WithCaller(t.Context(), "anna"), audit.Event{Kind: audit.Exported})
		if got := log.String(); time.Since(began) > commitTimeout || !strings.Contains(got, `by="anna on a"`) || !strings.Contains(got, "may lack") {
			t.Errorf("got %q after %v", got, time.Since(began))
		}
	})
}

func TestFrequentEventsAreLimited(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		committed := map[string]int{}
		r := &Recorder{Log: slog.New(slog.DiscardHandler), Commit: func(_ context.Context, records ...*journalpb.Record) error {
			committed[records[0].GetEvent().GetKind()]++
			return nil
		}}
		for range 120 {
			for _, kind := range []string{audit.SignInRefused, audit.JournalRead, audit.SignedIn} {
				r.RecordAudit(api.WithCaller(t.Context(), "anna"), audit.Event{Kind: kind})
				r.RecordAudit(api.WithCaller(t.Context(), "bob"), audit.Event{Kind: kind})
			}
			time.Sleep(time.Second)
		}
		if committed[audit.SignInRefused] != 2*maxRefusals || committed[audit.JournalRead] != 2 || committed[audit.SignedIn] != 240 {
			t.Errorf("got %v in two minutes", committed)
		}
	})
}

func TestLogHasNeitherReplayedEventsNorErrorTexts(t *testing.T) {
	var log strings.Builder
	started := time.Now()
	each := LedgerEvents(slog.New(slog.NewTextHandler(&log, nil)), started)
	each(api.Event{At: started.Add(-time.Second), Kind: "deployed", By: "anna on a"})
	each(api.Event{At: started, Kind: "item-suspended", Text: "invalid IBAN DE02"})
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "item-suspended") || strings.Contains(got, "IBAN") {
		t.Errorf("got %q", got)
	}
}
