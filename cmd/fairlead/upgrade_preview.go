package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	manual "github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/internal/authoring/preview"
	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// upgradePreview is the output of `upgrade preview`.
type upgradePreview struct {
	From         preview.Release      `json:"from"`
	To           string               `json:"to"`
	Applications []applicationPreview `json:"applications"`
}

type applicationPreview struct {
	Name string `json:"name"`
	// Errors would make the new release refuse the application's file.
	Errors config.Findings `json:"errors,omitempty"`
	// Steps may be required before the upgrade, and Changes need none.
	Steps   []preview.Change `json:"steps,omitempty"`
	Changes []preview.Change `json:"changes,omitempty"`
	// KeptDefaults are the settings with which the application keeps its release's behavior.
	KeptDefaults []preview.Setting `json:"kept_defaults,omitempty"`
}

func newUpgradePreviewCommand(c *cli) *cobra.Command {
	var dirs []string
	cmd := &cobra.Command{
		Use:   "preview",
		Short: "Show what this release would change for the running applications",
		Long: `Run this command with the new release's binary, before you install it. It reads the applications
from the cluster, which needs the admin role, and changes nothing.

It validates each application with the new adapters, and lists the required steps and behavior
changes that can affect its endpoints. The exit status is 2 if an application is no longer valid.`,
		Example: "  fairlead upgrade preview -c /etc/fairlead/node.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dirs = c.adapterDirs(dirs); !hasAdapters(dirs) {
				return &usageError{errors.New("found no adapters; name the new release's adapter directory with --adapters")}
			}
			installed := c.findAdapters(cmd, dirs)
			defer installed.close()
			var result *upgradePreview
			err := callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (_ *upgradePreview, err error) {
				result, err = previewUpgrade(ctx, n, installed)
				return result, err
			}, renderUpgradePreview)
			if err != nil {
				return err
			}
			wrong := 0
			for _, a := range result.Applications {
				wrong += a.Errors.Errors()
			}
			if wrong > 0 {
				return &findingsError{wrong}
			}
			return nil
		},
	}
	cmd.Flags().StringSliceVar(&dirs, "adapters", nil, "directories that contain the new adapters (default: next to this binary)")
	return cmd
}

func previewUpgrade(ctx context.Context, n *api.Client, installed *installedAdapters) (*upgradePreview, error) {
	status, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	result := &upgradePreview{From: oldestRelease(status.Nodes), To: product.Version, Applications: []applicationPreview{}}
	if status.Cluster.Deployment == 0 {
		return result, nil
	}
	inherited := ""
	applications, err := n.Applications(ctx)
	problem, refused := errors.AsType[*api.Problem](err)
	switch {
	case refused && problem.Status == http.StatusNotFound: // releases before 0.4.0 have only one application
		applications = []api.Application{{Version: status.Cluster.Deployment}}
	case err != nil:
		return nil, err
	case result.From == preview.Earliest:
		inherited = defaults.Oldest
	}
	for _, running := range applications {
		file, err := n.DeploymentFile(ctx, running.Version)
		if err != nil {
			return nil, err
		}
		a, err := previewApplication(file, result.From, inherited, installed)
		if err != nil {
			return nil, fmt.Errorf("application %s: %w", a.Name, err)
		}
		result.Applications = append(result.Applications, a)
	}
	return result, nil
}

// oldestRelease takes a version that it cannot read for the earliest, so that no change is left out.
func oldestRelease(nodes []api.NodeStatus) preview.Release {
	oldest, _ := preview.ParseRelease(product.Version)
	for _, node := range nodes {
		if node.Version == "" {
			continue // it has never run
		}
		release, err := preview.ParseRelease(node.Version)
		if err != nil {
			return preview.Earliest
		}
		if release.Before(oldest) {
			oldest = release
		}
	}
	return oldest
}

func previewApplication(file *api.DeploymentFile, from preview.Release, inherited string, installed *installedAdapters) (applicationPreview, error) {
	a := applicationPreview{Name: cmp.Or(file.Application, appname.Default)}
	// A release does not include the user's own adapters.
	facts := config.Facts{Load: installed.Load, Partial: true, InheritedDefaults: inherited}
	facts.Files = config.FilesIn(file.Files.Map(), errors.New("is not stored with the deployment"))
	d, err := config.ParseDeployment(file.Name, []byte(file.Source), facts)
	if errors.As(err, &a.Errors) {
		a.Errors = slices.DeleteFunc(a.Errors, func(f config.Finding) bool { return f.Severity != config.Error })
		// Most errors come from the adapters, and the changes can be listed without them.
		if d, _ = config.ParseDeployment(file.Name, []byte(file.Source), config.Facts{}); d == nil {
			return a, nil
		}
	} else if err != nil {
		return a, err
	}
	changes, err := preview.Changes(manual.BehaviorChanges, d, installed.facts, from)
	if err != nil {
		return a, err
	}
	for _, change := range changes {
		if change.IsStep {
			a.Steps = append(a.Steps, change)
		} else {
			a.Changes = append(a.Changes, change)
		}
	}
	a.KeptDefaults, err = preview.Settings(d, installed.facts, inherited)
	return a, err
}

func renderUpgradePreview(p *page, u *upgradePreview) {
	from := u.From.String()
	if u.From == preview.Earliest {
		from += " or earlier"
	}
	p.linef(bold, "Upgrade from %s to %s", from, u.To)
	for _, a := range u.Applications {
		p.linef(plain, "")
		p.linef(bold, "Application %s", a.Name)
		if len(a.Errors)+len(a.Steps)+len(a.Changes) == 0 {
			p.linef(good, "  No listed change affects its endpoints.")
		}
		if len(a.Errors) > 0 {
			p.linef(bad, "  The new release refuses its file. Correct it before you upgrade:")
		}
		for _, f := range a.Errors {
			p.linef(bad, "    %s", f)
		}
		renderRows(p, warn, "Check", a.Steps)
		renderRows(p, plain, "Change for", a.Changes)
		if len(a.KeptDefaults) > 0 {
			p.linef(plain, "  It keeps these defaults of %s:", defaults.Oldest)
		}
		for _, s := range a.KeptDefaults {
			p.linef(plain, "    %s", describeSetting(s))
		}
	}
	p.linef(plain, "")
	p.linef(plain, "Changes to commands, alerts and nodes are listed in docs/reference/compatibility.md.")
	if u.From == preview.Earliest {
		p.linef(plain, "Steps for the cluster as a whole, and for releases before 0.4.0, are on that page too.")
	}
}

func renderRows(p *page, s style, verb string, changes []preview.Change) {
	for _, change := range changes {
		p.paragraph(s, "  ", verb+" "+strings.Join(change.Endpoints, ", ")+":")
		p.paragraph(plain, "    ", change.Subject+": "+change.Text)
	}
}
