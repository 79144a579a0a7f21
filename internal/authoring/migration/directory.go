package migration

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/authoring/gendir"
	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
)

// Names in an application's directory.
const (
	ReportFile = "report.html"
	Manifest   = ".imported.json"
)

// Write creates or updates the application's directory, as [gendir.Set.Write] does.
func (r *Report) Write(dir string) (preserved []string, err error) {
	html, err := r.HTML()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{
		bindings.AppFile: []byte(r.Deployment), bindings.ValuesFile: []byte(r.Values), ReportFile: html,
		".gitignore":     []byte("/" + bindings.DataDir + "/\n"),
		".gitattributes": []byte("# Tests and repeated imports compare line endings too.\n* -text\n"),

		flowtest.Dir + "/" + flowtest.KeepFile: nil,
	}
	if r.runsScripts() {
		files[scaffold.CommandDir+"/"+stylesheet.Permission+"/README"] = []byte("This directory lets fairlead dev and fairlead test run the scripts in maps.\n")
	}
	maps.Copy(files, r.Files)
	merges := map[string]gendir.Merge{bindings.ValuesFile: addVariables, ".gitignore": gendir.PreserveEdits, ".gitattributes": gendir.PreserveEdits}
	if r.Components != nil { // it already has the user's entries
		files[bindings.ComponentsFile] = r.Components
		merges[bindings.ComponentsFile] = func(edited, generated []byte) ([]byte, error) {
			if !bytes.HasPrefix(generated, edited) {
				return nil, errors.New("it was edited during the import; import again")
			}
			return generated, nil
		}
	}
	preserved, err = gendir.Set{Manifest: Manifest, Files: files, Merges: merges}.Write(dir)
	// Unlike other edits, those to the components file are part of the result.
	return slices.DeleteFunc(preserved, func(name string) bool { return name == bindings.ComponentsFile }), err
}

// addVariables adds new variables to an edited values file, because they would otherwise keep their
// local defaults. The file may be in production, so a flow that has become ready is added as disabled.
func addVariables(edited, generated []byte) ([]byte, error) {
	var ours, theirs yaml.Node
	if err := errors.Join(yaml.Unmarshal(generated, &ours), yaml.Unmarshal(edited, &theirs)); err != nil {
		return nil, err
	}
	from, to := lookup(&ours, "variables"), lookup(&theirs, "variables")
	if from == nil {
		return edited, nil
	}
	if to == nil || to.Kind != yaml.MappingNode {
		return nil, errors.New("it has no variables; move it away and import again")
	}
	before := len(to.Content)
	for pair := range slices.Chunk(from.Content, 2) {
		if pair[1].Tag == "!!bool" {
			pair[1].Value = "false"
		}
		if lookup(to, pair[0].Value) == nil {
			pair[1].LineComment = "added by a later import"
			to.Content = append(to.Content, pair...)
		}
	}
	if len(to.Content) == before {
		return edited, nil
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	err := errors.Join(e.Encode(&theirs), e.Close())
	return out.Bytes(), err
}

func lookup(n *yaml.Node, key string) *yaml.Node {
	if n.Kind == yaml.DocumentNode {
		n = n.Content[0]
	}
	for pair := range slices.Chunk(n.Content, 2) {
		if n.Kind == yaml.MappingNode && pair[0].Value == key {
			return pair[1]
		}
	}
	return nil
}
