package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"
)

// pkg is a package of this module, as `go list` describes it.
type pkg struct {
	ImportPath                      string
	Module                          struct{ Path string }
	Deps, TestImports, XTestImports []string
	TestGoFiles, XTestGoFiles       []string
}

// dir returns the package's directory, relative to the module's root.
func (p pkg) dir() string { return strings.TrimPrefix(p.ImportPath, p.Module.Path+"/") }

type packages []pkg

func listPackages() (packages, error) {
	out, err := output(goTool(), "list", "-e", "-json=ImportPath,Module,Deps,TestImports,XTestImports,TestGoFiles,XTestGoFiles", "./...")
	var all packages
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
		var p pkg
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, err
}

func (ps packages) filter(keep func(pkg) bool) packages {
	return slices.DeleteFunc(slices.Clone(ps), func(p pkg) bool { return !keep(p) })
}

func (ps packages) unit() packages {
	return ps.filter(func(p pkg) bool { return !within(p.dir(), "integration") })
}

// dirs returns the directories of the packages that have tests.
func (ps packages) dirs() []string {
	var dirs []string
	for _, p := range ps {
		if len(p.TestGoFiles)+len(p.XTestGoFiles) > 0 {
			dirs = append(dirs, p.dir())
		}
	}
	return dirs
}

// affectedBy returns the packages that own the files, and the packages whose tests depend on the
// files, which include the former.
func (ps packages) affectedBy(files []string) (edited, affected packages) {
	owners, rebuilt := map[string]bool{}, map[string]bool{}
	for _, file := range files {
		if strings.HasSuffix(file, ".md") {
			owners[ps.owner("integration/manual/")] = true
			continue
		}
		if strings.HasPrefix(file, "sdk/python/") {
			owners[ps.owner("integration/python/")] = true
		}
		owner := ps.owner(file)
		owners[owner] = true
		if !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/") {
			rebuilt[owner] = true
		}
	}
	isRebuilt := func(importPath string) bool { return rebuilt[importPath] }
	for _, p := range ps {
		if slices.ContainsFunc(p.Deps, isRebuilt) || slices.Contains(files, "go.mod") {
			rebuilt[p.ImportPath] = true
		}
	}
	edited = ps.filter(func(p pkg) bool { return owners[p.ImportPath] })
	return edited, ps.filter(func(p pkg) bool {
		return owners[p.ImportPath] || rebuilt[p.ImportPath] ||
			slices.ContainsFunc(slices.Concat(p.TestImports, p.XTestImports), isRebuilt)
	})
}

// owner returns the import path of the nearest package above a file, or "" if there is none.
func (ps packages) owner(file string) string {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		if i := slices.IndexFunc(ps, func(p pkg) bool { return p.dir() == dir }); i >= 0 {
			return ps[i].ImportPath
		}
	}
	return ""
}

// changedFiles returns the files that differ from a commit, including untracked ones.
func changedFiles(base string) ([]string, error) {
	tracked, err := output("git", "diff", "-z", "--name-only", "--no-renames", base, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := output("git", "ls-files", "-z", "--others", "--exclude-standard")
	return strings.FieldsFunc(string(tracked)+string(untracked), func(r rune) bool { return r == 0 }), err
}

func output(program string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute) // go list may download modules
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", program, args[0], err)
	}
	return out, nil
}
