package main

import (
	"cmp"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

// commit is set by the Makefile. Other builds use Go's build info.
var commit string

func newVersionCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Show the version of this binary",
		Example: "  fairlead version -o json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			v := buildVersion()
			return c.print(v, func(p *page) {
				from := ""
				if v.Commit != "" {
					from = "commit " + v.Commit + ", "
				}
				p.linef(plain, "fairlead %s (%s%s, %s)", v.Version, from, v.Go, v.Platform)
			})
		},
	}
}

func buildVersion() api.Version {
	v := api.Version{Version: cmp.Or(version, product.Version), Commit: commit, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok || v.Commit != "" {
		return v
	}
	modified := false
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			v.Commit = s.Value[:min(12, len(s.Value))]
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	if modified && v.Commit != "" {
		v.Commit += "-dirty"
	}
	return v
}
