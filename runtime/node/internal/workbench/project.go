package workbench

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/deployments"
)

// project is the deployment files of `fairlead dev`, in memory. The workbench edits these instead of
// the deployed copy, which is merged and has no comments.
type project struct {
	editor *deployments.Deployer
	parts  []config.Part
	set    []string
	// revision is a checksum of the files as they were read, including the steps' files.
	revision string
}

// readProject returns nil unless `fairlead dev` has the application's files.
func (b *Bench) readProject(application string) (*project, error) {
	if b.cfg.ReadApplication == nil {
		return nil, nil
	}
	parts, set, err := b.cfg.ReadApplication()
	if err != nil {
		return nil, invalid(err)
	}
	p := &project{editor: b.cfg.Deployer, parts: parts, set: set}
	merged, err := p.merge()
	if err != nil || config.ApplicationIn(merged.Name, merged.Data) != application {
		return nil, err
	}
	sum := sha256.New()
	for _, part := range parts {
		fmt.Fprintf(sum, "%q %x", part.Name, sha256.Sum256(part.Data))
	}
	files, _ := config.ReadStepFiles(merged.Name, merged.Data, merged.Files()) // a run reports the error
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(sum, "%q %x", name, sha256.Sum256(files[name]))
	}
	p.revision = hex.EncodeToString(sum.Sum(nil))
	return p, nil
}

func (p *project) merge() (*config.Merged, error) {
	merged, err := config.Merge(p.parts, p.set)
	return merged, invalid(err)
}

// partWith returns the file whose value at a path counts, or else the one that defines the closest section.
func (p *project) partWith(ctx context.Context, path []string) *config.Part {
	if len(p.parts) == 1 {
		return &p.parts[0]
	}
	const listDepth = 3 // an overlay replaces a whole list of steps
	for depth := min(len(path), listDepth); depth > 0; depth-- {
		for i, part := range slices.Backward(p.parts) {
			if part.Overlay && depth < listDepth {
				continue
			}
			shown, err := p.editor.EditDraft(ctx, api.DraftRequest{Name: part.Name, Source: string(part.Data), Show: path[:depth]})
			if err == nil && shown.Entry != "" { // only a file without values fails here and merges
				return &p.parts[i]
			}
		}
	}
	return &p.parts[0]
}

// apply converts a JSON or TOML file that it changes to YAML, and renames it.
func (p *project) apply(ctx context.Context, changes []api.DraftChange) error {
	for _, change := range changes {
		part := p.partWith(ctx, change.Path)
		edited, err := p.editor.EditDraft(ctx, api.DraftRequest{Name: part.Name, Source: string(part.Data), Changes: []api.DraftChange{change}})
		if err != nil {
			return err
		}
		part.Name, part.Data = edited.Name, []byte(edited.Source)
	}
	return nil
}

// invalid turns a problem in the user's files into the API's error.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	found, ok := errors.AsType[config.Findings](err)
	if !ok {
		return api.Invalid(err.Error())
	}
	var lines []string
	for _, finding := range found {
		lines = append(lines, finding.String())
	}
	return api.Invalid(lines...)
}
