package intake

import (
	"log/slog"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Config configures a Machine. exchange.Location describes the settings.
type Config struct {
	Name, Record  string
	MaxInFlight   int
	MinInFlight   int
	FixedOffers   bool
	PollItems     int
	PollBytes     int64
	Ordered, Hold bool
	Lane          func(properties map[string]string) (string, error)
	Timetable     Timetable
	Ports         []string
	// IgnoresRecords lets the versions of a record overtake each other.
	IgnoresRecords bool
	// ReadsAhead lets a single lane start items before their turn.
	ReadsAhead bool
	// Routed means that the ports depend on the message, and SeveralPorts that there is more than one.
	Routed, SeveralPorts bool
	// StoresFirst means that requests are answered as soon as they are stored.
	StoresFirst                 bool
	HoldsClaims, CompleteLedger bool
	Epoch                       uint64

	// The machine only reads through the following.
	Now func() time.Time
	// MayGrow reports whether steps or claims can make a message larger than its item. It may be nil.
	MayGrow func() bool

	// These are as in exchange.Location.
	HoldFor          []string
	Listens          bool
	BelongsElsewhere func(name string) bool

	Store items.Store
	Port  func(name string) PortView
	// Turn returns what a port would answer a message now. Watch asks for a call of Queues.Recheck
	// at the port's next change.
	Turn  func(port string, a *ports.Attempts) ports.Turn
	Watch func(port string)
	// PassedPorts is ports.Set.Passed, and UnrelatedPorts is ports.Set.Unrelated.
	PassedPorts, UnrelatedPorts func(*pb.Fate) []string
	// Replica returns an item's fate in this node's replica, or nil.
	Replica func(key string) *pb.Fate
	// SharesStore means that the store is on the queue servers. AtLeastOnce means that items are sent without a fate.
	SharesStore, AtLeastOnce bool
	// View is nil unless other nodes run the location too.
	View func(key string) ItemView
	// Canceled reports whether the tenure or the location has ended.
	Canceled func() bool
	Log      *slog.Logger
}

func (c *Config) isShared() bool { return c.View != nil }

// hasOpenPort reports whether new messages may be for a port that is open.
func (c *Config) hasOpenPort() bool {
	return c.Routed || slices.ContainsFunc(c.Ports, func(name string) bool { return !c.Port(name).Closed })
}

// hasOtherPorts is hasOpenPort for a location with several ports.
func (c *Config) hasOtherPorts() bool { return c.Routed || c.SeveralPorts && c.hasOpenPort() }

// PortView is the state of a send port. The zero value means that no message waits for it.
type PortView struct {
	// Closed means that messages wait, and Paused that an operator or a window is the cause.
	Closed, Paused bool
	// Lasting means that the port is paused, or has been down for longer than a restart takes.
	Lasting bool
	// Unconfirmed means that the port is down, but a different message might arrive.
	Unconfirmed bool
	// HasRate means that a send may wait inside the port, for its rate limit.
	HasRate bool
	// For a closed port: why it is closed, since when it is down, and when it opens or is tried next.
	Reason          string
	DownSince, Next time.Time
}

// Inherited is the state with which a location starts.
type Inherited struct {
	Fates        map[string]*pb.Fate
	Poll         *pb.Poll
	Waiting      []Waiting
	LookingSince time.Time
	Stopped      bool
	Restored     string
	// RestoredAt and DoubtUntil are the times in the ledger's record, or zero.
	RestoredAt, DoubtUntil time.Time
}
