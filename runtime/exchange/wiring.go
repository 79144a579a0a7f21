package exchange

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// newReceiver connects the components of a location. Each gets only what it uses.
func (e *Exchange) newReceiver(l *Location, fates map[string]*pb.Fate) *receiver {
	cfg := &e.cfg
	record := l.record()
	log := e.cfg.Log.With("location", l.Name)
	r := &receiver{
		name: l.Name, record: record, listens: l.Listens, handler: sources.NewHandler(l.Name, log), tasks: newTaskGroup(e.ctx),
		drained: make(chan struct{}), running: map[string]runningDelivery{},
	}
	in := &guardedIntake{replica: func(key string) *pb.Fate { return cfg.Fate(record, key) }, perform: r.perform}
	store := items.Store{Contents: cfg.storeFor(l), Record: record}
	r.intake = in
	r.scheduler = &scheduler{
		record: record, intake: in, handler: r.handler, committer: e.committer, log: log,
		ctx: r.tasks.ctx, wake: make(chan struct{}, 1), saving: make(chan struct{}, 1), saved: l.Poll,
	}
	r.idle = &idleItems{
		location: l.Name, record: record, shared: l.Shared, intake: in, committer: e.committer, propose: cfg.Propose,
		traffic: cfg.Traffic, log: log,
	}
	r.idle.removeOrphans = func(key string, was *pb.Fate) {
		r.tasks.start(func(ctx context.Context) { delivery.RemoveOrphans(ctx, r.delivery, key, was) })
	}
	if !l.Quiet {
		r.idle.addHistory = cfg.Tell
	}
	r.kept = &keptItems{ctx: e.ctx, store: store, node: cfg.Node, hasReplies: l.ReplyFrom != "", intake: in, idle: r.idle, log: log}
	r.kept.responses = &responseStore{ctx: r.tasks.ctx, store: store, open: l.OpenResponseStore}
	r.recaller = &recaller{location: l.Name, record: record, suspended: cfg.Suspended, intake: in, handler: r.handler}
	r.releaser = &releaser{record: record, newID: cfg.NewID, intake: in, handler: r.handler, idle: r.idle, log: log}
	r.checkpoint = &checkpointStore{
		record: record, shared: l.Shared, incarnation: cfg.Tenure.Incarnation, replica: cfg.Checkpoint,
		committer: e.committer, log: log,
	}
	if l.HoldsClaims {
		r.files = sources.NewClaimFiles(r.handler)
	}
	r.waker = newWaker(e.sendPorts, in)
	oneLane := l.Ordered && l.Lane == nil
	limitsPolls := l.PollItems != 0 || l.PollBytes != 0
	settings := intake.Config{
		Name: l.Name, Record: record, MaxInFlight: l.MaxInFlight, MinInFlight: l.MinInFlight, PollItems: l.PollItems, PollBytes: l.PollBytes,
		Ordered: l.Ordered, Hold: l.Hold, HoldFor: l.HoldFor, Lane: l.Lane, IgnoresRecords: l.IgnoresRecords, Timetable: l.Timetable,
		FixedOffers: l.FixedOffers, MayGrow: e.mayGrow(l),
		ReadsAhead: oneLane && !l.KeepShared && !limitsPolls,
		Ports:      l.Ports, Routed: l.Route != nil, SeveralPorts: l.Route != nil || len(l.Ports) > 1,
		StoresFirst: l.storesFirst(), HoldsClaims: l.HoldsClaims, CompleteLedger: l.CompleteLedger, Epoch: cfg.Tenure.Epoch,
		SharesStore: l.KeepShared || l.SharedStore != nil, AtLeastOnce: l.AtLeastOnce, Listens: l.Listens, BelongsElsewhere: l.BelongsElsewhere,
		Now: time.Now, Store: store, Canceled: r.tasks.isStopped, Log: log,
		Port: r.waker.view, Turn: r.waker.turn, Watch: r.waker.watch, Replica: in.replica, PassedPorts: e.sendPorts.Passed, UnrelatedPorts: e.sendPorts.Unrelated,
	}
	if l.Shared {
		r.locker = &locker{record: record, incarnation: cfg.Tenure.Incarnation, locks: &e.locks, allFates: cfg.AllFates, intake: in, idle: r.idle}
		r.kept.locker = r.locker
		settings.View = r.locker.view
		fates = nil                // the locker loads this node's fates
		r.recaller.suspended = nil // the count would include other nodes' items
	}
	in.machine = intake.New(settings, intake.Inherited{
		Fates: fates, Poll: l.Poll, Waiting: l.Waiting, LookingSince: l.LookingSince, Stopped: l.Stopped, Restored: l.Restored,
		RestoredAt: l.RestoredAt, DoubtUntil: l.DoubtUntil,
	})
	r.delivery = e.deliveryConfig(l, in, r.kept, log)
	r.delivery.Senders = delivery.NewSenders(r.handler, r.tasks.start, func(by int) {
		in.do(func(m *intake.Machine) { m.CountSenders(by) })
	})
	r.releaser.delivery = r.delivery
	r.janitor = &janitor{intake: in, idle: r.idle, kept: r.kept, recaller: r.recaller, scheduler: r.scheduler, locker: r.locker, delivery: r.delivery}
	if l.Ordered {
		r.delivery.Newest = new(delivery.NewestID)
	}
	if !l.Shared { // otherwise no node knows all messages of a failed node's batch
		r.delivery.Ports.Markers = delivery.NewMarkers(fates)
	}
	return r
}

// mayGrow returns intake.Config.MayGrow. A port can get steps while the location runs.
func (e *Exchange) mayGrow(l *Location) func() bool {
	always := l.Steps != nil || l.Route != nil || l.Claims != ""
	to := l.Ports
	return func() bool { return always || slices.ContainsFunc(to, e.sendPorts.HasSteps) }
}

func (e *Exchange) deliveryConfig(l *Location, in *guardedIntake, kept *keptItems, log *slog.Logger) *delivery.Config {
	cfg := &e.cfg
	others := &e.receivers
	archiveOutput := cfg.ArchiveOutput
	if !l.Keep {
		archiveOutput = nil
	}
	return &delivery.Config{
		Settings: delivery.Settings{
			Steps: l.Steps, StepsID: l.StepsID, SkipBadParts: l.SkipBadParts, FailedTo: l.FailedTo, ReplyFrom: l.ReplyFrom, SettleAfter: l.SettleAfter,
			Ordered: l.Ordered, OrdersParts: l.OrdersParts, Hold: l.Hold, HoldFor: l.HoldFor, ArchiveAll: l.Keep, ArchiveSuspended: l.KeepSuspended,
			ArchiveSuspendedOffers: l.KeepSuspendedOffers, StoresFirst: l.storesFirst(), Restored: !l.RestoredAt.IsZero(),
			Shared: l.Shared, AtLeastOnce: l.AtLeastOnce && !l.Shared, // other nodes need the fates
		},
		Router: delivery.NewRouter(l.Ports, l.Route),
		Fates: delivery.Fates{
			Record: l.record(), Epoch: cfg.Tenure.Epoch, Committer: e.committer, Locks: &e.locks, Exemption: exemptionOf(l, e.committer), Releasing: new(sync.Map),
			Replica: cfg.Fate, Table: in, All: cfg.AllFates, Suspended: cfg.Suspended, CheckDraw: cfg.CheckDraw,
		},
		Ports: delivery.Ports{Set: e.sendPorts, Caller: cfg.BatchCaller, Tenure: cfg.Tenure, Leftovers: e.leftovers, IgnoresDeliveryID: cfg.IgnoresDeliveryID},
		Store: delivery.Store{
			Store: kept.store, Node: cfg.Node, Replicated: l.KeepShared, Add: kept.add, Drop: kept.drop,
			Responses: kept.responses.get, CheckRoom: cfg.CheckKept,
		},
		Claims: delivery.Claims{Location: l.Claims, Files: func() *sources.ClaimFiles { return others.claimFiles(l.Claims) }},
		Observers: delivery.Observers{
			Refusals: delivery.NewRefusalLimit(),
			Location: l.Name, Record: l.record(), Node: cfg.Node, Quiet: l.Quiet, Log: log, Status: in, Traffic: cfg.Traffic, Tracer: cfg.Tracer,
			NewID: cfg.NewID, AddHistory: cfg.Tell, Untracked: cfg.Untracked, Arrived: cfg.Arrived, Archive: cfg.Keep, HideCredentials: cfg.HideCredentials, Failpoint: cfg.Steps,
			ArchiveOutput: archiveOutput,
			Loops:         l.Loops,
		},
		Spool: cfg.Spool, Scheduler: in, Source: in, EarlierSteps: cfg.EarlierSteps, Go: e.work, Succession: l.Succession,
		Surrender: func(from ledger.Predecessor, key string, replica *pb.Fate) (*pb.Fate, func()) {
			return others.surrender(from, key, replica, l.Succession.Until)
		},
	}
}

// exemptionOf returns nil for a location whose deliveries are all in the journal.
func exemptionOf(l *Location, committer *commit.Committer) *delivery.Exemption {
	x := &delivery.Exemption{Location: l.Name, Committer: committer}
	switch {
	case l.Quiet:
		x.Reason = journalpb.Exemption_UNTRACKED
	case l.AtLeastOnce:
		x.Reason = journalpb.Exemption_AT_LEAST_ONCE
	default:
		return nil
	}
	return x
}

// storeFor returns the store for a location's content, or nil if there is none.
func (cfg *Config) storeFor(l *Location) ContentStore {
	if l.SharedStore != nil {
		return l.SharedStore
	}
	if l.KeepShared && cfg.KeptShared != nil {
		return cfg.KeptShared
	}
	return cfg.Kept
}

type noTraffic struct{}

func (noTraffic) Received(string, int64)                    {}
func (noTraffic) Completed(string, time.Duration)           {}
func (noTraffic) LocationFailed(string)                     {}
func (noTraffic) MessageFailed(string)                      {}
func (noTraffic) Sent(string, string, int64, time.Duration) {}
func (noTraffic) PortFailed(string)                         {}
