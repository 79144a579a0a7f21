package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// A forgotten values file and a truncated file both leave a valid deployment. The names of the
// running version's files reveal them.

// partsOf returns the files in a deployment's name, which config.Merge has joined.
func partsOf(name string) []string {
	parts := strings.Split(strings.TrimSuffix(name, " (in YAML)"), " + ")
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" || part == "--set" })
}

// hasPart ignores directories, which depend on where and on which system deploy ran.
func hasPart(parts []string, path string) bool {
	base := func(path string) string { return path[strings.LastIndexAny(path, `/\`)+1:] }
	return slices.ContainsFunc(parts, func(part string) bool { return base(part) == base(path) })
}

// runningParts returns the files from which an application's running version was deployed.
func runningParts(ctx context.Context, n *api.Client, application string) (_ []string, err error) {
	var history []api.Deployment
	if application == appname.Default {
		history, err = n.Deployments(ctx)
	} else {
		history, err = n.ApplicationHistory(ctx, application)
	}
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Status == http.StatusNotFound {
		return nil, nil
	}
	if err != nil || len(history) == 0 {
		return nil, err
	}
	return partsOf(history[0].Name), nil
}

// checkEmptyFiles refuses to deploy without a file that may have been truncated.
func (d *deploymentSource) checkEmptyFiles(ctx context.Context, n *api.Client) error {
	if len(d.empty) == 0 {
		return nil
	}
	refuse := func(file, reason string) error {
		return &usageError{fmt.Errorf("%s is empty, and %s; nothing was changed: restore the file, or delete it", file, reason)}
	}
	applications := []string{config.ApplicationIn(d.name, d.source)}
	if applications[0] == appname.Default { // the empty file may have named the application
		others, err := deployedApplications(ctx, n)
		if err != nil {
			return err
		}
		applications = append(applications, others...)
	}
	for _, application := range applications {
		parts, err := runningParts(ctx, n, application)
		if err != nil {
			return err
		}
		for _, file := range d.empty {
			if hasPart(parts, file) {
				return refuse(file, "application "+application+" was deployed from a file of that name")
			}
		}
	}
	preview, err := d.deploy(ctx, n, true)
	if err == nil && len(preview.Removals) > 0 {
		return refuse(d.empty[0], "the deployment would remove "+plural(len(preview.Removals), "endpoint"))
	}
	return err
}

// omittedFiles returns the files that were merged into the running version, but not into d.
func (d *deploymentSource) omittedFiles(ctx context.Context, n *api.Client) ([]string, error) {
	running, err := runningParts(ctx, n, config.ApplicationIn(d.name, d.source))
	if errors.Is(err, api.ErrUnreachable) {
		return nil, err
	}
	if len(running) == 0 { // the deployment itself reports other errors
		return nil, nil
	}
	current := partsOf(d.name)
	// The first file cannot be a values file.
	return slices.DeleteFunc(running[1:], func(part string) bool { return hasPart(current, part) }), nil
}

// warnWithoutValues warns if a deployment without --values probably needs them.
func (c *cli) warnWithoutValues(ctx context.Context, n *api.Client, d *deploymentSource) error {
	omitted, err := d.omittedFiles(ctx, n)
	if err != nil {
		return err
	}
	if len(omitted) > 0 {
		files := strings.Join(omitted, ", ")
		c.warnf("warning: this deployment omits %s, which the previous version used; to apply a values file, add --values FILE", files)
		return nil
	}
	first, _, _ := strings.Cut(d.name, " + ")
	dir := filepath.Join(filepath.Dir(first), "values")
	if files, err := config.DeploymentFiles(dir); err == nil && files[0] != dir {
		c.warnf("warning: this deployment uses the default values; to apply %s, add --values FILE", strings.Join(files, " or "))
	}
	return nil
}
