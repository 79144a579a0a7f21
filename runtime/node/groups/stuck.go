package groups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// killEvery is how often stuck processes are killed again.
const killEvery = time.Second

// stuckProcesses tracks the stuck processes of a node's stopped hosts. No new process is started
// for the same endpoints while one exists, and the node keeps the group while one could still
// modify a file. The zero value is ready to use. Safe for concurrent use.
type stuckProcesses struct {
	mu  sync.Mutex
	all map[stuckKey]*stuckEntry
}

// stuckKey identifies a process: a host has one for each adapter.
type stuckKey struct {
	host    *host.Host
	adapter string
	pid     int // set instead of host for a process that runs steps
}

type stuckEntry struct {
	group, host string
	since       time.Time
	endpoints   []stuckEndpoint
	shares      []string
	host.Survivor
}

// handlerHosts holds a group's hosts by name, and the plan that started them.
type handlerHosts struct {
	Plan  *planning.Group
	Group string
	Hosts map[string]*host.Host
}

// stuckEndpoint identifies an endpoint across deployments.
type stuckEndpoint struct{ adapter, host, location, port string }

// stuckEndpointsOf returns an adapter's endpoints in a host.
func stuckEndpointsOf(g *planning.Group, h planning.Host, adapter string) []stuckEndpoint {
	all := []stuckEndpoint{{adapter: adapter, host: h.Name}}
	for _, e := range h.Endpoints[adapter] {
		one := stuckEndpoint{adapter: adapter, port: e.Name}
		if e.Receive { // a location's items are tracked by its record, which survives a rename
			one = stuckEndpoint{adapter: adapter, location: e.Name}
			for _, l := range g.Locations {
				if l.Name == e.Name && l.Record != "" {
					one.location = l.Record
				}
			}
		}
		all = append(all, one)
	}
	return all
}

// Add tracks the remaining processes of stopped hosts.
func (s *stuckProcesses) Add(of handlerHosts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[stuckKey]*stuckEntry{}
	}
	for _, p := range of.Plan.Hosts {
		for _, left := range of.Hosts[p.Name].Remaining() {
			key := stuckKey{host: of.Hosts[p.Name], adapter: left.Adapter}
			if s.all[key] == nil {
				s.all[key] = &stuckEntry{
					group: of.Group, host: p.Name, since: time.Now(), Survivor: left,
					endpoints: stuckEndpointsOf(of.Plan, p, left.Adapter), shares: networkShares(p.Endpoints[left.Adapter]),
				}
			}
		}
	}
}

// AddProcess tracks a remaining process that ran steps for a host. It has no endpoints, so it does
// not keep new processes from starting.
func (s *stuckProcesses) AddProcess(group, hostName string, pid int, left host.Survivor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[stuckKey]*stuckEntry{}
	}
	s.all[stuckKey{adapter: left.Adapter, pid: pid}] = &stuckEntry{group: group, host: hostName, since: time.Now(), Survivor: left}
}

// Run keeps killing the stuck processes until they exit, and returns when ctx is done.
func (s *stuckProcesses) Run(ctx context.Context, log *slog.Logger) {
	pause.Every(ctx, killEvery, func() {
		var killing sync.WaitGroup
		for key, p := range s.list() {
			killing.Go(func() { // bounded by Kill
				err := p.Kill()
				s.mu.Lock()
				defer s.mu.Unlock()
				if err == nil {
					delete(s.all, key)
					log.Info("stuck adapter process has exited", "host", p.host, "adapter", p.Adapter)
					return
				}
				s.all[key].Err = err
			})
		}
		killing.Wait()
	})
}

// list returns a copy of the tracked processes.
func (s *stuckProcesses) list() map[stuckKey]stuckEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make(map[stuckKey]stuckEntry, len(s.all))
	for key, p := range s.all {
		all[key] = *p
	}
	return all
}

// At returns an error while a stuck process exists for any of the endpoints.
func (s *stuckProcesses) At(endpoints []stuckEndpoint) error {
	for _, p := range s.list() {
		if slices.ContainsFunc(p.endpoints, func(e stuckEndpoint) bool { return slices.Contains(endpoints, e) }) {
			return p.Err
		}
	}
	return nil
}

// Holding returns an error while a stuck process of the group could still modify a file.
func (s *stuckProcesses) Holding(group string) (err error) {
	for _, p := range s.list() {
		if p.group == group && mayChange(p.Err) {
			err = errors.Join(err, fmt.Errorf("host %s: %w", p.host, p.Err))
		}
	}
	return err
}

// mayChange reports whether a killed process could still modify a file.
func mayChange(err error) bool {
	var s *handler.SurvivesError
	return !errors.As(err, &s) || s.MayChange
}

// Report describes this node's stuck processes, including those of hosts that are still running.
func (s *stuckProcesses) Report(running []handlerHosts) (list []api.StuckProcess) {
	for _, p := range s.list() {
		list = append(list, stuckProcess(p.host, p.Survivor, p.since, p.shares))
	}
	for _, of := range running {
		for _, p := range of.Plan.Hosts {
			for _, left := range of.Hosts[p.Name].Survivors() {
				if !slices.ContainsFunc(list, func(s api.StuckProcess) bool { return s.Host == p.Name && s.Adapter == left.Adapter }) {
					list = append(list, stuckProcess(p.Name, left, time.Time{}, networkShares(p.Endpoints[left.Adapter])))
				}
			}
		}
	}
	return list
}

func stuckProcess(name string, p host.Survivor, since time.Time, shares []string) api.StuckProcess {
	stuck := api.StuckProcess{Host: name, Adapter: p.Adapter, Since: api.Time(since), Shares: shares, MayChange: mayChange(p.Err)}
	var s *handler.SurvivesError
	if errors.As(p.Err, &s) {
		stuck.PID, stuck.State = s.PID, s.State
	}
	return stuck
}
