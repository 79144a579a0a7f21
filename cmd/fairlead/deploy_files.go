package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/adaptercase"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// overlays are the --values and --set overrides for a deployment's files.
type overlays struct{ values, set []string }

func (o *overlays) flags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.values, "values", nil, "file with values that override the deployment's, such as test.yaml; repeatable")
	cmd.Flags().StringArrayVar(&o.set, "set", nil, "override one value, as KEY=VALUE, such as send_ports.erp.endpoint.user=test; repeatable")
	must(cmd.MarkFlagFilename("values", "yaml", "yml", "toml", "json"))
}

// applicationFlag adds a shorthand for --set application=NAME.
func (o *overlays) applicationFlag(cmd *cobra.Command) {
	cmd.Flags().Func("application", "`name` of the application, instead of the one in its files", func(name string) error {
		// Through the flag, because the first --set would replace a value that was appended directly.
		return cmd.Flags().Set("set", "application="+strconv.Quote(name))
	})
}

func (o *overlays) given() bool { return len(o.values)+len(o.set) > 0 }

// deploymentSource is a deployment's source, read from one or more files.
type deploymentSource struct {
	name   string
	source []byte
	merged *config.Merged // nil for a single file without overrides
	// empty has the empty files that were skipped in a directory.
	empty []string
	// base is the version that must be current, or nil.
	base *uint64
	// application, commit and note are as in api.DeployRequest.
	application, commit, note string
}

// readDeployment reads a deployment's files and merges them if there are several.
func (c *cli) readDeployment(files []string, over overlays) (*deploymentSource, error) {
	parts, empty, err := c.readParts(files, over.values)
	if err != nil {
		return nil, err
	}
	if len(parts) == 1 && !over.given() {
		return &deploymentSource{name: parts[0].Name, source: parts[0].Data, empty: empty}, nil
	}
	merged, err := config.Merge(parts, over.set)
	if err != nil {
		return nil, err
	}
	return &deploymentSource{name: merged.Name, source: merged.Data, merged: merged, empty: empty}, nil
}

// readParts also returns the empty files that it skipped.
func (c *cli) readParts(paths, values []string) (parts []config.Part, empty []string, err error) {
	files, empty, err := c.expandDirectories(paths, values...)
	if err != nil {
		return nil, nil, err
	}
	for i, path := range slices.Concat(files, values) {
		name, data, err := c.readInput(path, api.MaxDeployment)
		if err != nil {
			return nil, nil, err
		}
		parts = append(parts, config.Part{Name: name, Data: data, Overlay: i >= len(files)})
	}
	return parts, empty, nil
}

// files returns the source of the files that steps list. For standard input, they are relative to
// the working directory.
func (d *deploymentSource) files() config.FileSource {
	if d.merged != nil {
		return d.merged.Files()
	}
	return config.FilesBeside(d.name)
}

// mapPositions maps the positions in validation errors back to the original files.
func (d *deploymentSource) mapPositions(err error) error {
	var p *api.Problem
	if d.merged != nil && errors.As(err, &p) {
		p.Findings = d.merged.PlaceTexts(p.Findings)
	}
	if found, ok := errors.AsType[config.Findings](err); ok && d.merged != nil {
		return d.merged.Place(found)
	}
	return err
}

// deploy sends the deployment to a node.
func (d *deploymentSource) deploy(ctx context.Context, n *api.Client, dry bool) (*api.DeployReply, error) {
	files, err := config.ReadStepFiles(d.name, d.source, d.files())
	if err != nil {
		return nil, d.mapPositions(err)
	}
	reply, err := n.Deploy(ctx, api.DeployRequest{
		Name: d.name, Source: string(d.source), DryRun: dry, Base: d.base, Files: api.StepFiles(files).OrNil(),
		Application: d.application, Commit: d.commit, Note: d.note, AllowUnusedRoutes: d.merged.BypassesRoutes(),
	})
	if err == nil && d.merged != nil {
		reply.Warnings = d.merged.PlaceTexts(reply.Warnings)
	}
	return reply, d.mapPositions(err)
}

// expandDirectories replaces each directory with its deployment files, except for values files.
// It also returns the empty files that it skipped.
func (c *cli) expandDirectories(paths []string, values ...string) (all, empty []string, err error) {
	for _, path := range paths {
		files, err := config.DeploymentFiles(path)
		if err != nil {
			return nil, nil, &usageError{err}
		}
		if files[0] == path {
			all = append(all, path)
			continue
		}
		skipped := 0
		for _, file := range files {
			switch {
			case slices.ContainsFunc(values, func(v string) bool { return isSameFile(v, file) }):
			case c.skipUnrelated(file):
				skipped++
			case c.skipEmpty(file):
				skipped++
				empty = append(empty, file)
			default:
				all = append(all, file)
			}
		}
		if skipped == len(files) {
			return nil, nil, &usageError{fmt.Errorf("directory %s has no file with a deployment key; specify the application's directory or its files", path)}
		}
	}
	return all, empty, nil
}

// skipEmpty reports whether a file has been empty whenever this process read it. One that loses its
// content while dev runs is being saved or was truncated, and stays an error.
func (c *cli) skipEmpty(path string) bool {
	wasEmpty, seen := c.alwaysEmpty[path]
	if seen && !wasEmpty {
		return false
	}
	isEmpty := config.IsEmptyFile(path)
	if isEmpty && !seen {
		c.warnf("note: skipping %s, which is empty", path)
	}
	if c.alwaysEmpty == nil {
		c.alwaysEmpty = map[string]bool{}
	}
	c.alwaysEmpty[path] = isEmpty
	return isEmpty
}

// fileVersion identifies the content of a file.
type fileVersion struct {
	path           string
	size, modified int64
}

// skipUnrelated reports whether a file belongs to another tool. It parses and mentions such a file
// only once, although dev reads the directory several times a second.
func (c *cli) skipUnrelated(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	version := fileVersion{path, info.Size(), info.ModTime().UnixNano()}
	if slices.Contains(c.unrelated, version) {
		return true
	}
	if !config.IsUnrelatedFile(path) && !isAdapterCase(path) {
		return false
	}
	c.warnf("note: skipping %s, which is not a deployment file", path)
	c.unrelated = slices.DeleteFunc(c.unrelated, func(v fileVersion) bool { return v.path == path })
	c.unrelated = append(c.unrelated, version)
	return true
}

// isAdapterCase recognizes a conformance case, whose keys look like misspelled deployment keys.
func isAdapterCase(path string) bool {
	c, err := adaptercase.Load(path)
	return err == nil && (c.Receive != nil || c.Send != nil)
}

func isSameFile(a, b string) bool {
	first, err1 := os.Stat(a)
	second, err2 := os.Stat(b)
	return err1 == nil && err2 == nil && os.SameFile(first, second)
}

func isApplicationDir(path string) bool {
	files, err := config.DeploymentFiles(path)
	return err == nil && files[0] != path
}
