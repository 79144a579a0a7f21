package processes

import (
	"maps"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// binary returns the binary that a plan has chosen for a host or endpoint. If there is no plan, or
// its binary is gone, the newest deployment chooses.
func (l *Launcher) binary(name, adapter, planned string) (handler.Binary, error) {
	if binary, err := l.cfg.Adapters.Choose(adapter, planned); err == nil {
		return binary, nil
	}
	return l.cfg.Adapters.Choose(adapter, l.cfg.Deployed.Newest().PinsOf(name)[adapter].SHA256...)
}

func (l *Launcher) binaryOf(h Handler) (handler.Binary, error) {
	return l.binary(h.Host.Name, h.Adapter, h.Host.Binary(h.Adapter))
}

// pluginsOf returns the adapters that describe an endpoint's steps.
func (l *Launcher) pluginsOf(s *planning.Steps) *adapters.Binaries {
	pins := config.Pins{}
	maps.Copy(pins, l.cfg.Deployed.Newest().PinsOf(s.Endpoint))
	for plugin, sum := range s.Binaries {
		if sum != "" {
			pins[plugin] = config.AdapterPin{SHA256: []string{sum}}
		}
	}
	return l.cfg.Adapters.With(pins)
}
