package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// installedAdapters loads the adapters in dirs as validation asks for them, each at most once.
type installedAdapters struct {
	c    *cli
	cmd  *cobra.Command
	dirs []string
	// pending has the files that are not loaded yet.
	pending []handler.Binary
	// usable and facts describe the adapters that have loaded.
	usable []handler.Binary
	facts  map[string]config.AdapterFacts
	// failures is config.Facts.Failures.
	failures map[string]error
	// closers stop the processes that validation has started.
	closers []func()
}

// findAdapters lists the adapters in dirs without reading them. The caller closes the result.
func (c *cli) findAdapters(cmd *cobra.Command, dirs []string) *installedAdapters {
	return &installedAdapters{
		c: c, cmd: cmd, dirs: dirs,
		pending: adapterinfo.Files(dirs, c.warningLog()), facts: map[string]config.AdapterFacts{}, failures: map[string]error{},
	}
}

// Load implements config.Facts.Load.
func (a *installedAdapters) Load(wanted adapterinfo.Selector) (map[string]config.AdapterFacts, error) {
	var chosen []handler.Binary
	a.pending = slices.DeleteFunc(a.pending, func(b handler.Binary) bool {
		if !wanted(b.Name, b.Path) {
			return false
		}
		chosen = append(chosen, b)
		return true
	})
	ctx, cancel := context.WithTimeout(a.cmd.Context(), cmp.Or(a.c.timeout, changeTimeout))
	defer cancel()
	log := a.c.warningLog()
	adapterinfo.Each(chosen, func(b *handler.Binary) { *b = handler.Inspect(ctx, b.Path, log) })
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("load the adapters in %s: %w", strings.Join(a.dirs, ", "), err)
	}
	for _, b := range chosen {
		if b.Err != nil {
			a.c.warnf("warning: %v", b.Err)
			continue
		}
		a.usable = append(a.usable, b)
	}
	facts, end := adapters.Of(chosen...).Facts()
	a.closers = append(a.closers, end)
	maps.Copy(a.facts, facts.Adapters)
	maps.Copy(a.failures, facts.Failures)
	return a.facts, nil
}

// Binaries returns the usable adapters that are loaded so far.
func (a *installedAdapters) Binaries() []handler.Binary { return a.usable }

func (a *installedAdapters) close() {
	for _, end := range a.closers {
		end()
	}
}
