package receive

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Context properties of a received row.
const (
	nameProperty = "sql.name"
	// recordProperty is the same for all versions of a row, so that a queue keeps them in order.
	recordProperty = "sql.record"
	columnProperty = "sql.column."
)

// Context lists the context properties that the sources set.
var Context = []string{nameProperty, recordProperty, columnProperty}

// maxResult is the size limit of a row, a listing or a procedure's result, in bytes.
const maxResult = 256 << 20

// Receiver returns the adapter's receiving side.
func Receiver() sdk.Receiver {
	return sdk.PolledOrPushed(func(p Properties) bool { return p.Procedure != "" }, openPolled, openProcedure,
		sdk.Exclusive(), sdk.SuspendedAt("in the database {{database}}, unchanged, as {{item.key}}"))
}

func openPolled(ctx context.Context, p Properties, env sdk.Env) (sdk.PolledSource, error) {
	deletes := p.After == ""
	p = p.withDefaults()
	query, err := database.Parse(p.Driver, p.Query)
	if err != nil {
		return nil, err
	}
	var after *database.Statement
	if len(p.Cursor) == 0 {
		if after, err = database.Parse(p.Driver, p.After); err != nil {
			return nil, err
		}
	}
	db, err := database.Open(ctx, p.Connection, max(env.MaxInFlight, 1)+1)
	if err != nil {
		return nil, err
	}
	t := &table{
		p: p, env: env, db: db, query: query,
		warnings: newWarnings(env.WarnAbout), pages: newPages(), reading: semaphore.NewWeighted(1),
		notes: newNotes(env.Note), volatile: slices.Concat(p.Volatile, query.VolatileColumns()),
	}
	t.notifications = newNotifications(p, func(text string) { t.notes.set("channel", text) }, env.Changed)
	warnOfZone := func(text string) { t.warnings.set("zone", text) }
	if after == nil {
		db.WatchZone(warnOfZone, query)
		return &cursor{table: t, horizon: db.NewHorizon(query), failingSince: map[string]time.Time{}, taken: map[string]bool{}}, nil
	}
	db.WatchZone(warnOfZone, query, after)
	return &marked{
		table: t, statement: after, after: db.NewRowChange(after), deletes: deletes,
		edits:   editLog{env: env, warnings: t.warnings, Edits: map[uint64]int{}},
		waiting: semaphore.NewWeighted(maxWaiting),
	}, nil
}

// loadCheckpoint decodes the location's checkpoint, and reports whether it has one.
func loadCheckpoint(ctx context.Context, env sdk.Env, into any) (bool, error) {
	data, err := env.LoadCheckpoint(ctx)
	if len(data) == 0 {
		return false, err
	}
	return true, json.Unmarshal(data, into)
}

func saveCheckpoint(ctx context.Context, env sdk.Env, state any, position string) error {
	data, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return env.SavePosition(ctx, data, position)
}
