package poll

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestMissingRecordIsGivenUpAfterADay(t *testing.T) {
	for age, want := range map[time.Duration]int{23 * time.Hour: 1, 25 * time.Hour: 0} {
		d := &feed{env: sdk.Env{Log: slog.New(slog.DiscardHandler)}}
		d.position.Undelivered = []undelivered{{Keys: []string{"7"}}}
		d.recovery = recovery{began: time.Now().Add(-age), due: time.Now().Add(time.Hour)}
		if err := d.recoverRecords(t.Context(), &fetcher{}); err != nil {
			t.Fatal(err)
		}
		if got := keysOf(d.missing()); len(got) != want {
			t.Errorf("after %v: missing %q, want %d records", age, got, want)
		}
	}
}

func TestDroppedRecordIsGivenUpAfterAWeek(t *testing.T) {
	const day = 24 * time.Hour
	a := &api{size: 10}
	l := start(t, unpaged(serve(t, a.ServeHTTP)))
	l.items()
	a.with(func() { a.grow(1) })
	l.items()
	a.with(func() { a.rows = nil })
	c := l.reader.(*collection)
	for _, step := range []struct {
		age  time.Duration
		want int
	}{{6 * day, 1}, {8 * day, 0}} {
		c.entries[0].seen = time.Now().Add(-step.age)
		if got := l.items(); len(got) != step.want {
			t.Fatalf("after %v: got %d records, want %d", step.age, len(got), step.want)
		}
	}
	l.warns("up to 1 record")
}

// endlessReader has a poll that runs until it is canceled.
type endlessReader struct{ reader }

func (endlessReader) poll(ctx context.Context, _ *fetcher) error {
	<-ctx.Done()
	return ctx.Err()
}

func (endlessReader) list(_ context.Context, failure error) ([]sdk.Item, error) { return nil, failure }

func TestPollTimesOutAfter12Hours(t *testing.T) {
	settings := unpaged(serve(t, (&api{}).ServeHTTP))
	race.Synctest(t, func(t *testing.T) {
		l := start(t, settings)
		l.reader, l.loaded, l.listWait = endlessReader{l.reader}, true, 13*time.Hour
		started := time.Now()
		if _, err := l.List(t.Context()); !errors.Is(err, context.DeadlineExceeded) || time.Since(started) != 12*time.Hour {
			t.Errorf("got %v after %v, want a timeout after 12h", err, time.Since(started))
		}
	})
}

func TestMissingRecordsAreSearchedAtLeastHourly(t *testing.T) {
	d := &feed{recovery: recovery{began: time.Now().Add(-5 * time.Hour)}}
	if err := d.recoverRecords(t.Context(), &fetcher{}); err != nil {
		t.Fatal(err)
	}
	if got := time.Until(d.recovery.due).Round(time.Minute); got != time.Hour {
		t.Errorf("the next search is due in %v, want 1h", got)
	}
}
