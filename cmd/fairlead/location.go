package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newLocationCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "location",
		Short:   "Inspect, stop, start and poll receive locations",
		Example: "  fairlead location list",
	}
	groupOnly(cmd)
	cmd.AddCommand(
		&cobra.Command{
			Use:     "list",
			Short:   "List receive locations and their backlogs",
			Example: "  fairlead location list -o json",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.LocationStatus, error) { return n.Locations(ctx) },
					renderLocations)
			},
		},
		&cobra.Command{
			Use:               "show LOCATION",
			Short:             "Show a receive location",
			Example:           "  fairlead location show supplier-orders",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(locationNames),
			RunE: func(cmd *cobra.Command, args []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*api.LocationStatus, error) {
						return n.Location(ctx, args[0])
					},
					renderLocation)
			},
		},
		newLocationActionCommand(c, api.LocationStart, "Start a stopped receive location",
			`Start receiving again at a location that an operator stopped.
The command also retries a refused login, even if the endpoint is not stopped.`),
		newLocationActionCommand(c, api.LocationStop, "Stop receiving at a location until it is started again",
			`Stop picking up items from the location's source. Items in flight are delivered and settled. The
location stays stopped across failovers, restarts and deployments until you start it.`),
		newLocationActionCommand(c, api.LocationPoll, "Poll a source now, regardless of its schedule",
			`Poll a location's source now. The command returns when the poll is requested and does not wait for
it to finish. It fails if the location is stopped or outside its service window.`),
		newAcknowledgeCommand(c, "location", "supplier-orders", locationNames),
		newLocationPositionCommand(c),
		newLocationReleaseCommand(c),
		newLocationTrafficCommand(c),
	)
	return cmd
}

func newLocationActionCommand(c *cli, action, short, long string) *cobra.Command {
	return &cobra.Command{
		Use:               action + " LOCATION",
		Short:             short,
		Long:              long,
		Example:           "  fairlead location " + action + " supplier-orders",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(locationNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.LocationStatus, error) {
					return n.SetLocation(ctx, args[0], action)
				},
				func(p *page, l *api.LocationStatus) { p.linef(stateStyle(l.State), "%s", locationLine(l)) })
		},
	}
}

func newLocationPositionCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "set-position LOCATION POSITION",
		Short: "Move a stopped location's cursor",
		Long: `Set the position of a location that reads its source with a cursor. Stop the location first, and
start it afterward. An earlier position delivers items again, and a later one skips items.

POSITION has the form that "fairlead location show" prints; see the adapter's guide. The old and
the new position are recorded in the event log.`,
		Example:           "  fairlead location set-position supplier-orders id=4711",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.complete(locationNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.LocationStatus, error) {
					return n.SetPosition(ctx, args[0], args[1])
				},
				func(p *page, l *api.LocationStatus) {
					p.linef(plain, "location %s is at position %s", l.Name, l.Position)
					p.linef(dim, "Start it: fairlead location start %s", l.Name)
				})
		},
	}
}

// locationLine summarizes a location's state in one line.
func locationLine(l *api.LocationStatus) string {
	if l.Disabled {
		return fmt.Sprintf("location %s is stopped: the deployment has enabled: false; set enabled: true and deploy again", l.Name)
	}
	line := fmt.Sprintf("location %s is %s", l.Name, l.State)
	if l.Stopped {
		line += " by an operator"
	}
	if l.Node != "" {
		line += " on " + nodesOfLocation(l.Node, l.Nodes)
	}
	if l.NextPoll != nil {
		line += ", next poll at " + localTime(l.NextPoll)
	}
	return line + withReason(cmp.Or(l.LastError, l.Note))
}

func renderLocations(p *page, locations []api.LocationStatus) {
	rows := make([][]cell, 0, len(locations))
	for i := range locations {
		l := &locations[i]
		rows = append(rows, []cell{{l.Name, bold}, {text: l.Host}, {text: nodesOfLocation(l.Node, l.Nodes)}, state(l.State), count(l.Received, plain),
			count(l.InFlight, plain), count(l.Settling, plain), count(l.InDoubt, warn), count(l.Suspended, warn), count(l.Held, warn),
			{text: localTime(l.NextPoll)}, {text: localTime(l.LastReceived)}, {cmp.Or(l.LastError, l.Note), warn}})
	}
	p.table([]string{"NAME", "HOST", "NODE", "STATE", "RECEIVED", "IN-FLIGHT", "SETTLING", "IN-DOUBT", "SUSPENDED", "HELD",
		"NEXT-POLL", "LAST-RECEIVED", "LAST-ERROR"}, rows)
}

func inFlightLimit(l *api.LocationStatus) string {
	text := fmt.Sprintf("%d (%s)", l.MaxInFlight, l.InFlightReason)
	if l.MinInFlight > 0 {
		text += fmt.Sprintf("; down to %d while messages are slow or large", l.MinInFlight)
	}
	if l.InFlight > l.MaxInFlight {
		text += "; messages that wait do not count"
	}
	return text
}

func renderLocation(p *page, l *api.LocationStatus) {
	p.linef(bold, "location %s (adapter %s, host %s)", l.Name, l.Adapter, l.Host)
	p.linef(stateStyle(l.State), "%s", locationLine(l))
	facts := []fact{
		{"source", l.Source}, {"window", l.Window}, {"received", fmt.Sprint(l.Received)}, {"in flight", fmt.Sprint(l.InFlight)},
		{"settling", fmt.Sprint(l.Settling)}, {"in doubt", fmt.Sprint(l.InDoubt)}, {"suspended", fmt.Sprint(l.Suspended)},
		{"held", fmt.Sprint(l.Held)}, {"undelivered", undelivered(l)}, {"last item", l.LastItem},
		{"last received", localTime(l.LastReceived)}, {"description", l.Description},
	}
	if l.Position != "" {
		facts = append(facts, fact{"position", l.Position})
	}
	if l.MaxInFlight > 0 {
		facts = append(facts, fact{"max in flight", inFlightLimit(l)})
	}
	p.facts(facts)
	renderStepProblems(p, l.Steps)
	renderBacklog(p, l)
	if l.InDoubt+l.Suspended+l.Held > 0 {
		p.linef(dim, "List the messages: fairlead message list --location %s", l.Name)
	}
}

// renderStepProblems shows the error and warnings of an endpoint's steps. s may be nil.
func renderStepProblems(p *page, s *api.StepsStatus) {
	if s == nil {
		return
	}
	if s.Error != "" {
		p.linef(bad, "the steps cannot run on %s: %s", s.Node, s.Error)
	}
	for _, w := range s.Warnings {
		p.linef(warn, "warning: %s", w)
	}
}

// undelivered formats the number of undelivered items and the age of the oldest.
func undelivered(l *api.LocationStatus) string {
	n := humanize.Backlog(fmt.Sprint(l.Undelivered), l.BacklogUnknown)
	if l.UndeliveredSince == nil {
		return n
	}
	return fmt.Sprintf("%s, oldest since %s", n, localTime(l.UndeliveredSince))
}

// renderBacklog shows why items are undelivered, and which items are expected.
func renderBacklog(p *page, l *api.LocationStatus) {
	rows := make([][]cell, 0, len(l.Left))
	for _, g := range l.Left {
		st := plain
		if g.Late {
			st = warn
		}
		rows = append(rows, []cell{count(g.Count, st), {text: localTime(&g.Since)}, {g.Reason, st}, {text: strings.Join(g.Names, ", ")}})
	}
	if len(rows) > 0 {
		p.section("WAITING OR SKIPPED", []string{"COUNT", "SINCE", "REASON", "EXAMPLES"}, rows)
	}
	if g := l.NotRemoved; g != nil {
		p.section("DELIVERED, BUT STILL AT THE SOURCE", []string{"COUNT", "SINCE", "EXAMPLE"},
			[][]cell{{count(g.Count, warn), {text: localTime(&g.Since)}, {text: strings.Join(g.Names, ", ")}}})
	}
	rows = nil
	for _, e := range l.Expected {
		st, what := good, "received"
		switch {
		case e.Missing:
			st, what = bad, "missing"
		case e.Came < e.AtLeast:
			st, what = plain, "waiting"
		}
		rows = append(rows, []cell{{text: e.Rule}, {what, st}, {text: fmt.Sprintf("%d of %d", e.Came, e.AtLeast)}, {text: localTime(e.Due)}})
	}
	if len(rows) > 0 {
		p.section("EXPECTED", []string{"RULE", "STATE", "RECEIVED", "DUE"}, rows)
	}
}

// nodesOfLocation lists the nodes that run a location.
func nodesOfLocation(node string, nodes []string) string {
	if len(nodes) == 0 {
		return node
	}
	return strings.Join(nodes, ",")
}
