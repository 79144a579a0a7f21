// Package distribution gives a node the adapter binaries that its cluster needs, and tells the
// cluster which ones it has.
//
// A binary is needed while a retained deployment pins it, and for a week after it was pushed. The
// node takes it from its adapter directories or, if it was pushed, from another node. Package
// adapters chooses which binary runs.
package distribution

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

const (
	// keepPushed is how long a pushed binary may wait for a deployment that pins it.
	keepPushed = 7 * 24 * time.Hour
	// keepRequested protects a binary until the deployment or push that asked for it is committed.
	keepRequested = 10 * time.Minute
	// maxRequested limits the binaries that uncommitted deployments can ask for.
	maxRequested = 1000

	reviewEvery = time.Second
	// searchEvery is how often the node looks for a binary that it could not find.
	searchEvery = 5 * time.Second
	// maxRetryDelay limits the backoff after a binary could not be stored or started.
	maxRetryDelay = 2 * time.Minute
)

// Config configures a Distributor.
type Config struct {
	Node     config.NodeSection
	Store    *bincopy.Store
	Adapters *adapters.Binaries
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Peers    *peers.Peers
	// Dial returns the connection to another node.
	Dial func(node string) (grpc.ClientConnInterface, error)
	// Incarnation returns the node's incarnation, or "" before the first.
	Incarnation func() string
	// HasLease reports whether the node holds a lease. Without one, the replica may be far behind.
	HasLease func() bool
	Log      *slog.Logger
}

// Distributor keeps a node's store in line with the ledger. Safe for concurrent use.
type Distributor struct {
	cfg      Config
	platform string
	wake     chan struct{}
	// publishing keeps an older description of the node from replacing a newer one.
	publishing chan struct{}
	// uploading has an element for each push that this node is handling.
	uploading chan struct{}

	// storeMu guards loaded, and keeps a binary from being removed as it arrives. It is taken before mu.
	storeMu sync.Mutex
	// loaded has the state of each usable binary's file when it was verified.
	loaded map[key]fs.FileInfo

	mu        sync.Mutex
	requested map[key]time.Time
	failures  map[key]failure
}

// failure is the latest unsuccessful attempt to obtain a binary.
type failure struct {
	err          error
	count        int
	began, retry time.Time
}

// New returns a Distributor, which does nothing until Run is called.
func New(cfg Config) *Distributor {
	return &Distributor{
		cfg: cfg, platform: runtime.GOOS + "/" + runtime.GOARCH,
		wake: make(chan struct{}, 1), publishing: make(chan struct{}, 1), uploading: make(chan struct{}, maxUploads),
		loaded: map[key]fs.FileInfo{}, requested: map[key]time.Time{}, failures: map[key]failure{},
	}
}

// Run obtains and removes binaries, one at a time, until ctx is done.
func (d *Distributor) Run(ctx context.Context) {
	tick := time.NewTicker(reviewEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		_, changed := d.cfg.Adapters.Changes()
		worked := d.review(ctx, time.Now())
		if err := d.publish(ctx); err != nil {
			d.cfg.Log.Debug("cannot record the node's adapters yet; retrying", "error", err)
		}
		if worked {
			continue
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		case <-changed:
		case <-d.wake:
		}
	}
}

// review removes unneeded binaries, and tries to obtain the most urgent missing one. It returns
// false if there was none to try.
func (d *Distributor) review(ctx context.Context, now time.Time) bool {
	if !d.cfg.HasLease() || !d.cfg.Peers.Upgraded() {
		return false
	}
	d.unloadChanged()
	d.Sweep(now)
	for _, k := range slices.Concat(d.requests(now), d.needed(now)) {
		if !d.has(k) && d.isDue(k, now) {
			began := time.Now()
			d.record(k, began, d.obtain(ctx, k))
			return true
		}
	}
	return false
}

// Sweep removes the binaries that are not needed at the given time.
func (d *Distributor) Sweep(now time.Time) {
	isNeeded := d.removeUnneeded(now)
	d.mu.Lock()
	maps.DeleteFunc(d.failures, func(k key, _ failure) bool { return !isNeeded[k] })
	d.mu.Unlock()
}

func setOf(keys []key) map[key]bool {
	set := map[key]bool{}
	for _, k := range keys {
		set[k] = true
	}
	return set
}

// needed returns the binaries that the cluster needs, most urgent first, possibly with duplicates.
func (d *Distributor) needed(now time.Time) []key {
	all := keysOf(d.cfg.Deployed.Pinned())
	for _, pins := range d.cfg.Deployed.RetainedPins() {
		all = append(all, keysOf(pins)...)
	}
	for _, a := range slices.Backward(d.cluster().pushed) {
		if now.Sub(time.UnixMilli(a.GetAtMs())) < keepPushed {
			all = append(all, keyOfPushed(a))
		}
	}
	return slices.DeleteFunc(all, func(k key) bool { return !k.valid() })
}

func keysOf(pins config.Pins) (all []key) {
	for _, name := range slices.Sorted(maps.Keys(pins)) {
		for _, sum := range pins[name].SHA256 {
			all = append(all, key{name, sum})
		}
	}
	return all
}

func keyOfPushed(a *pb.PushedAdapter) key { return key{a.GetName(), a.GetSha256()} }

// request makes a binary needed before the ledger says so, and ends its backoff.
func (d *Distributor) request(k key) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.requested) >= maxRequested {
		oldest := slices.MinFunc(slices.Collect(maps.Keys(d.requested)), func(a, b key) int {
			return d.requested[a].Compare(d.requested[b])
		})
		delete(d.requested, oldest)
	}
	d.requested[k] = time.Now()
}

func (d *Distributor) requests(now time.Time) []key {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.requested, func(_ key, at time.Time) bool { return now.Sub(at) > keepRequested })
	return slices.Collect(maps.Keys(d.requested))
}

// isDue reports whether it is time for another attempt to obtain a binary.
func (d *Distributor) isDue(k key, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	last := d.failures[k]
	return last.began.Before(d.requested[k]) || !now.Before(last.retry)
}

func (d *Distributor) record(k key, began time.Time, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch count := d.failures[k].count; {
	case err == nil:
		delete(d.failures, k)
	case errors.Is(err, errNoSource):
		d.failures[k] = failure{began: began, retry: time.Now().Add(searchEvery)}
	default:
		delay := pause.Doubling(reviewEvery, maxRetryDelay, count)
		d.failures[k] = failure{err: err, count: count + 1, began: began, retry: time.Now().Add(delay)}
	}
}
