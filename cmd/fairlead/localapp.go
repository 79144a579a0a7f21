package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// projectAdapters is the directory into which an adapter's project builds.
const projectAdapters = "adapters"

// localApp is an application that dev or test runs on this machine.
type localApp struct {
	over              overlays
	secrets, adapters []string
	commandDir        string
	// reloads means that the command also finds adapters that are built while it runs.
	reloads bool

	paths []string
	// dir is the directory of the first path, and absDir its absolute form.
	dir, absDir string
}

func (a *localApp) flags(cmd *cobra.Command) {
	a.over.flags(cmd)
	a.over.applicationFlag(cmd)
	f := cmd.Flags()
	f.StringArrayVar(&a.secrets, "secret", nil, "read the value of ${secret:NAME} from a file, as `NAME=FILE`; repeatable")
	f.StringSliceVar(&a.adapters, "adapters", nil, adapterSearchHelp)
	f.StringVar(&a.commandDir, "command-dir", "", "`directory` with the programs that steps may run (default: commands in the application's directory)")
}

// orCurrentDirectory returns the paths of an application, which default to the current directory.
func orCurrentDirectory(paths []string) ([]string, error) {
	if len(paths) > 0 {
		return paths, nil
	}
	if !isApplicationDir(".") {
		return nil, &usageError{errors.New("this directory has no application; create one with `fairlead init`, or specify its path")}
	}
	return []string{"."}, nil
}

// locate applies the command's arguments and the defaults.
func (a *localApp) locate(c *cli, args []string) (err error) {
	if a.paths, err = orCurrentDirectory(args); err != nil {
		return err
	}
	if slices.Contains(slices.Concat(a.paths, a.over.values), "-") {
		return &usageError{errors.New("this command cannot read standard input; specify files or a directory")}
	}
	info, err := os.Stat(a.paths[0])
	if err != nil {
		return &usageError{err}
	}
	if a.dir = a.paths[0]; !info.IsDir() {
		a.dir = filepath.Dir(a.dir)
	}
	if a.adapters, err = a.adapterDirs(c); err != nil {
		return err
	}
	if a.absDir, err = filepath.Abs(a.dir); err != nil {
		return err
	}
	a.commandDir, err = filepath.Abs(cmp.Or(a.commandDir, filepath.Join(a.dir, scaffold.CommandDir)))
	return err
}

// projectAdapterDirs returns the directories into which the application at paths may build adapters.
func projectAdapterDirs(paths []string) []string {
	dirs := []string{projectAdapters}
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			path = filepath.Dir(path)
		}
		dirs = append(dirs, filepath.Join(path, projectAdapters))
	}
	return dirs
}

// noteSearchPath names the searched directories if err reports a missing adapter or step.
func (c *cli) noteSearchPath(err error, dirs []string) {
	if findings, ok := errors.AsType[config.Findings](err); ok && missingPlugin.MatchString(findings.Error()) {
		c.warnf("note: searched for adapters in %s; add a directory with --adapters", strings.Join(dirs, ", "))
	}
}

var missingPlugin = regexp.MustCompile(`there is no (adapter|step) `)

// adapterSearchPath returns the directories that validate, test and dev search, in order: those of
// --adapters, the project's, and the bundled ones.
func (c *cli) adapterSearchPath(given, paths []string) []string {
	project := slices.DeleteFunc(projectAdapterDirs(paths), func(dir string) bool { return !hasAdapters([]string{dir}) })
	var dirs []string
	for _, dir := range slices.Concat(given, project, c.adapterDirs(nil)) {
		if abs, err := filepath.Abs(dir); err == nil {
			dir = abs
		}
		if !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

const adapterSearchHelp = "directories to search before ./adapters, the application's adapters directory and the bundled adapters"

// adapterDirs returns the search path, or an error if it has no adapters.
func (a *localApp) adapterDirs(c *cli) ([]string, error) {
	if len(a.adapters) > 0 && !hasAdapters(a.adapters) {
		return nil, &usageError{fmt.Errorf("no adapters in %s: build one there, or omit --adapters", strings.Join(a.adapters, ", "))}
	}
	given := a.adapters
	if a.reloads { // the first build may come later
		given = slices.Concat(given, projectAdapterDirs(a.paths))
	}
	dirs := c.adapterSearchPath(given, a.paths)
	if !hasAdapters(dirs) {
		return nil, &usageError{errors.New("no adapters are installed: run `" + installHint() + "`, or set --adapters")}
	}
	return dirs, nil
}

// read reads the files with the application's directory as their base_directory. The user's --set
// flags override set.
func (a *localApp) read(c *cli, set ...string) (*deploymentSource, error) {
	return c.readDeployment(a.paths, overlays{values: a.over.values, set: a.overrides(set...)})
}

func (a *localApp) overrides(set ...string) []string {
	return slices.Concat(set, a.over.set, []string{"base_directory=" + strconv.Quote(a.absDir)})
}
