package exchange

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// ProposeFunc proposes a command to the ledger's leader and returns the result.
type ProposeFunc = commit.ProposeFunc

// LoopGuard follows the messages of a location that may read its own output.
type LoopGuard = delivery.LoopGuard

// Config configures an Exchange.
type Config struct {
	Tenure    ownership.Tenure
	Locations []Location
	Ports     map[string]PortPolicy
	// Fates is a snapshot of all fates, by location and key, taken after this node's replica
	// applied the group's assignment. It includes everything that previous owners committed.
	Fates map[string]map[string]*pb.Fate
	// Fate returns an item's current fate in the replica, or nil.
	Fate func(record, key string) *pb.Fate
	// Checkpoint returns a record's checkpoint in the replica, or nil.
	Checkpoint func(record string) []byte
	// CheckDraw is ledger.CheckDraw for the replica. Only ports with counters need it. For a command
	// that draws numbers, Propose must not return nil before the replica has applied it.
	CheckDraw func([]*pb.Number) error
	// Suspended returns the number of suspended items that the replica has for a record. While
	// it matches the exchange's own count, there are no new operator commands for suspended
	// items. If Suspended is nil, the exchange checks every suspended item instead.
	Suspended func(record string) int
	// View calls its argument with the replica's state, and AllFates iterates over a record's fates
	// there. Only shared locations need them. If View is set, Propose must not return nil before the
	// replica has applied the command.
	View     func(func(*pb.State))
	AllFates func(record string) iter.Seq2[string, *pb.Fate]
	Propose  ProposeFunc
	// IgnoresDeliveryID, if not nil, reports whether some node's adapter for a port predates
	// delivery IDs. Such a port gets the message ID, so that all nodes use the same one.
	IgnoresDeliveryID func(port string) bool
	// HasOutageAlert, if not nil, reports whether the ledger has an open alert about a port's outage.
	HasOutageAlert func(port string) bool
	// Fenced, if not nil, is called when the exchange has stopped because the ledger rejected a
	// commit. It must not block.
	Fenced      func(error)
	BatchCaller BatchCaller
	Spool       *Spool
	// Kept, if not nil, stores the content of items from read-once sources. KeptShared is used
	// instead for locations with KeepShared. Node is this node's name, used in messages about
	// such content.
	Kept, KeptShared ContentStore
	Node             string
	// CheckKept, if not nil, returns an error while Kept accepts no content. Calls wait meanwhile, because
	// Kept gets every response that the queue servers refuse.
	CheckKept func() error
	// HideCredentials, if not nil, returns message properties in the form that may be recorded.
	HideCredentials func(properties map[string]string) map[string]string
	// NewID returns a new UUIDv7.
	NewID func() string
	// Tell receives message history events. It must not block, and may be nil.
	Tell func(Event)
	// Untracked, if not nil, is called instead for each message that a location with Quiet receives.
	Untracked func(location string)
	// Arrived is called with an item's name and properties the first time a location picks it
	// up. It must not block, and may be nil.
	Arrived func(location, name string, properties map[string]string)
	// Traffic counts messages. It may be nil.
	Traffic TrafficRecorder
	// Tracer records spans. It may be nil.
	Tracer *tracing.Tracer
	// Keep stores a copy of a message's content. It may be nil, and must not retain m.
	Keep func(ctx context.Context, m *Message, found manifest.Findings) error
	// ArchiveOutput stores a copy of what a port was sent or has responded, for locations with Keep. It may be nil.
	ArchiveOutput func(context.Context, outputs.Output) error
	// EarlierSteps returns the steps with the given Location.StepsID from any retained deployment,
	// and a function that releases them, or nil if no deployment has them. It is used for an item
	// that was partly delivered when its location's steps changed. It may be nil.
	EarlierSteps func(id uint64) (steps Pipeline, release func())
	// Steps, if not nil, is called at every failpoint of every message. It is for tests.
	Steps func(Failpoint)
	Log   *slog.Logger
}

// Location configures a receive location.
type Location struct {
	Name, Adapter string
	// Record is the ledger's key for the fates of this location's source. Default: Name.
	Record string
	// LookingSince is when the settings that select the location's items last changed, or zero
	// if they never have. Older items may still be at the source even though they are no longer
	// listed.
	LookingSince time.Time
	// Succession lists the locations from which this one may have taken over items.
	Succession Succession
	// Ports receive every item, unless Route is set. Route returns the ports for a message's
	// properties, each port once, or none if no route matches. An error suspends the item.
	Ports []string
	Route func(properties map[string]string) ([]string, error)
	// Loops is set if the location may read its own output.
	Loops LoopGuard `json:"-"`
	// HoldFor is Hold for the items that one of these ports has yet to get.
	HoldFor []string `json:",omitempty"`
	// Listens means that senders connect to the location, so nothing waits at its source.
	Listens bool `json:"-"`
	// BelongsElsewhere, if not nil, reports whether another endpoint reads or writes an entry that the
	// location passes over. It must not block.
	BelongsElsewhere func(name string) bool `json:"-"`
	// Steps, if not nil, process every item between reading and routing. StepsID identifies them
	// across nodes, names and deployments; see Config.EarlierSteps. It is 0 only without steps.
	Steps   Pipeline `json:"-"`
	StepsID uint64   `json:",omitempty"`
	// SkipBadParts means that a part that fails a step does not fail the other parts of its item.
	SkipBadParts bool `json:",omitempty"`
	// FailedTo is the port that gets the messages on which a step or routing fails. If it is empty,
	// they are suspended.
	FailedTo string `json:",omitempty"`
	// ReplyFrom is the port whose response goes to the sender of a request.
	ReplyFrom string `json:",omitempty"`
	// SettleAfter is "chain", "call" or empty, like the setting settle_after.
	SettleAfter string `json:",omitempty"`
	// MaxInFlight is the maximum number of concurrent deliveries.
	MaxInFlight int
	// MinInFlight, unless it is zero, is the limit while deliveries are slow or large.
	MinInFlight int `json:",omitempty"`
	// FixedOffers means that a source that pushes is configured with MaxInFlight, and not with MinInFlight.
	FixedOffers bool `json:"-"`
	// InFlightReason explains MaxInFlight in the status.
	InFlightReason string `json:"-"`
	// PollItems and PollBytes limit how much is picked up per listing. Zero means no limit.
	PollItems int
	PollBytes int64
	// Ordered means that items in the same lane are delivered one at a time. Lane computes an
	// item's lane from the properties known before reading. If Lane is nil, all items share one
	// lane.
	Ordered bool
	Lane    func(properties map[string]string) (string, error)
	// OrdersParts sends the parts of a split item one at a time, as Ordered does.
	OrdersParts bool
	// IgnoresRecords lets the versions of a record overtake each other.
	IgnoresRecords bool
	// Hold means that a suspended item of an ordered location blocks its lane. At any other location,
	// it blocks the newer versions of its record.
	Hold bool
	// AtLeastOnce means that delivered items leave no fate in the ledger. After a crash, an item
	// may be sent again without a probe.
	AtLeastOnce bool
	// Keep stores a copy of every message's content for operators. Quiet leaves the location's
	// messages out of the history.
	Keep, Quiet bool
	// KeepSuspended stores copies of suspended messages only.
	KeepSuspended bool
	// KeepSuspendedOffers is KeepSuspended for a broker's messages, which cannot be read at their source.
	KeepSuspendedOffers bool
	// KeepShared replicates the content of every item to several nodes from the time it is read
	// until it is delivered, because the source may allow only one read.
	KeepShared bool
	// SharedStore is the store for KeepShared. Default: Config.KeptShared.
	SharedStore ContentStore
	// OpenResponseStore, if not nil, is called when a response needs a store, until it returns one. That
	// store must include the content of Config.Kept.
	OpenResponseStore func() ContentStore `json:"-"`
	// Claims names the location that holds claim content. If it is empty, claims are delivered
	// unchanged. HoldsClaims means that this location holds claim content.
	Claims      string
	HoldsClaims bool
	// Shared means that other nodes run the location too. It requires Config.View,
	// and excludes Ordered, KeepShared, claims and polls at fixed times.
	Shared bool `json:",omitempty"`
	// Timetable controls when the location polls for items.
	Timetable Timetable
	// Stopped means that an operator has stopped the location.
	Stopped bool
	// Restored, if not empty, is the reason why the location may not pick up items after a
	// restore from backup.
	Restored string
	// RestoredAt is when the cluster was last restored. The old cluster may have delivered the unknown
	// items that arrived until DoubtUntil. Both are usually zero.
	RestoredAt, DoubtUntil time.Time `json:"-"`
	// CompleteLedger means that the ledger has never lost an entry in a recovery or a restore.
	CompleteLedger bool
	// Waiting is the result of Exchange.Waiting on previous owners.
	Waiting []Waiting
	// Poll is the ledger's record of the last scheduled poll, or nil.
	Poll *pb.Poll
}

func (l *Location) record() string { return cmp.Or(l.Record, l.Name) }

// storesFirst reports whether requests are answered as soon as they are stored.
func (l *Location) storesFirst() bool { return l.KeepShared && l.ReplyFrom == "" }

// Paused reports whether the location's handler must start paused. A paused handler polls only
// on request.
func (l Location) Paused(now time.Time) bool {
	open, _ := l.Timetable.IsOpen(now)
	held := l.Stopped || l.Restored != ""
	return held || !open || l.Timetable.Next != nil
}
