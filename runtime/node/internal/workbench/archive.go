package workbench

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aymanbagabas/go-udiff"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// yamlFileName finds the base name in a deployment's name, which the console may have marked.
var yamlFileName = regexp.MustCompile(`^(?:console edit of )?(?:.*[/\\])?(.+\.ya?ml)$`)

// addArchive packs the test in project, and the edited files that it needs to pass. Edits that
// no file can hold become a diff.
func (d draft) addArchive(run *apitypes.WorkbenchRun, project string, r apitypes.WorkbenchRunRequest) (err error) {
	edited := apitypes.StepFiles{}
	maps.Copy(edited, r.Draft.Files)
	if d.Source != string(d.deployed.GetSource()) {
		if name := replaceableFile(cmp.Or(d.deployed.GetName(), d.Name)); name != "" {
			edited[name] = []byte(d.Source)
		} else if run.Edits, err = d.diff(); err != nil {
			return err
		}
	}
	run.Replaces = slices.Sorted(maps.Keys(edited))
	if run.Edits != "" {
		edited[r.SaveAs+".diff"] = []byte(run.Edits)
	}
	run.Archive, err = archive(project, edited)
	return err
}

// diff compares the deployed and the edited file. Both are formatted alike, because an edit converts JSON and TOML.
func (d draft) diff() (string, error) {
	// An overlay may be empty, as the file of a new application is.
	before, err := config.Merge([]config.Part{{Name: d.deployed.GetName(), Data: d.deployed.GetSource(), Overlay: d.deployed == nil}}, nil)
	if err != nil {
		return "", err
	}
	after, err := config.Merge([]config.Part{{Name: d.Name, Data: []byte(d.Source)}}, nil)
	if err != nil {
		return "", err
	}
	// The diff has no unchanged lines, which could carry a password from --set into the user's repository.
	edits := udiff.Lines(string(before.Data), string(after.Data))
	return udiff.ToUnified("deployed", "edited", string(before.Data), edits, 0)
}

// replaceableFile returns the user's file that an edit can replace, or "" if it was merged or converted.
func replaceableFile(deployment string) string {
	match := yamlFileName.FindStringSubmatch(deployment)
	if match == nil || strings.Contains(deployment, " + ") {
		return ""
	}
	return match[1]
}

func archive(dir string, more apitypes.StepFiles) ([]byte, error) {
	var data bytes.Buffer
	w := zip.NewWriter(&data)
	for _, name := range slices.Sorted(maps.Keys(more)) {
		if !fs.ValidPath(name) { // no step can list it
			continue
		}
		file, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
		if err != nil {
			return nil, err
		}
		if _, err := file.Write(more[name]); err != nil {
			return nil, err
		}
	}
	err := errors.Join(w.AddFS(os.DirFS(dir)), w.Close())
	return data.Bytes(), err
}
