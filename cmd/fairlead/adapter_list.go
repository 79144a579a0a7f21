package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// listedAdapter is an adapter as one node describes it, with its binaries in the whole cluster.
type listedAdapter struct {
	api.Adapter

	Versions []apitypes.AdapterVersion `json:"versions,omitempty"`
}

func (c *cli) listAdapters(cmd *cobra.Command) error {
	var described []api.Adapter
	var versions []apitypes.AdapterVersion
	// A node that has just started loads its remaining adapters first.
	return callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (_ []listedAdapter, err error) {
		if described, err = n.Adapters(ctx); err != nil {
			return nil, err
		}
		if versions, err = n.AdapterVersions(ctx); err != nil {
			return nil, err
		}
		all := []listedAdapter{}
		for _, a := range described {
			own := slices.DeleteFunc(slices.Clone(versions), func(v apitypes.AdapterVersion) bool { return v.Name != a.Name })
			all = append(all, listedAdapter{a, own})
		}
		return all, nil
	}, func(p *page, _ []listedAdapter) {
		renderAdapters(p, described)
		renderVersions(p, versions)
	})
}

// renderVersions omits an adapter's only binary if it is installed and unused, which the first table covers.
func renderVersions(p *page, versions []apitypes.AdapterVersion) {
	var rows [][]cell
	binaries := map[string]int{}
	for _, v := range versions {
		binaries[v.Name]++
	}
	for _, v := range versions {
		idle := len(v.UsedBy) == 0 && v.Pushed.IsZero()
		onlyInstalled := v.Installed && binaries[v.Name] == 1
		if onlyInstalled && idle {
			continue
		}
		nodes := cell{text: strings.Join(v.Nodes, ", ")}
		if len(v.Nodes) == 0 {
			nodes = cell{"none", bad}
		}
		pushed := ""
		if !v.Pushed.IsZero() {
			pushed = localTime(&v.Pushed)
		}
		rows = append(rows, []cell{
			{v.Name, bold}, {text: v.Version}, {text: fmt.Sprintf("%.12s", v.SHA256)}, {text: v.Platform},
			{text: pushed}, {text: strings.Join(v.UsedBy, ", ")}, nodes,
		})
	}
	if len(rows) == 0 {
		return
	}
	p.section("VERSIONS", []string{"NAME", "VERSION", "SHA-256", "PLATFORM", "PUSHED", "USED BY", "NODES"}, rows)
	for _, v := range versions {
		renderGaps(p, v)
	}
}

func renderGaps(p *page, v apitypes.AdapterVersion) {
	for _, gap := range v.Missing {
		p.linef(bad, "%s lacks %s %.12s: %s", gap.Node, v.Name, v.SHA256, gap.Reason)
	}
}
