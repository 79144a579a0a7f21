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

// suggestWiderFilter names the flag that would find more than an empty table.
func (c *cli) suggestWiderFilter(f api.MessageFilter) {
	matcher, err := f.Matcher()
	switch {
	case err != nil, c.output == "json", c.output == "yaml":
	case f.State == api.MessageDelivered:
		c.warnf("the state delivered lasts only until a message is removed from its source; --outcome delivered lists all delivered messages")
	case matcher.Filter.History:
	case f.State != "":
		c.warnf("no matching message is %s; use --history instead of --state to list messages in every state", f.State)
	default:
		c.warnf("no unfinished message matches; --history includes the finished ones")
	}
}
