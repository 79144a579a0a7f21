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

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// upgradePreview is the output of `upgrade preview`.
type upgradePreview struct {
	From         string               `json:"from"`
	To           string               `json:"to"`
	Applications []applicationPreview `json:"applications"`
	Nodes        []nodeStep           `json:"nodes,omitempty"`
}

type applicationPreview struct {
	Name string `json:"name"`
	// Errors would make the new release refuse the application's file.
	Errors config.Findings `json:"errors,omitempty"`
	// Steps may be required before the upgrade, and Changes need none.
	Steps   []previewedChange `json:"steps,omitempty"`
	Changes []previewedChange `json:"changes,omitempty"`
	// KeptDefaults are the settings with which locations keep their release's behavior.
	KeptDefaults []keptDefault `json:"kept_defaults,omitempty"`
}

type previewedChange struct {
	Subject   string   `json:"subject"`
	Text      string   `json:"text"`
	Endpoints []string `json:"endpoints"`
}

type keptDefault struct {
	Key       string   `json:"key"`
	Value     any      `json:"value"`
	Endpoints []string `json:"endpoints"`
}

func newUpgradePreviewCommand(c *cli) *cobra.Command {
	var dirs []string
	cmd := &cobra.Command{
		Use:   "preview [NODE_FILE]...",
		Short: "Show what this release would change for the running applications",
		Long: `Run this command with the new release's binary, before you install it. It reads the applications
from the cluster, which needs the admin role, and changes nothing.

It validates each application with the new adapters. For one with earlier defaults, it also lists the
endpoints that can stop or give other results, and the settings that its locations keep.
It lists the nodes that need a step, too. Only a node file shows which programs a node allows, so pass
the other nodes' files as arguments. The exit status is 2 if an application or node file is no longer valid.`,
		Example: "  fairlead upgrade preview -c /etc/fairlead/node.yaml",
		RunE: func(cmd *cobra.Command, paths []string) error {
			if c.flags.nodeFile != "" {
				paths = append(paths, c.flags.nodeFile)
			}
			files, err := readNodeFiles(paths)
			if err != nil {
				return err
			}
			if dirs = c.adapterDirs(dirs); !hasAdapters(dirs) {
				return &usageError{errors.New("found no adapters; name the new release's adapter directory with --adapters")}
			}
			installed := c.findAdapters(cmd, dirs)
			defer installed.close()
			var result *upgradePreview
			err = callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (_ *upgradePreview, err error) {
				result, err = previewUpgrade(ctx, n, installed, files)
				return result, err
			}, renderUpgradePreview)
			if err != nil {
				return err
			}
			wrong := len(files.refused)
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

func previewUpgrade(ctx context.Context, n *api.Client, installed *installedAdapters, files nodeFiles) (*upgradePreview, error) {
	status, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	from := oldestRelease(status.Nodes)
	result := &upgradePreview{From: fmt.Sprintf("0.%d", from), To: product.Version, Applications: []applicationPreview{}}
	if result.Nodes, err = files.steps(ctx, n, status.Nodes); err != nil {
		return nil, err
	}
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
	case from == earliestRelease:
		inherited = "0.4"
	}
	for _, running := range applications {
		file, err := n.DeploymentFile(ctx, running.Version)
		if err != nil {
			return nil, err
		}
		a := applicationPreview{Name: cmp.Or(file.Application, appname.Default)}
		d, err := a.validate(file, installed)
		if d != nil && from <= lastReleaseWithVersions {
			a.Steps = append(sharedAppends(d, status.Nodes), files.refusedPrograms(d)...)
			err = a.listChanges(d, &pb.Deployment{Name: file.Name, Source: []byte(file.Source), InheritedDefaults: inherited}, installed.facts)
		}
		if err != nil {
			return nil, fmt.Errorf("application %s: %w", a.Name, err)
		}
		result.Applications = append(result.Applications, a)
	}
	return result, nil
}

// Releases are given by their minor version.
const (
	// earliestRelease stands for 0.4.0 and all releases before it, which report the same version.
	earliestRelease = 4
	// lastReleaseWithVersions is the last release that had several versions of the defaults.
	lastReleaseWithVersions = 8
)

// oldestRelease takes a version that it cannot read for the earliest, so that no change is left out.
func oldestRelease(nodes []api.NodeStatus) int {
	minorOf := func(version string) (minor int) {
		_, _ = fmt.Sscanf(strings.TrimPrefix(version, "v"), "0.%d", &minor)
		return max(minor, earliestRelease)
	}
	oldest := minorOf(product.Version)
	for _, node := range nodes {
		if node.Version != "" { // otherwise it has never run
			oldest = min(oldest, minorOf(node.Version))
		}
	}
	return oldest
}

// validate sets the errors. It returns the parsed file, unless it is invalid even without its adapters.
func (a *applicationPreview) validate(file *api.DeploymentFile, installed *installedAdapters) (*config.Deployment, error) {
	// A release does not include the user's own adapters.
	facts := config.Facts{Load: installed.Load, Partial: true}
	facts.Files = config.FilesIn(file.Files.Map(), errors.New("is not stored with the deployment"))
	d, err := config.ParseDeployment(file.Name, []byte(file.Source), facts)
	if !errors.As(err, &a.Errors) {
		return d, err
	}
	a.Errors = slices.DeleteFunc(a.Errors, func(f config.Finding) bool { return f.Severity != config.Error })
	d, _ = config.ParseDeployment(file.Name, []byte(file.Source), config.Facts{})
	return d, nil
}

// listChanges describes what the new defaults change for an application. It completes stored with d.
func (a *applicationPreview) listChanges(d *config.Deployment, stored *pb.Deployment, adapters map[string]config.AdapterFacts) (err error) {
	if stored.Parsed, err = d.Encode(); err != nil {
		return err
	}
	migrated, err := config.DecodeStored(stored)
	if err != nil {
		return err
	}
	for _, k := range migrated.KeptSettings(adapters) {
		a.KeptDefaults = append(a.KeptDefaults, keptDefault{k.Path(), k.Value, []string{k.Location}})
	}
	for _, change := range defaultChanges {
		if d.Defaults >= change.since {
			continue
		}
		names := change.endpointsIn(d)
		switch found := (previewedChange{change.subject, change.text, names}); {
		case len(names) == 0:
		case change.isStep:
			a.Steps = append(a.Steps, found)
		default:
			a.Changes = append(a.Changes, found)
		}
	}
	return nil
}

func renderUpgradePreview(p *page, u *upgradePreview) {
	p.linef(bold, "Upgrade from %s to %s", u.From, u.To)
	renderNodeSteps(p, u.Nodes)
	for _, a := range u.Applications {
		p.linef(plain, "")
		p.linef(bold, "Application %s", a.Name)
		if len(a.Errors) == 0 {
			p.linef(good, "  Its file is valid.")
		} else {
			p.linef(bad, "  The new release refuses its file. Correct it now, or right after the upgrade if the remedy is a new setting:")
		}
		for _, f := range a.Errors {
			p.linef(bad, "    %s", f)
		}
		renderRows(p, warn, "Check", a.Steps)
		renderRows(p, plain, "No action is needed for", a.Changes)
		if len(a.KeptDefaults) > 0 {
			p.linef(plain, "  It keeps these earlier defaults. Write them into its file before you change it, also on the running release:")
		}
		for _, k := range a.KeptDefaults {
			p.linef(plain, "    %s: %v (%s)", k.Key, k.Value, strings.Join(k.Endpoints, ", "))
		}
	}
	p.linef(plain, "")
	p.linef(plain, "CHANGELOG.md has the other upgrade steps, which this command cannot check.")
}

func renderRows(p *page, s style, verb string, changes []previewedChange) {
	for _, change := range changes {
		p.paragraph(s, "  ", verb+" "+strings.Join(change.Endpoints, ", ")+":")
		p.paragraph(plain, "    ", change.Subject+": "+change.Text)
	}
}
