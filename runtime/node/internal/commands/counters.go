package commands

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.CounterEditor = (*Runner)(nil)

// SetCounter implements api.CounterEditor.
func (rn *Runner) SetCounter(ctx context.Context, name string, r apitypes.CounterSet) (*apitypes.CounterStatus, error) {
	e := &pb.EditCounter{Action: pb.EditCounter_SET, Name: name, Key: strings.TrimSpace(r.Key), Next: r.Next}
	if err := counter.CheckKey(e.Key); err != nil && e.Key != "" {
		return nil, api.Conflict("%v", err)
	}
	if r.Force {
		rn.cfg.Ledger.View(func(s *pb.State) { e.LowerFrom = ledger.NextNumber(s.GetCounters()[name], e.Key) })
	}
	return rn.editCounter(ctx, e)
}

// ReleaseCounter implements api.CounterEditor.
func (rn *Runner) ReleaseCounter(ctx context.Context, name string) (*apitypes.CounterStatus, error) {
	return rn.editCounter(ctx, &pb.EditCounter{Action: pb.EditCounter_RELEASE, Name: name})
}

// ForgetCounter implements api.CounterEditor.
func (rn *Runner) ForgetCounter(ctx context.Context, name string, r apitypes.CounterForget) (*apitypes.CounterStatus, error) {
	return rn.editCounter(ctx, &pb.EditCounter{Action: pb.EditCounter_FORGET, Name: name, Key: r.Key})
}

func (rn *Runner) editCounter(ctx context.Context, e *pb.EditCounter) (*apitypes.CounterStatus, error) {
	_, err := rn.cfg.View.Counter(ctx, e.Name)
	if err != nil {
		return nil, err
	}
	if err := rn.authorizeCounter(ctx, e.Name); err != nil {
		return nil, err
	}
	rn.cfg.Ledger.View(func(s *pb.State) { err = ledger.CheckCounterEdit(s, e) })
	if err != nil {
		return nil, api.Conflict("%v", err)
	}
	switch err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_EditCounter{EditCounter: e}}); {
	case errors.Is(err, ledger.ErrIllegal):
		return nil, api.Conflict("counter %s changed in the meantime; check `fairlead counter show %s`, and try again", e.Name, e.Name)
	case err != nil:
		return nil, api.Unavailable("counter %s may or may not have changed: %v; see `fairlead counter show %s`", e.Name, err, e.Name)
	}
	if now, err := rn.cfg.View.Counter(ctx, e.Name); err == nil {
		return &now.CounterStatus, nil
	}
	return &apitypes.CounterStatus{Name: e.Name, Removed: true}, nil
}

// authorizeCounter requires the right to control every port that uses the counter. If none does, it
// requires that right for all hosts of the application.
func (rn *Runner) authorizeCounter(ctx context.Context, name string) error {
	d, err := rn.deployment()
	if err != nil {
		return err
	}
	used := false
	for _, port := range slices.Sorted(maps.Keys(d.SendPorts)) {
		if p := d.SendPorts[port]; slices.Contains(p.Counters, name) {
			used = true
			if err := rn.authorizePort(ctx, p.Host, port); err != nil {
				return err
			}
		}
	}
	if used {
		return nil
	}
	return rn.authorizeHost(ctx, appname.Qualify(appname.Of(name), "*"))
}
