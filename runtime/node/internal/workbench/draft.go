package workbench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// draft is an application's file with the user's edits. It has not been validated.
type draft struct {
	*api.Draft

	// editedFiles take precedence over storedFiles.
	editedFiles apitypes.StepFiles
	storedFiles config.FileSource
	project     *project       // nil unless the application is that of `fairlead dev`
	deployed    *pb.Deployment // nil for a new application
}

var errNotDeployed = errors.New("is not among the application's files; upload it with Add file")

func (d draft) readFile(key, name string) ([]byte, error) {
	if content, ok := d.editedFiles[name]; ok {
		return content, nil
	}
	return d.storedFiles(key, name)
}

// edit applies a request's edits to the files of `fairlead dev`, or else to the deployed application.
func (b *Bench) edit(ctx context.Context, r apitypes.WorkbenchDraft) (d draft, err error) {
	var current *pb.Deployment
	b.cfg.Deployed.View(func(s *pb.State) { current = ledger.Current(s, r.Application) })
	d = draft{editedFiles: r.Files, deployed: current}
	if r.Base != nil && *r.Base != current.GetVersion() { // changes address steps by their numbers
		return d, api.Conflict("application %s has changed since you started editing; copy your edits, and reload the page", r.Application)
	}
	if r.Source == "" {
		if d.project, err = b.readProject(r.Application); err != nil {
			return d, err
		} else if d.project != nil {
			return d.editProject(ctx, r)
		}
		r.Name, r.Source = current.GetName(), string(current.GetSource())
	}
	files := map[string][]byte{}
	for name, content := range b.running(r.Application).Files {
		files[config.StepFilePath(name)] = content
	}
	d.storedFiles = config.FilesIn(files, errNotDeployed)
	d.Draft, err = b.cfg.Deployer.EditDraft(ctx, api.DraftRequest{Name: r.Name, Source: r.Source, Changes: r.Changes})
	return d, err
}

func (d draft) editProject(ctx context.Context, r apitypes.WorkbenchDraft) (draft, error) {
	if r.Revision != "" && r.Revision != d.project.revision {
		return d, api.Conflict("the application's files have changed since you started editing; copy your edits, and reload the page")
	}
	if err := d.project.apply(ctx, r.Changes); err != nil {
		return d, err
	}
	merged, err := d.project.merge()
	if err != nil {
		return d, err
	}
	d.storedFiles = merged.Files()
	d.Draft, err = d.project.editor.EditDraft(ctx, api.DraftRequest{Name: merged.Name, Source: string(merged.Data)})
	return d, err
}

// running returns the deployed application, which is empty if there is none.
func (b *Bench) running(application string) (d *config.Deployment) {
	b.cfg.Deployed.View(func(s *pb.State) { d = b.cfg.Deployed.OfApplication(s, application) })
	if d == nil {
		return &config.Deployment{}
	}
	return d
}

// checkNode returns an error unless the caller could deploy the application to this node. A run uses the
// node's programs, files, keys and plugins, whichever owners the draft names.
func (b *Bench) checkNode(ctx context.Context, application string) error {
	if b.cfg.Witness {
		return api.Invalid(fmt.Sprintf("node %s is a witness, which runs no steps; use the workbench of a member", b.cfg.Node))
	}
	here := &config.Deployment{Hosts: map[string]config.Host{"workbench": {PossibleOwners: []string{b.cfg.Node}}}}
	if b.cfg.Grants.Authorize(ctx, application, here) != nil {
		return api.Invalid(fmt.Sprintf("application %s has no grant for node:%s; use the workbench of a node in `fairlead grant list %[1]s`", application, b.cfg.Node))
	}
	return nil
}

// admit returns the edited application, if the caller could deploy it.
func (b *Bench) admit(ctx context.Context, application string, d draft) (*config.Deployment, error) {
	request, err := d.dryRun(application)
	if err != nil {
		return nil, err
	}
	return b.cfg.Deployer.AdmitDraft(ctx, request)
}

func (d draft) dryRun(application string) (api.DeployRequest, error) {
	if d.Source == "" {
		return api.DeployRequest{}, api.NotFound("application %s is not deployed", application)
	}
	files, err := config.ReadStepFiles(d.Name, []byte(d.Source), d.readFile)
	return api.DeployRequest{Application: application, Name: d.Name, Source: d.Source, Files: api.StepFiles(files).OrNil(), DryRun: true}, invalid(err)
}

// OpenWorkbench implements api.Workbench.
func (b *Bench) OpenWorkbench(ctx context.Context, r apitypes.WorkbenchOpenRequest) (*apitypes.Workbench, error) {
	d, err := b.edit(ctx, r.Draft)
	if err != nil {
		return nil, err
	}
	// Values of other shapes are skipped. They are other settings, or mistakes that a run reports.
	var sections map[string]map[string]map[string][]struct {
		Files   []string
		ForEach string `json:"for_each"`
	}
	_ = json.Unmarshal(d.Content, &sections)
	names := d.writtenNames()
	w := &apitypes.Workbench{
		Version: d.deployed.GetVersion(), Files: apitypes.StepFiles{},
		Locations: names.in("receive_locations"), Ports: names.in("send_ports"),
	}
	if d.project != nil {
		w.Revision = d.project.revision
	}
	if len(r.Path) == 0 {
		return w, b.addTests(w, r.Test)
	}
	w.Path = names.pathOf(r.Path)
	if w.Steps, err = b.stepsAt(ctx, d, w.Path); err != nil {
		return nil, err
	}
	if w.Path[1] != r.Path[1] {
		w.Note = "These steps are shared by all rows of a table, so an edit applies to each of them."
	}
	for _, step := range sections[w.Path[0]][w.Path[1]][w.Path[2]] {
		if step.ForEach != "" {
			w.Note = "A step is repeated for the rows of table " + step.ForEach + ". The workbench cannot show the later outputs beside their steps."
		}
		for _, name := range step.Files {
			if content, err := d.readFile(strings.Join(w.Path, "."), name); err == nil { // a run reports the error
				w.Files[name] = content
			}
		}
	}
	return w, nil
}

// stepsAt returns the YAML of each step, as the user wrote it.
func (b *Bench) stepsAt(ctx context.Context, d draft, path []string) (steps []string, _ error) {
	if len(path) != 3 || !slices.Contains([]string{"steps", "response_steps"}, path[2]) {
		return nil, api.BadRequest(`invalid path: must lead to steps, like ["send_ports", "erp", "steps"]`)
	}
	file := api.DraftRequest{Name: d.Name, Source: d.Source}
	if d.project != nil {
		part := d.project.partWith(ctx, path)
		file = api.DraftRequest{Name: part.Name, Source: string(part.Data)}
	}
	for i := range config.MaxSteps {
		file.Show = append(slices.Clip(path), strconv.Itoa(i))
		shown, err := b.cfg.Deployer.EditDraft(ctx, file)
		if err != nil || shown.Entry == "" {
			return steps, err
		}
		steps = append(steps, shown.Entry)
	}
	return steps, nil
}

// addTests lists the application's tests, and reads the selected one, if any.
func (b *Bench) addTests(w *apitypes.Workbench, selected string) (err error) {
	var dirs []string
	if b.IsDevelopment() {
		dirs, _ = flowtest.Find(b.cfg.ApplicationDir) // here, having no tests is not an error
	}
	for _, dir := range dirs {
		w.Tests = append(w.Tests, filepath.Base(dir))
	}
	if selected == "" {
		return nil
	}
	i := slices.Index(w.Tests, selected)
	if i < 0 {
		return api.NotFound("there is no test %q", selected)
	}
	if w.Test, err = flowtest.Read(dirs[i]); err != nil {
		return api.Invalid(err.Error())
	}
	return nil
}
