package delivery

import (
	"context"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Message is a message with its properties and parts.
type Message = adapterpb.Message

// Config is shared by the deliveries of one location. It must not change once one has started.
type Config struct {
	Settings
	Router     *Router
	Senders    *Senders
	Fates      Fates
	Ports      Ports
	Store      Store
	Claims     Claims
	Observers  Observers
	Spool      *spool.Spool
	Scheduler  Scheduler
	Source     SourceState
	Succession Succession
	// Surrender takes an item's fate away from a predecessor. It returns nil unless that location has
	// certainly stopped reading the item. undo is nil if the location no longer runs.
	Surrender func(from ledger.Predecessor, key string, replica *pb.Fate) (fate *pb.Fate, undo func())
	// EarlierSteps returns the steps of a retained deployment, or nil. It may be nil itself.
	EarlierSteps func(id uint64) (steps ports.Pipeline, release func())
	// Go runs a function in a goroutine that the exchange owns.
	Go func(func())
	// Newest is set for ordered locations.
	Newest *NewestID
}

// Settings are the fields of exchange.Location that affect a single delivery.
type Settings struct {
	Steps                                                ports.Pipeline
	StepsID                                              uint64
	SkipBadParts                                         bool
	FailedTo, ReplyFrom                                  string
	SettleAfter                                          string
	Ordered, OrdersParts, Hold                           bool
	AtLeastOnce, Shared                                  bool
	ArchiveAll, ArchiveSuspended, ArchiveSuspendedOffers bool
	// HoldFor is Hold for failures at these ports.
	HoldFor []string
	// StoresFirst means that requests are answered as soon as they are stored.
	StoresFirst bool
	// Restored means that the cluster was restored from a backup.
	Restored bool
}

// Fates stores the fates of a location's record.
type Fates struct {
	Record    string
	Epoch     uint64
	Committer *commit.Committer
	Locks     *commit.Locks
	// Exemption is nil if every delivery of the location gets a row in the cluster's journal.
	Exemption *Exemption
	// Replica returns a fate from this node's replica.
	Replica func(record, key string) *pb.Fate
	Table   FateTable
	// All iterates over a record's fates in the replica. It is set for shared locations. Suspended counts
	// the suspended ones, and may be nil.
	All       func(record string) iter.Seq2[string, *pb.Fate]
	Suspended func(record string) int
	// Releasing maps the keys of mutable items to channels that are closed once the ledger has forgotten them.
	Releasing *sync.Map
	// CheckDraw is ledger.CheckDraw for the replica.
	CheckDraw func([]*pb.Number) error
}

// FateTable is the owner's copy of the committed fates, which may be ahead of the replica.
type FateTable interface {
	Fate(key string) *pb.Fate
	SetFate(key string, f *pb.Fate, inDoubt bool)
	// ReloadFate is called when the ledger has rejected a change.
	ReloadFate(key string)
	ApplyCommitted(change *pb.FateChange)
	// ApplyCommand picks up an operator's command for a suspended item, and reports whether it found one.
	ApplyCommand(key string) bool
}

// Ports are the send ports as one tenure sees them.
type Ports struct {
	*ports.Set
	Caller    ports.Caller
	Tenure    ownership.Tenure
	Markers   *Markers
	Leftovers *Leftovers
	// IgnoresDeliveryID, if not nil, reports whether some node's adapter predates delivery IDs.
	IgnoresDeliveryID func(port string) bool
}

// Store keeps the content that a source may no longer have.
type Store struct {
	items.Store
	Node string
	// Replicated means that every item is stored on several nodes as soon as it is read.
	Replicated bool
	// Add stores a new item and queues it. Drop removes content that is no longer needed.
	Add  func(context.Context, kept.Copy) error
	Drop func(key string)
	// Responses returns the store for the responses of calls.
	Responses func() items.Store
	// CheckRoom, if not nil, returns an error while a response cannot be stored.
	CheckRoom func() error
}

// Claims names the location that holds claim content, if any. Files returns nil unless it runs here.
type Claims struct {
	Location string
	Files    func() *sources.ClaimFiles
}

// Observers are told what happens to messages. exchange.Config describes the functions.
type Observers struct {
	Location, Record string
	Node             string
	Quiet            bool
	Log              *slog.Logger
	Status           Status
	Traffic          TrafficRecorder
	Tracer           *tracing.Tracer
	NewID            func() string
	AddHistory       func(Event)
	Untracked        func(location string)
	Arrived          func(location, name string, properties map[string]string)
	Archive          func(context.Context, *Message, manifest.Findings) error
	ArchiveOutput    func(context.Context, outputs.Output) error // nil without ArchiveAll
	HideCredentials  func(map[string]string) map[string]string
	Failpoint        func(Failpoint)
	// Loops may be nil.
	Loops LoopGuard
	// Refusals is required for listeners.
	Refusals *RefusalLimit
}

// Status is what operators see of a location.
type Status interface {
	// Note records that the named item was received, or has failed with err.
	Note(name string, err error)
	SetError(err error)
	NoteUndelivered(item *adapterpb.Item, why reasons.Reason)
	WaitingForSpool(by int)
	// WaitingSince returns since when and why an item waits at its source, or the zero time.
	WaitingSince(key string) (since time.Time, why string)
}

// Scheduler decides which of a location's items run.
type Scheduler interface {
	// NextAction chooses how an item continues after a failure.
	NextAction(c items.Candidate, f *pb.Fate) items.Action
	// BeginSend reports whether a port has room for a limited send, and Wait queues a send until its
	// ticket is ready. After either, EndSend must follow the send's last attempt.
	BeginSend(*items.Ticket) bool
	Wait(*items.Ticket)
	EndSend(*items.Ticket)
	// SendIsSlow lets a limited send count as waiting.
	SendIsSlow(*items.Ticket)
	// RemovalIsSlow frees the slot of a delivered item that still holds this many bytes of memory.
	RemovalIsSlow(key string, bytes int64)
	// Weighed reports the size of an unweighed job, including the outputs of its steps.
	Weighed(key string, bytes int64)
	// Narrow reports that steps may have needed more resources than a job's size shows.
	Narrow()
	// Decided reports that a paced job only waits for its broker to confirm a verdict.
	Decided(key string)
	IsPortFull(port string) bool
	// Review reports a change in an item's items.Activity.
	Review(key string)
}

// SourceState is what the location has learned about its source.
type SourceState interface {
	// ReadFailed counts a failed read, and reports whether to give up.
	ReadFailed(key string) (failures int, giveUp bool)
	// AwaitsContent reports whether DeliveredAs needs an item's content.
	AwaitsContent(item *adapterpb.Item) bool
	// DeliveredAs returns the key under which the same item was delivered before, if any.
	DeliveredAs(item *adapterpb.Item, content uint64) (key string, ok bool)
	// PartlyDelivered returns the fate of a partly delivered file that the item replaces, or nil.
	PartlyDelivered(key string, path uint64) *pb.Fate
	// Verified records that the current handler has read a delivered item, so that it is not read again
	// for every attempt to remove it.
	Verified(key string)
	IsVerified(key string) bool
	// DeferRemoval records that the source will remove an item in a later batch.
	DeferRemoval(key string)
	IsRemovalDeferred(key string) bool
	// Removed records that the source has confirmed a removal, and RemovedContent returns that hash.
	Removed(key string, content uint64)
	RemovedContent(key string) uint64
	// NotRemoved records that the source has kept the item, and KeyReused that another has its key.
	NotRemoved(key, name string)
	KeyReused(key string)
	// Released records that a mutable item is settled, and has no fate anymore.
	Released(key string)
}
