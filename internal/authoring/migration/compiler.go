package migration

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// Adapters are the installed adapters.
type Adapters interface {
	// Load is as in config.Facts.
	Load(wanted func(name, path string) bool) (map[string]config.AdapterFacts, error)
	// Binaries returns those that are loaded so far.
	Binaries() []handler.Binary
}

// Convert converts an export and validates the result with the adapters, unless they are nil.
//
// Ordinary validation accepts a map or schema when its engine is missing or slow. That is not enough
// to call a flow ready, so Convert opens those steps instead. It passes them no message, so no script runs.
func Convert(ctx context.Context, export *bindings.Export, o bindings.Options, adapters Adapters) (_ *bindings.Result, err error) {
	if adapters == nil {
		return export.ValidatedDeployment(o, bindings.Checks{})
	}
	commandDir, err := os.MkdirTemp("", "fairlead-import-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(commandDir)) }()
	if err := os.Mkdir(filepath.Join(commandDir, stylesheet.Permission), 0o700); err != nil {
		return nil, err
	}
	c := &compiler{adapters: adapters, commandDir: commandDir, results: map[string]error{}}
	defer c.close()
	result, err := export.ValidatedDeployment(o, bindings.Checks{
		Load: func(wanted func(name, path string) bool) (map[string]config.AdapterFacts, error) {
			loaded, err := adapters.Load(wanted)
			return withoutCompilation(withOwnTimeouts(ctx, loaded)), err
		},
		Step: func(s config.Step, files map[string][]byte) error { return c.compile(ctx, s, files) },
	})
	return result, cmp.Or(ctx.Err(), err)
}

// isProbed excludes maps with extension objects, because opening them would load their assemblies.
func isProbed(step string, with map[string]any) bool {
	return step == "xslt" && with["extensions"] == nil || step == "xsd"
}

// withoutCompilation keeps each file from being compiled twice.
func withoutCompilation(adapters map[string]config.AdapterFacts) map[string]config.AdapterFacts {
	changed := maps.Clone(adapters)
	for name, a := range adapters {
		if check := a.CheckStep; check != nil {
			a.CheckStep = func(ctx context.Context, step string, properties []byte, files map[string][]byte) ([]config.Problem, error) {
				var with map[string]any
				if json.Unmarshal(properties, &with) == nil && isProbed(step, with) {
					return nil, nil
				}
				return check(ctx, step, properties, files)
			}
			changed[name] = a
		}
	}
	return changed
}

// withOwnTimeouts gives each check a minute. Validation allows that for all of them together,
// which a large estate exceeds on a busy machine.
func withOwnTimeouts(ctx context.Context, adapters map[string]config.AdapterFacts) map[string]config.AdapterFacts {
	changed := map[string]config.AdapterFacts{}
	for name, a := range adapters {
		if check := a.Check; check != nil {
			a.Check = func(_ context.Context, receive bool, properties []byte) ([]config.Problem, error) {
				ctx, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				return check(ctx, receive, properties)
			}
		}
		if check := a.CheckStep; check != nil {
			a.CheckStep = func(_ context.Context, step string, properties []byte, files map[string][]byte) ([]config.Problem, error) {
				ctx, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				return check(ctx, step, properties, files)
			}
		}
		changed[name] = a
	}
	return changed
}

type compiler struct {
	adapters   Adapters
	prober     *steptrial.Prober // nil until validation has loaded the steps
	commandDir string
	results    map[string]error
}

func (c *compiler) close() {
	if c.prober != nil {
		c.prober.Close()
	}
}

func (c *compiler) compile(ctx context.Context, s config.Step, files map[string][]byte) error {
	for _, need := range xmlengine.ForStep(s.Step, s.With, files) {
		if missing := need.Check(c.commandDir); missing != nil {
			return fmt.Errorf("%w, then import again", missing)
		}
	}
	if !isProbed(s.Step, s.With) {
		return nil
	}
	if c.prober == nil {
		c.prober = steptrial.NewProber(steptrial.Config{Binaries: c.adapters.Binaries(), Resolver: config.Resolver{CommandDir: c.commandDir}})
	}
	key := fmt.Sprint(s.With, s.Files)
	if _, done := c.results[key]; !done {
		err := c.prober.Probe(ctx, s, files)
		if err != nil { // the probe numbers every step 1
			err = errors.New(strings.TrimPrefix(err.Error(), "step 1 ("+s.Step+"): "))
		}
		c.results[key] = err
	}
	return c.results[key]
}
