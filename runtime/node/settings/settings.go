package settings

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/rehearsal"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Settings is one node's view of the cluster-wide settings. Safe for concurrent use.
type Settings struct {
	file    *config.Node
	start   Profile
	ledger  *ledger.Ledger
	peers   *peers.Peers
	log     *slog.Logger
	*shared // a pointer, so that Settings stays comparable
}

// shared is the state of the cluster-wide values.
type shared struct {
	cfg       Config
	rehearsal bool

	mu        sync.Mutex
	known     cached
	effective atomic.Pointer[Effective] // may be read without mu
	caughtUp  bool                      // the replica has everything that was committed before the node started
	lagging   bool                      // a request has timed out waiting for that
	unknown   bool                      // known may be incomplete, so require a token until caughtUp
	unsaved   bool                      // the cache file differs from known
}

// Config has what the cluster-wide values need from the rest of the node.
type Config struct {
	Incarnation func() string
	// NewDisk is true if the node started without a ledger.
	NewDisk  bool
	Resolver config.Resolver
	// Changed is called by Run when the replica has caught up, and after each change. It must not block.
	Changed func(*Effective)
	// RetentionWarnings, if not nil, describes the data that new limits delete. The map's keys are nodes.
	RetentionWarnings func(context.Context, map[string]RetentionChange) []string
	// QueueServersAnnounced reports whether every live node has a queue server.
	QueueServersAnnounced func() bool
	// QueueUser returns a part of the deployment that needs a queue server, or "".
	QueueUser func() string
}

// Open determines the profile to start with: the cluster's last known profile, or else the one
// in the node file. Raft and gossip need their timeouts before the ledger is open.
func Open(file *config.Node, log *slog.Logger) (*Settings, error) {
	start, err := ProfileOf(file.Cluster.Profile)
	if err != nil {
		return nil, err
	}
	known, err := ProfileOf(file.KnownProfile())
	if err != nil { // the ledger will supply it again
		log.Warn("cannot use the saved cluster profile", "file", file.ProfileFile(), "error", err)
		known = start
	}
	s := &Settings{shared: &shared{}, file: file, start: known, log: log}
	s.cfg = Config{
		Incarnation: func() string { return "" }, Changed: func(*Effective) {},
		QueueServersAnnounced: func() bool { return true }, QueueUser: func() string { return "" },
	}
	if s.rehearsal, err = rehearsal.IsMarked(file.Node.DataDir); err != nil {
		return nil, err
	}
	s.loadCache()
	return s, nil
}

// Follow connects the cluster-wide values to the node. Call it before Serve.
func (s *Settings) Follow(cfg Config) { s.cfg = cfg }

// Serve provides the components that Settings needs while the node runs.
func (s *Settings) Serve(l *ledger.Ledger, p *peers.Peers) { s.ledger, s.peers = l, p }

// Start returns the profile that the node started with.
func (s *Settings) Start() Profile { return s.start }

// Run applies changed settings and saves them for the next start, until ctx is done.
func (s *Settings) Run(ctx context.Context) {
	changes, stop := s.ledger.Changes()
	defer stop()
	var applied *Effective
	for known := ""; ; {
		if current, caughtUp := s.refresh(); caughtUp && current != applied { // skip outdated values during replay
			applied = current
			s.cfg.Changed(current)
		}
		if name := s.inLedger(); name != "" && name != known {
			known = name
			s.saveProfile(name)
		}
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}

func (s *Settings) saveProfile(name string) {
	if s.file.Cluster.Profile != name {
		s.log.Warn("cluster.profile in the node file has no effect: the cluster uses a different profile", "file", s.file.Cluster.Profile, "cluster", name)
	}
	path := s.file.ProfileFile()
	if old, err := os.ReadFile(path); err == nil && strings.TrimSpace(string(old)) == name {
		return
	}
	if err := durable.Replace(path, []byte(name+"\n")); err != nil {
		s.log.Warn("cannot save the cluster's profile for the next start", "error", err)
	}
}

// inLedger returns the profile in the ledger, or "" if there is none yet.
func (s *Settings) inLedger() (name string) {
	s.ledger.View(func(state *pb.State) { name = state.GetSettings().GetProfile() })
	return name
}

// Profile returns the name of the cluster's profile, as known to this node.
func (s *Settings) Profile() string { return cmp.Or(s.inLedger(), s.start.Name) }

// ClusterSettings implements api.ClusterSetter.
func (s *Settings) ClusterSettings(context.Context) (*api.ClusterSettings, error) {
	settings := &api.ClusterSettings{Profile: s.Profile(), Nodes: []api.NodeSettings{}}
	settings.ProfileLeaseMS = profiles[settings.Profile].Lease.Milliseconds()
	settings.LeaseMS = s.start.Lease.Milliseconds()
	s.ledger.View(func(state *pb.State) {
		if state.GetSettings().GetProfile() != "" {
			settings.LeaseMS = LeaseBy(state).Milliseconds()
			if target := targetLease(state); target > profiles[state.GetSettings().GetProfile()].Lease {
				settings.ProfileLeaseMS = target.Milliseconds()
				settings.Warnings = append(settings.Warnings, "The lease is extended to "+target.String()+" while a floating address is in use")
			}
		}
		newest := planning.NewestSessions(state)
		for _, name := range slices.Sorted(maps.Keys(newest)) {
			session := newest[name]
			settings.Nodes = append(settings.Nodes, api.NodeSettings{
				Node: name, Profile: session.GetProfile(), FileProfile: session.GetFileProfile(),
				Restart: session.GetProfile() != settings.Profile,
			})
		}
	})
	current := s.Current()
	settings.Values = listValues(current.Values, s.stored().files)
	if current.Err != nil {
		settings.Warnings = append(settings.Warnings, current.Err.Error())
	}
	return settings, nil
}

const (
	// settledWithin is how long to wait until the ledger knows the duration of every node's
	// lease, which takes a moment after an upgrade.
	settledWithin = 5 * time.Second
	settledPoll   = 100 * time.Millisecond
)

// SetCluster implements api.ClusterSetter.
func (s *Settings) SetCluster(ctx context.Context, c api.ClusterChange) (*api.ClusterSettings, error) {
	if _, err := ProfileOf(c.Profile); err != nil {
		return nil, api.BadRequest("%v", err)
	}
	waiting, cancel := context.WithTimeout(ctx, settledWithin)
	defer cancel()
	for {
		err := s.peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: c.Profile}}})
		if err == nil {
			return s.ClusterSettings(ctx)
		}
		if !errors.Is(err, ledger.ErrStale) || !pause.For(waiting, settledPoll) {
			return nil, api.Unavailable("cannot change the profile: %v", err)
		}
	}
}
