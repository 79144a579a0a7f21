// Package concerns notes in the ledger what needs attention, and tells people when that begins
// and when it is over: once each, whichever node leads.
package concerns

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

// Patience has the times of attention; tests have shorter ones.
type Patience struct {
	// Look is how often the leader looks at the cluster's status, and each node whether people
	// have to be told something.
	Look time.Duration
	// Lasts is how long something has to need attention, or not any more, before it is an
	// event and people are told: a failover takes less.
	Lasts time.Duration
	// Turn is how long nodes that do not lead let the leader go first: it may lack the section
	// notify, or not reach the server.
	Turn time.Duration
}

// UsualPatience is that of all nodes in use.
var UsualPatience = Patience{Look: 10 * time.Second, Lasts: 30 * time.Second, Turn: 30 * time.Second}

// commitWithin bounds a request for the status, and a commit.
const commitWithin = 5 * time.Second

// Config configures a node's Watch.
type Config struct {
	// Node and Cluster are names.
	Node, Cluster string
	Ledger        *ledger.Ledger
	Peers         *peers.Peers
	Status        func(context.Context) (*api.Status, error)
	Members       func() []membership.Member
	Notify        config.NotifySection
	// CurrentNotify, if not nil, replaces Notify. It returns the section that is in effect, and a
	// function that resolves its references.
	CurrentNotify func() (config.NotifySection, func(context.Context) (config.NotifySection, error))
	Patience      Patience
	Log           *slog.Logger
}

// Watch is one node's part in watching over the cluster.
type Watch struct {
	cfg     Config
	failure atomic.Pointer[string]
}

// New returns a watch that begins with Run.
func New(cfg Config) *Watch { return &Watch{cfg: cfg} }

// Run notes concerns while this node leads, and tells people of them, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { w.note(ctx) })
	tasks.Go(func() { w.notify(ctx) })
	tasks.Wait()
}

// Failure returns the error of the last notification; empty after a success.
func (w *Watch) Failure() string {
	if why := w.failure.Load(); why != nil {
		return *why
	}
	return ""
}

// note records the beginning and end of every concern in the ledger while this node leads. The
// next leader continues from there.
func (w *Watch) note(ctx context.Context) {
	seen := sightings{lasts: w.cfg.Patience.Lasts}
	pause.Every(ctx, w.cfg.Patience.Look, func() {
		if !w.cfg.Ledger.Leading() {
			seen = sightings{lasts: w.cfg.Patience.Lasts}
			return
		}
		within, cancel := context.WithTimeout(ctx, commitWithin)
		s, err := w.cfg.Status(within)
		cancel()
		if err != nil || !s.Cluster.Quorum {
			return
		}
		if change := seen.changes(s.Attention, w.Known(), time.Now()); change != nil {
			if err := w.commit(ctx, change); err != nil {
				w.cfg.Log.Debug("what needs attention is not noted yet", "error", err)
			}
		}
	})
}

func (w *Watch) commit(ctx context.Context, change *pb.Attend) error {
	ctx, cancel := context.WithTimeout(ctx, commitWithin)
	defer cancel()
	return w.cfg.Peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Attend{Attend: change}})
}

// Known returns the ledger's concerns; nil while the ledger's version has none.
func (w *Watch) Known() (all map[string]*pb.Concern) {
	w.cfg.Ledger.View(func(s *pb.State) {
		if s.GetVersion() < ledger.VersionOfAttention {
			return
		}
		all = map[string]*pb.Concern{}
		for key, c := range s.GetConcerns() {
			all[key] = proto.CloneOf(c)
		}
	})
	return all
}
