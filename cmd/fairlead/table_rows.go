package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/tablerows"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newTableCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "table [TABLE]",
		Short: "Show one line for each row of a table, such as a partner",
		Long: `Sum up the locations and ports that a deployment repeats for each row of a table. Rows in trouble come
first, and then those without a message in the last 24 hours. Counts are written IN/OUT, for the row's locations and
its ports. Without a name, all tables are shown.`,
		Example: "  fairlead table partners",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) ([]tablerows.Table, error) {
				tables, err := readTables(ctx, n)
				if err != nil || len(args) == 0 {
					return tables, err
				}
				tables = slices.DeleteFunc(tables, func(t tablerows.Table) bool { return t.Name != args[0] && appname.Local(t.Name) != args[0] })
				if len(tables) == 0 {
					return nil, api.NotFound("no location or port is repeated for a table %q; see `fairlead table`", args[0])
				}
				return tables, nil
			}, renderTables)
		},
	}
}

func readTables(ctx context.Context, n *api.Client) ([]tablerows.Table, error) {
	node, err := n.Version(ctx)
	if err != nil {
		return nil, err
	}
	if isEarlierRelease(node.Version, "0.9") { // its status would look like that of a deployment without tables
		return nil, &api.Problem{Status: http.StatusNotImplemented, Detail: "the node does not report the rows of tables"}
	}
	status, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	traffic, err := n.TrafficSummary(ctx)
	if err != nil {
		return nil, err
	}
	secrets, err := n.Secrets(ctx)
	return tablerows.Of(status, traffic, secrets), err
}

func renderTables(p *page, tables []tablerows.Table) {
	if len(tables) == 0 {
		p.linef(dim, "No location or port is repeated for the rows of a table.")
	}
	for _, t := range tables {
		var rows [][]cell
		for _, r := range t.Rows {
			expires := ""
			if r.CertificateExpires != nil {
				expires = r.CertificateExpires.Local().Format(time.DateOnly)
			}
			rows = append(rows, []cell{
				{r.Key, bold}, {r.State, levelStyle(r.Level)}, {text: localTime(r.LastMessage)}, inAndOut(r.In.Day, r.Out.Day, plain),
				inAndOut(r.In.Waiting, r.Out.Waiting, plain), inAndOut(r.In.Suspended, r.Out.Suspended, warn), {text: expires},
			})
		}
		title := fmt.Sprintf("%s: %s, %d failing, %d silent", t.Name, plural(len(t.Rows), "row"), t.Failing, t.Silent)
		p.section(title, []string{"ROW", "STATE", "LAST-MESSAGE", "24-HOURS", "WAITING", "SUSPENDED", "CERTIFICATE"}, rows)
	}
}

func inAndOut[T int | uint64](in, out T, s style) cell {
	if in+out == 0 {
		s = dim
	}
	return cell{fmt.Sprintf("%d/%d", in, out), s}
}
