package main

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// explainNoMatches warns about the wrong names in a filter that has selected nothing.
func (c *cli) explainNoMatches(ctx context.Context, n *api.Client, f api.MessageFilter) {
	if cmp.Or(f.Application, f.Location, f.Port) == "" {
		return
	}
	f.Limit = 1
	if found, err := n.Messages(ctx, f); err == nil { // the command itself has succeeded
		c.warnAboutNames(found)
	}
}

func (c *cli) warnAboutNames(found *api.MessageList) {
	for _, warning := range found.Warnings {
		c.warnf("warning: %s", sanitize(warning))
	}
}
