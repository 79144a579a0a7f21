package processes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxExaminations limits the adapter processes that drills run on this node at a time.
	maxExaminations = 4
	// examineTimeout limits the check of one endpoint.
	examineTimeout = 30 * time.Second
	// catchUpTimeout is how long this node may take to learn of the drill's deployment.
	catchUpTimeout = 10 * time.Second
)

// examination is an endpoint to check.
type examination struct {
	name, adapter string
	receive       bool
	properties    map[string]any
	// replicated is true if the location stores its content on the queue servers.
	replicated bool
	// steps are the steps that a location's node runs, for the location and its ports.
	steps []*planning.Steps
	// pinned has the checksums that the deployment allows for the adapter.
	pinned []string
}

// Examine connects to the endpoints of the hosts with this node's adapters and secrets, as
// `fairlead validate --live` does. It receives and sends nothing. It first waits until this node knows
// the given deployment or a later one.
func (l *Launcher) Examine(ctx context.Context, hosts []string, deployment uint64) ([]api.DrillEndpoint, error) {
	v, err := l.awaitDeployment(ctx, deployment)
	if err != nil {
		return nil, err
	}
	all := examinationsOf(v, hosts)
	results := make([]api.DrillEndpoint, len(all))
	var running sync.WaitGroup
	defer running.Wait()
	for i, e := range all {
		select {
		case l.examining <- struct{}{}:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		running.Go(func() {
			defer func() { <-l.examining }()
			results[i] = api.DrillEndpoint{Kind: "port", Name: e.name}
			if e.receive {
				results[i].Kind = "location"
			}
			found := l.examine(ctx, e)
			results[i].Problem, results[i].Warnings = found.Problem, found.Warnings
			if found.Problem == "" {
				results[i].Problem = l.examineSteps(ctx, e.name, e.steps)
			}
		})
	}
	running.Wait()
	return results, ctx.Err()
}

// ExamineDraft is like Examine for one endpoint that is not deployed.
func (l *Launcher) ExamineDraft(ctx context.Context, e *config.DraftEndpoint) (api.DraftTest, error) {
	select {
	case l.examining <- struct{}{}:
	case <-ctx.Done():
		return api.DraftTest{}, ctx.Err()
	}
	defer func() { <-l.examining }()
	// The name selects the grants. It is not validated, and a dot would select those of another application.
	name := appname.Qualify(e.Application, strings.ReplaceAll(e.Name, ".", "-"))
	found := l.examine(ctx, examination{name: name, adapter: e.Adapter, receive: e.Receive, properties: e.Properties, pinned: e.Pinned})
	return found, ctx.Err()
}

func (l *Launcher) awaitDeployment(ctx context.Context, number uint64) (*deployed.Version, error) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	var v *deployed.Version
	err := l.cfg.Peers.Await(ctx, func() bool {
		l.cfg.Deployed.View(func(s *pb.State) { v = l.cfg.Deployed.Now(s) })
		return v != nil && v.Number >= number
	})
	if err != nil {
		return nil, fmt.Errorf("node %s has not received deployment %d: %w", l.cfg.Node, number, err)
	}
	return v, nil
}

func examinationsOf(v *deployed.Version, hosts []string) (all []examination) {
	d := v.Deployment
	reach := d.Reach()
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		if l := d.ReceiveLocations[name]; l.Enabled && slices.Contains(hosts, l.Host) {
			all = append(all, examination{
				name: name, adapter: l.Adapter, receive: true, properties: l.Endpoint, replicated: l.Keep == config.KeepCluster,
				steps: stepsRunFor(d, name, reach(name)), pinned: v.PinsOf(name)[l.Adapter].SHA256,
			})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		if p := d.SendPorts[name]; slices.Contains(hosts, p.Host) {
			all = append(all, examination{name: name, adapter: p.Adapter, properties: p.Endpoint, pinned: v.PinsOf(name)[p.Adapter].SHA256})
		}
	}
	return all
}

func (l *Launcher) examine(ctx context.Context, e examination) api.DraftTest {
	if err := l.cfg.Adapters.Load(ctx, adapterinfo.Named(e.adapter)); err != nil {
		return api.DraftTest{Problem: err.Error()}
	}
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	binary, err := l.cfg.Adapters.Choose(e.adapter, e.pinned...)
	if err != nil {
		return api.DraftTest{Problem: err.Error()}
	}
	if e.replicated || binary.UsesQueueServer(e.receive, e.properties) {
		if runs, state := l.cfg.QueueServer(); !runs {
			return api.DraftTest{Problem: state}
		}
	}
	confinement := l.confinement(binary, host.Endpoint{Name: e.name, Receive: e.receive, Properties: e.properties})
	if _, err := confinement.Check(ctx, l.cfg.Resolver); err != nil {
		return api.DraftTest{Problem: err.Error()}
	}
	properties, err := l.properties(ctx, binary, e.name, e.receive, e.properties)
	if err != nil {
		return api.DraftTest{Problem: err.Error()}
	}
	found, err := handler.Examine(ctx, binary, l.cfg.Env, &adapterpb.ExamineRequest{
		Endpoint: &adapterpb.Endpoint{Name: e.name, Receive: e.receive, Properties: properties, MaxInFlight: 1},
	})
	switch {
	case errors.Is(err, handler.ErrCannotExamine):
		return api.DraftTest{Warnings: []string{"not checked: " + err.Error()}}
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return api.DraftTest{Problem: fmt.Sprintf("no response within %v; check the firewall or the mount on this node", examineTimeout)}
	case err != nil:
		return api.DraftTest{Problem: err.Error()}
	}
	result := api.DraftTest{Warnings: found.GetWarnings()}
	for _, step := range found.GetSteps() {
		if step.GetProblem() != "" {
			result.Problem = step.GetProblem()
		} else {
			result.Steps = append(result.Steps, strings.TrimSuffix(step.GetName()+": "+step.GetDetail(), ": "))
		}
	}
	return result
}
