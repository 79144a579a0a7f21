package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// connect creates the components. Each may use only those that precede it, so they form no cycle.
func (m *Machine) connect(from Inherited) {
	cfg := &m.cfg
	emit := m.effects.emit
	m.Source = &sourceState{stalled: cfg.Now(), lookingSince: from.LookingSince}
	m.Progress = &status{endpointState: "idle"}
	m.Backlog = newBacklog(from.Waiting, cfg.Now)
	m.Backlog.unmatched.baseline.discardBefore(from.LookingSince)
	m.Backlog.unmatched.belongsElsewhere = cfg.BelongsElsewhere
	m.schedule = newSchedule(cfg, from.Poll)
	m.lanes = &lanes{cfg: cfg, byKey: map[string]*lane{}, holding: map[string]*lane{}}
	m.Fates = &fateTable{
		cfg: cfg, source: m.Source,
		byKey: make(map[string]*knownItem, len(from.Fates)), lastSent: map[items.RecordID]*knownItem{},
	}
	m.Holds = &holds{cfg: cfg, emit: emit, source: m.Source, stopped: from.Stopped, restored: from.Restored}
	m.Gap = &gap{
		cfg: cfg, source: m.Source, status: m.Progress, fates: m.Fates, holds: m.Holds,
		restored: from.RestoredAt, stopped: from.DoubtUntil,
	}
	m.flights = &flights{lanes: m.lanes, byKey: map[string]*flight{}, reoffered: map[string]items.Candidate{}}
	m.overtaken = &overtaken{
		cfg: cfg, emit: emit, fates: m.Fates, flights: m.flights,
		isWithdrawing: func(key string) bool { return m.Expiries.forgetting[key] },

		watched: map[items.RecordID][]string{}, recordOf: map[string]items.RecordID{}, due: map[string]bool{}, marking: map[string]bool{},
	}
	m.records = &records{
		cfg: cfg, emit: emit, lanes: m.lanes, fates: m.Fates, flights: m.flights, overtaken: m.overtaken,
		lines: map[items.RecordID][]*version{}, byKey: map[string]*version{}, toReview: map[string]bool{},
	}
	m.Removals = &removals{cfg: cfg, backlog: m.Backlog, fates: m.Fates, byKey: map[string]*removal{}}
	m.Sharing = &sharing{
		cfg: cfg, emit: emit, holds: m.Holds,
		locking: map[string]items.Candidate{}, blocked: map[string]items.Candidate{},
	}
	m.ahead = &lookahead{
		cfg: cfg, emit: emit, lanes: m.lanes, fates: m.Fates, holds: m.Holds,
		inheritedHead: inheritedHead(from.Fates),
	}
	m.Reservations = &reservations{
		cfg: cfg, source: m.Source, fates: m.Fates, holds: m.Holds, flights: m.flights,
		byKey: map[string]bool{},
	}
	m.Queues = &queues{
		cfg: cfg, emit: emit, flights: m.flights,
		byPort: map[string]*portQueue{}, changed: map[string]*portQueue{}, reloadable: map[string]*portQueue{},
		loaded: map[string]*loadedItem{}, yielded: map[string]*loadedItem{}, redirected: map[string]bool{},
	}
	m.Recalls = &recalls{cfg: cfg, emit: emit, source: m.Source, status: m.Progress, fates: m.Fates, flights: m.flights, records: m.records}
	m.Expiries = &expiries{fates: m.Fates, removals: m.Removals}
	m.redeliveries = &redeliveries{
		cfg: cfg, emit: emit, source: m.Source, backlog: m.Backlog, lanes: m.lanes, fates: m.Fates,
		flights: m.flights, sharing: m.Sharing, records: m.records,
		expected: map[string]map[string]bool{}, replaced: map[string]bool{},
	}
	m.Listing = &listing{
		cfg: cfg, source: m.Source, backlog: m.Backlog, fates: m.Fates, flights: m.flights, ahead: m.ahead,
	}
	m.window = &offerWindow{cfg: cfg, pace: &m.pace, fates: m.Fates, holds: m.Holds, flights: m.flights, sharing: m.Sharing, queues: m.Queues, records: m.records}
	m.Parking = &parking{
		cfg: cfg, emit: emit, lanes: m.lanes, fates: m.Fates, holds: m.Holds, ahead: m.ahead,
		queues: m.Queues,
		parked: map[string]*parkedItem{},
	}
	m.outage = &outageHold{cfg: cfg, sharing: m.Sharing, queues: m.Queues, window: m.window}
	m.Enqueuer = &enqueuer{
		cfg: cfg, status: m.Progress, backlog: m.Backlog, lanes: m.lanes, fates: m.Fates, parking: m.Parking, records: m.records,
	}
	m.Store = &storedItems{
		cfg: cfg, source: m.Source, fates: m.Fates, holds: m.Holds, flights: m.flights, parking: m.Parking,
		backlog: m.Backlog, enqueuer: m.Enqueuer, records: m.records, gap: m.Gap, status: m.Progress,
		queued: map[string]bool{}, unsent: map[string]bool{},
	}
	m.Requests = &requests{
		cfg: cfg, emit: emit, source: m.Source, lanes: m.lanes, fates: m.Fates, holds: m.Holds,
		flights: m.flights, sharing: m.Sharing, queues: m.Queues, enqueuer: m.Enqueuer,
		storing: map[string]bool{},
	}
}
