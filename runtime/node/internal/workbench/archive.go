package workbench

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// yamlFileName finds the base name in a deployment's name, which the console may have marked.
var yamlFileName = regexp.MustCompile(`^(?:console edit of )?(?:.*[/\\])?(.+\.ya?ml)$`)

// addArchive packs the test in project, and the edited files that it needs to pass.
func (b *Bench) addArchive(ctx context.Context, run *apitypes.WorkbenchRun, project string, r apitypes.WorkbenchDraft) error {
	d, err := b.edit(ctx, r)
	if err != nil {
		return err
	}
	edited := apitypes.StepFiles{}
	maps.Copy(edited, r.Files)
	if d.Source != string(d.deployed.GetSource()) {
		if name := replaceableFile(cmp.Or(d.deployed.GetName(), d.Name)); name != "" {
			edited[name] = []byte(d.Source)
		} else {
			run.Warnings = append(run.Warnings, "the download lacks your edits to the deployment file, because it was not deployed from one YAML file; copy them by hand")
		}
	}
	run.Archive, err = archive(project, edited)
	return err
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
