package deployments

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/yamledit"
)

// entryFile is the file name in findings about the YAML of a single entry.
const entryFile = "entry"

// EditDraft implements api.DraftEditor.
func (*Deployer) EditDraft(ctx context.Context, r api.DraftRequest) (*api.Draft, error) {
	d := &api.Draft{Name: cmp.Or(r.Name, "deployment.yaml"), Source: r.Source}
	source, err := expanded(d.Name, d.Source) // also checks the syntax
	if err != nil {
		return nil, err
	}
	extension := strings.ToLower(filepath.Ext(d.Name))
	convert := extension == ".json" || extension == ".toml"
	if !convert {
		source = d.Source
	}
	for _, c := range r.Changes {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if source, err = applyChange(source, c); err != nil {
			return nil, err
		}
		if d.Source = source; len(source) > api.MaxDeployment {
			return nil, api.Invalid("the changed file is larger than 1 MiB; remove unused entries")
		}
	}
	if convert && len(r.Changes) > 0 {
		d.Name = strings.TrimSuffix(d.Name, filepath.Ext(d.Name)) + ".yaml"
	}
	if len(r.Show) > 0 {
		if d.Entry, d.EntryLine, err = yamledit.Text(source, r.Show); err != nil {
			return nil, api.Invalid(err.Error())
		}
	}
	if source != d.Source {
		d.EntryLine = 0
	}
	d.Content, err = contentOf(d)
	return d, err
}

func applyChange(source string, c api.DraftChange) (changed string, err error) {
	switch {
	case c.YAML != nil:
		changed, err = yamledit.SetText(source, c.Path, *c.YAML)
		if errors.Is(err, yamledit.ErrSyntax) { // config explains it better, and with the entry's own line numbers
			if _, found := config.Merge([]config.Part{{Name: entryFile, Data: []byte(*c.YAML)}}, nil); found != nil && strings.TrimSpace(*c.YAML) != "" {
				return "", invalid(found)
			}
		}
	case c.MoveUp:
		changed, err = yamledit.MoveUp(source, c.Path)
	case c.Value != nil:
		changed, err = yamledit.Set(source, c.Path, c.Value)
	default:
		changed, err = yamledit.Remove(source, c.Path)
	}
	if err != nil {
		return "", api.Invalid(err.Error())
	}
	return changed, nil
}

// expanded returns a file of any format as YAML without aliases and comments.
func expanded(name, source string) (string, error) {
	if strings.TrimSpace(source) == "" {
		return "", nil
	}
	merged, err := config.Merge([]config.Part{{Name: name, Data: []byte(source)}}, nil)
	if err != nil {
		return "", invalid(err)
	}
	return string(merged.Data), nil
}

func contentOf(d *api.Draft) (json.RawMessage, error) {
	source, err := expanded(d.Name, d.Source)
	if err != nil {
		return nil, err
	}
	var root yaml.Node
	content := map[string]any{}
	err = yaml.Unmarshal([]byte(source), &root)
	if err == nil && root.Kind != 0 {
		for pair := range slices.Chunk(root.Content[0].Content, 2) {
			if pair[0].Value == "tables" {
				keepSpelling(pair[1])
			}
		}
		err = root.Decode(&content)
	}
	if err != nil {
		return nil, api.Invalid(err.Error())
	}
	return json.Marshal(content)
}

// keepSpelling turns the cells that a browser would write differently, such as 01067 or 1.10, into text.
func keepSpelling(n *yaml.Node) {
	if tag := n.ShortTag(); tag == "!!int" || tag == "!!float" {
		if number, err := strconv.ParseFloat(n.Value, 64); err != nil || strconv.FormatFloat(number, 'f', -1, 64) != n.Value {
			n.Tag = "!!str"
		}
	}
	for _, child := range n.Content {
		keepSpelling(child)
	}
}

// DraftEndpoint returns the endpoint to test, after the checks that a deployment applies to it.
func (dp *Deployer) DraftEndpoint(ctx context.Context, r api.DraftTestRequest) (*config.DraftEndpoint, error) {
	application := config.ApplicationIn(cmp.Or(r.Name, "deployment.yaml"), []byte(r.Source))
	if err := dp.authorize(ctx, application, nil); err != nil {
		return nil, err
	}
	dp.awaitSecrets(ctx, r.Name, r.Source)
	pins := config.PinsIn(cmp.Or(r.Name, "deployment.yaml"), []byte(r.Source))
	dp.prepareAdapters(ctx, pins)
	f, end := dp.facts(ctx, dp.cfg.Adapters.With, pins)
	defer end()
	f.Secrets = dp.cfg.Secrets.Names()
	e, err := config.ParseDraftEndpoint(cmp.Or(r.Name, "deployment.yaml"), []byte(r.Source), f, cmp.Or(r.Location, r.Port), r.Location != "")
	if err != nil {
		return nil, invalid(err)
	}
	alone := &config.Deployment{Hosts: map[string]config.Host{e.Host: {PossibleOwners: e.PossibleOwners}}}
	alone.Adapters = pins
	if e.Receive {
		alone.ReceiveLocations = map[string]config.ReceiveLocation{e.Name: {Adapter: e.Adapter, Endpoint: e.Properties}}
	} else {
		alone.SendPorts = map[string]config.SendPort{e.Name: {Adapter: e.Adapter, Endpoint: e.Properties}}
	}
	if err := dp.authorize(ctx, application, alone); err != nil {
		return nil, err
	}
	_, err = dp.checkCommands(alone)
	return e, err
}

// AdmitDraft parses a file whose steps are to be tried, if the caller may deploy it. It starts no
// plugins for their own checks, which a step repeats when it is opened.
func (dp *Deployer) AdmitDraft(ctx context.Context, r api.DeployRequest) (*config.Deployment, error) {
	return dp.admit(ctx, r, origin{schemasOnly: true})
}

func removePluginChecks(f *config.Facts) {
	load := f.Load
	f.Load = func(wanted adapterinfo.Selector) (map[string]config.AdapterFacts, error) {
		all, err := load(wanted)
		for name, a := range all {
			a.Check, a.CheckStep, a.UnnamedRecords = nil, nil, nil
			all[name] = a
		}
		return all, err
	}
}
