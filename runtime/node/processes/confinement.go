package processes

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Confinement returns the limits that directory grants put on an endpoint. It reads no files.
func (l *Launcher) Confinement(adapter string, e host.Endpoint) grants.Confinement {
	binary, _ := l.binary(e.Name, adapter, "") // the endpoint cannot open without it
	return l.confinement(binary, e)
}

func (l *Launcher) confinement(binary handler.Binary, e host.Endpoint) grants.Confinement {
	granted := l.grantsOf(e.Name)
	if len(granted) == 0 {
		return grants.Confinement{}
	}
	side := binary.Send
	if e.Receive {
		side = binary.Receive
	}
	if side == nil {
		return grants.Confinement{}
	}
	return granted.Confinement(side.Schema, e.Properties)
}

// CheckLinks returns an error if a link takes one of an endpoint's paths out of its application's
// granted directories.
func (l *Launcher) CheckLinks(ctx context.Context, adapter string, e host.Endpoint) error {
	_, err := l.Confinement(adapter, e).Check(ctx, l.cfg.Resolver)
	return err
}

// confineStep makes a step of an endpoint check the paths in its settings whenever it opens.
func (l *Launcher) confineStep(s *planning.Steps, written config.Step, step *pipeline.Step) {
	resolve := step.Properties
	step.Properties = func(ctx context.Context) ([]byte, error) {
		_, described, _ := handler.LookupStep(l.pluginsOf(s).List(), written.Step) // the runner reports a missing step
		if _, err := l.grantsOf(s.Endpoint).Confinement(described.GetSchema(), written.With).Check(ctx, l.cfg.Resolver); err != nil {
			return nil, err
		}
		return resolve(ctx)
	}
}

// grantsOf returns the grants of an endpoint's application.
func (l *Launcher) grantsOf(endpoint string) (granted grants.Set) {
	l.cfg.Ledger.View(func(s *pb.State) { granted = s.GetGrants()[appname.Of(endpoint)].GetEntries() })
	return granted
}
