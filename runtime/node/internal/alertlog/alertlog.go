// Package alertlog records alerts in the ledger, and notifies the recipients of the cluster and of
// each application: once when an alert is raised, again when something new fails or a day has passed,
// and once when it is resolved, even across leader changes. A concern is the ledger's record of an alert.
package alertlog

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

// Thresholds holds the timing of alerts. Tests use shorter values.
type Thresholds struct {
	// Look is how often the leader checks the cluster's status, and how often each node checks
	// for pending notifications.
	Look time.Duration
	// Lasts is how long an alert must be present, or absent, before the change is recorded and a
	// notification is sent. It is longer than a failover.
	Lasts time.Duration
	// Turn is how long other nodes wait for the leader to send a notification before they try.
	// The leader may have no notify section or be unable to reach the server.
	Turn time.Duration
}

// DefaultThresholds are the thresholds used in production.
var DefaultThresholds = Thresholds{Look: 10 * time.Second, Lasts: 30 * time.Second, Turn: 30 * time.Second}

// commitWithin is the timeout for a status request or a commit.
const commitWithin = 5 * time.Second

// Config configures a node's Watch.
type Config struct {
	Node, Cluster string
	Ledger        *ledger.Ledger
	Peers         *peers.Peers
	Status        func(context.Context) (*api.Status, error)
	Members       func() []membership.Member
	Notify        config.NotifySection
	// CurrentNotify, if not nil, replaces Notify. It returns the section that is in effect, and a
	// function that resolves its references.
	CurrentNotify func() (config.NotifySection, func(context.Context) (config.NotifySection, error))
	// Applications returns the deployed applications. If it is nil, this node does not notify them.
	Applications func() []*config.Deployment
	// Resolver resolves the references in their notify sections.
	Resolver config.Resolver
	Patience Thresholds
	Log      *slog.Logger
}

// Watch records alerts and sends notifications on one node.
type Watch struct {
	cfg          Config
	channels     channelSet
	mailSessions chan struct{} // a semaphore
	recorded     chan struct{} // wakes the sender after a commit
	expiry       atomic.Value  // see CertificateWarning
}

// New returns a Watch. Call Run to start it.
func New(cfg Config) *Watch {
	w := &Watch{cfg: cfg, mailSessions: make(chan struct{}, maxMailSessions), recorded: make(chan struct{}, 1)}
	w.channels.newChannel = func() *channel { return &channel{node: cfg.Node, out: w, log: cfg.Log} }
	return w
}

// Run records alerts while this node is the leader, and sends notifications, until ctx is done.
func (w *Watch) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { w.record(ctx) })
	tasks.Go(func() { w.notify(ctx) })
	tasks.Wait()
}

// record commits each change to the alerts to the ledger while this node is the leader.
// The next leader continues from there.
func (w *Watch) record(ctx context.Context) {
	seen := debouncer{lasts: w.cfg.Patience.Lasts}
	pause.Every(ctx, w.cfg.Patience.Look, func() {
		if !w.cfg.Ledger.Leading() {
			seen = debouncer{lasts: w.cfg.Patience.Lasts}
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
				w.cfg.Log.Debug("cannot record alerts; retrying", "error", err)
				return
			}
			select {
			case w.recorded <- struct{}{}:
			default:
			}
		}
	})
}

func (w *Watch) commit(ctx context.Context, change *pb.Attend) error {
	ctx, cancel := context.WithTimeout(ctx, commitWithin)
	defer cancel()
	return w.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Attend{Attend: change}})
}

// Known returns the alerts recorded in the ledger.
func (w *Watch) Known() (all map[string]*pb.Concern) {
	w.cfg.Ledger.View(func(s *pb.State) {
		all = map[string]*pb.Concern{}
		for key, c := range s.GetConcerns() {
			all[key] = proto.CloneOf(c)
		}
	})
	return all
}
