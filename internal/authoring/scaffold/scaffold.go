// Package scaffold creates an application from one of the manual's recipes. Only the recipes' tests
// are kept here, under samples.
package scaffold

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/runtime/config"
)

//go:embed all:samples
var samples embed.FS

// CommandDir is the directory of an application with the programs that its steps may run locally.
const CommandDir = "commands"

// setupPage is a copy of the page of a recipe that needs downloads.
const setupPage = "SETUP.md"

// Application describes what Create has written.
type Application struct {
	Name  string   `json:"name"`
	Files []string `json:"files"`
	// Setup has commands that must run in the directory before the tests.
	Setup []string `json:"setup,omitempty"`
	// Secrets are needed to run the application, but not to test it.
	Secrets []string `json:"secrets,omitempty"`
	// Remote means that some endpoints have example addresses.
	Remote bool `json:"remote"`
}

// Create writes an application to a directory. It overwrites nothing.
func Create(dir, recipe string) (*Application, error) {
	all := Recipes()
	i := slices.IndexFunc(all, func(r Recipe) bool { return r.Name == recipe })
	if i < 0 {
		return nil, fmt.Errorf("there is no recipe %q; see fairlead init --list", recipe)
	}
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	p := &plan{Application: Application{Name: NameOf(abs)}, files: map[string][]byte{}}
	if err := p.add(all[i]); err != nil {
		return nil, fmt.Errorf("recipe %s: %w", recipe, err)
	}
	return &p.Application, p.write(dir)
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// NameOf derives a valid application name from the last element of a path.
func NameOf(dir string) string {
	name := strings.TrimLeft(notInName.ReplaceAllString(strings.ToLower(filepath.Base(dir)), "-"), "-0123456789")
	name = cmp.Or(strings.TrimRight(name[:min(len(name), 30)], "-"), "app")
	if slices.Contains([]string{"true", "false", "null", "default"}, name) {
		return name + "-app"
	}
	return name
}

// plan is an application before it is written.
type plan struct {
	Application
	files    map[string][]byte
	programs []string
}

// localDirectory matches the start of the recipes' directories.
var localDirectory = regexp.MustCompile(`(directory: "?)/srv/(edi/)?`)

func (p *plan) add(r Recipe) error {
	text := localDirectory.ReplaceAllString(r.deployment, "$1")
	var downloads []string // public standards, which the recipe does not include
	d, err := config.ParseDeployment("app.yaml", []byte(text), config.Facts{Files: func(_, file string) ([]byte, error) {
		data, err := fairlead.Recipes.ReadFile(path.Join(r.dir, file))
		if errors.Is(err, fs.ErrNotExist) {
			downloads = append(downloads, file)
			return nil, nil
		}
		return data, err
	}})
	if err != nil {
		return err
	}
	if len(downloads) > 0 {
		p.files[setupPage], _ = fairlead.Recipes.ReadFile(r.page) // it is embedded
		p.Setup = append(p.Setup, "cat "+setupPage+"   # and download the files that it lists")
	}
	if err := p.copy(fairlead.Recipes, path.Join(r.dir, CommandDir), CommandDir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for file, data := range d.Files {
		if slices.Contains(downloads, file) {
			continue
		}
		if path.Dir(file) == "." { // it could be taken for a deployment file
			text, file = strings.ReplaceAll(text, file, "files/"+file), "files/"+file
		}
		p.files[file] = data
		if info, _ := stylesheet.Inspect(data); info.Scripted {
			p.files[path.Join(CommandDir, stylesheet.Permission, "README")] = []byte("This directory lets fairlead dev and fairlead test run the scripts in maps.\n")
		}
	}
	header := fmt.Sprintf("# %s. See %s in the Fairlead manual.\napplication: %s\n", r.Title, r.page, p.Name)
	if localDirectory.MatchString(r.deployment) {
		header += "# Relative paths start here on a cluster. fairlead dev uses this file's directory instead.\nbase_directory: /srv/" + p.Name + "\n"
	}
	p.files["app.yaml"] = []byte(header + "\n" + text)
	p.files[flowtest.Dir+"/.gitattributes"] = []byte("# Tests compare line endings too.\n* -text\n")
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		p.addEndpoint(l.Adapter, l.Endpoint, l.Steps)
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		port := d.SendPorts[name]
		p.addEndpoint(port.Adapter, port.Endpoint, port.AllSteps())
	}
	return p.copy(samples, "samples/"+r.Name, flowtest.Dir)
}

func (p *plan) addEndpoint(adapter string, endpoint map[string]any, steps []config.Step) {
	for _, secret := range config.SecretsIn(endpoint) {
		if !slices.Contains(p.Secrets, secret) {
			p.Secrets = append(p.Secrets, secret)
		}
	}
	if dir, _ := endpoint["directory"].(string); adapter == "file" {
		p.ignore(strings.Split(dir, "/")[0])
	} else if adapter != batchconfig.Adapter {
		p.Remote = true
	}
	for _, s := range steps {
		run, _ := s.With["run"].([]any)
		if len(run) == 0 {
			continue
		}
		program := fmt.Sprint(run[0])
		if _, included := p.files[path.Join(CommandDir, program)]; included {
			p.ignore(CommandDir + "/*") // the directories with its libraries
		} else {
			p.programs = append(p.programs, program)
			p.ignore(CommandDir)
		}
	}
}

func (p *plan) ignore(dir string) {
	if line := "/" + dir + "/\n"; !strings.Contains(string(p.files[".gitignore"]), line) {
		p.files[".gitignore"] = append(p.files[".gitignore"], line...)
	}
}

func (p *plan) copy(from fs.FS, dir, to string) error {
	return fs.WalkDir(from, dir, func(file string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			p.files[to+strings.TrimPrefix(file, dir)], err = fs.ReadFile(from, file)
		}
		return err
	})
}

func (p *plan) write(dir string) error {
	for _, file := range slices.Sorted(maps.Keys(p.files)) {
		switch _, err := os.Lstat(filepath.Join(dir, file)); {
		case err != nil:
			p.Files = append(p.Files, file)
		case !strings.HasPrefix(path.Base(file), ".git"): // a repository keeps its own settings
			return fmt.Errorf("%s already exists; choose another directory", filepath.Join(dir, file))
		}
	}
	for _, file := range p.Files {
		to := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
			return err
		}
		mode := fs.FileMode(0o666)
		if path.Dir(file) == CommandDir {
			mode = 0o755
		}
		if err := os.WriteFile(to, p.files[file], mode); err != nil {
			return err
		}
	}
	for _, name := range p.programs {
		if link(name, filepath.Join(dir, CommandDir)) == nil {
			p.Files = append(p.Files, CommandDir+"/"+name)
		} else {
			p.Setup = append(p.Setup, fmt.Sprintf("ln -s /usr/bin/%s %s/   # after you install it", name, CommandDir))
		}
	}
	return nil
}

// link makes an installed program available to steps.
func link(name, dir string) error {
	program, err := exec.LookPath(name)
	if err := errors.Join(err, os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	return os.Symlink(program, filepath.Join(dir, filepath.Base(program)))
}
