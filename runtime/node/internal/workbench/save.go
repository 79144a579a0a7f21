package workbench

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// fileChange replaces a file that must still have the content before. A missing file counts as empty.
type fileChange struct {
	path          string
	before, after []byte
}

// SaveWorkbench writes edits to the files of `fairlead dev`. It writes nothing if the result is
// invalid, or if anything that it would replace has been changed elsewhere.
func (b *Bench) SaveWorkbench(ctx context.Context, r apitypes.WorkbenchSaveRequest) (*apitypes.WorkbenchSaved, error) {
	release, err := b.slot.acquire(ctx) // two pages may save at the same time
	if err != nil {
		return nil, err
	}
	defer release()
	original, err := b.edit(ctx, apitypes.WorkbenchDraft{Application: r.Draft.Application})
	if err != nil {
		return nil, err
	}
	if original.project == nil || r.Draft.Source != "" {
		return nil, api.Conflict("only `fairlead dev` can save edits to an application's files; deploy them instead")
	}
	if err := b.checkSteps(ctx, original, r); err != nil {
		return nil, err
	}
	r.Draft.Revision = original.project.revision
	edited, err := b.edit(ctx, r.Draft)
	if err != nil {
		return nil, err
	}
	d, err := b.validate(ctx, r.Draft.Application, edited)
	if err != nil {
		return nil, err
	}
	// The steps' files come first, so that the deployment never lists one that does not exist yet.
	changes, err := stepFileChanges(ctx, edited, d, r)
	if err != nil {
		return nil, err
	}
	for i, before := range original.project.parts {
		after := edited.project.parts[i]
		if after.Name != before.Name {
			return nil, api.Conflict("the workbench writes only YAML; copy your edits to %s", before.Name)
		}
		changes = append(changes, fileChange{before.Name, before.Data, after.Data})
	}
	return writeAll(changes)
}

// validate is like admit, but also asks the steps, which compile their programs.
func (b *Bench) validate(ctx context.Context, application string, d draft) (*config.Deployment, error) {
	request, err := d.dryRun(application)
	if err != nil {
		return nil, err
	}
	if _, err := b.cfg.Deployer.Deploy(ctx, request); err != nil {
		return nil, err
	}
	return b.cfg.Deployer.AdmitDraft(ctx, request)
}

func errChangedElsewhere(subject string) error {
	return api.Conflict("nothing was saved, because %s has been changed elsewhere; copy your edits, and reload the page", subject)
}

// checkSteps returns an error unless each change is to a list of steps that is still as the user saw it.
func (b *Bench) checkSteps(ctx context.Context, current draft, r apitypes.WorkbenchSaveRequest) error {
	for _, change := range r.Draft.Changes {
		path := change.Path[:min(len(change.Path), 3)]
		i := slices.IndexFunc(r.OriginalSteps, func(o apitypes.WorkbenchSteps) bool { return slices.Equal(o.Path, path) })
		if i < 0 {
			return api.BadRequest("original_steps has no entry for %q", path)
		}
		steps, err := b.stepsAt(ctx, current, path)
		if err != nil {
			return err
		}
		if !slices.Equal(steps, r.OriginalSteps[i].Steps) {
			return errChangedElsewhere("a step of " + path[1])
		}
	}
	return nil
}

// stepFileChanges places each edited file beside the deployment files that list it.
func stepFileChanges(ctx context.Context, edited draft, d *config.Deployment, r apitypes.WorkbenchSaveRequest) ([]fileChange, error) {
	changes := map[string]fileChange{}
	names := edited.writtenNames()
	for name, content := range r.Draft.Files {
		listsIt := func(s config.Step) bool {
			return slices.ContainsFunc(s.Files, func(listed string) bool { return config.StepFilePath(listed) == name })
		}
		count := len(changes)
		for at, steps := range stepsOf(d) {
			if !slices.ContainsFunc(steps, listsIt) {
				continue
			}
			path, err := pathInside(filepath.Dir(edited.project.partWith(ctx, names.pathOf(at[:])).Name), name)
			if err != nil {
				return nil, api.Conflict("cannot save %s: %v", name, err)
			}
			changes[path] = fileChange{path, r.OriginalFiles[name], content}
		}
		if len(changes) == count {
			return nil, api.Conflict("nothing was saved, because no step lists %s; add it to the step's files", name)
		}
	}
	return slices.Collect(maps.Values(changes)), nil
}

// pathInside refuses a link that leaves the directory, as reading the file would.
func pathInside(dir, name string) (string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	info, err := root.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	case err == nil && !info.Mode().IsRegular():
		err = errors.New("not a regular file")
	}
	return filepath.Join(dir, name), err
}

func writeAll(changes []fileChange) (*apitypes.WorkbenchSaved, error) {
	changes = slices.DeleteFunc(changes, func(c fileChange) bool { return c.before != nil && bytes.Equal(c.before, c.after) })
	for _, c := range changes {
		current, err := os.ReadFile(c.path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, api.Conflict("nothing was saved: %v", err)
		}
		if !bytes.Equal(current, c.before) && !bytes.Equal(current, c.after) {
			return nil, errChangedElsewhere(c.path)
		}
	}
	saved := &apitypes.WorkbenchSaved{}
	for _, c := range changes {
		if err := c.write(); err != nil {
			return nil, api.Conflict("cannot save %s: %v; fix that, and save again", c.path, err)
		}
		saved.Files = append(saved.Files, c.path)
	}
	slices.Sort(saved.Files)
	return saved, nil
}

// write keeps the file's mode, and the links to it.
func (c fileChange) write() error {
	info, err := os.Stat(c.path)
	if errors.Is(err, fs.ErrNotExist) {
		return errors.Join(durable.MkdirAll(filepath.Dir(c.path), 0o755), durable.WriteFile(c.path, c.after, 0o644))
	} else if err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(c.path)
	if err != nil {
		return err
	}
	return durable.WriteFile(target, c.after, info.Mode().Perm())
}
