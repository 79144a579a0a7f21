package main

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"text/template"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/product"
)

// starter holds the project templates. A project combines the directories all, LANGUAGE, KIND
// and LANGUAGE-KIND; the last has the adapter or step itself.
//
//go:embed starter
var starter embed.FS

// starterKinds maps each kind of adapter to a description of the generated example.
var starterKinds = map[string]string{
	"polled": "polls a folder for files",
	"pushed": "receives the files in a folder as they appear, like a queue",
	"sink":   "writes messages to a folder",
	"files":  "reads files from a folder and writes files to a folder",
}

var starterLanguages = []string{"go", "python"}

// adapterName matches the names that the SDKs accept.
var adapterName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

const maxAdapterNameLen = 31

// project is the data for the templates.
type project struct {
	Name, Does, Language string
	// Noun is adapter or step, and Check the command that runs its conformance checks.
	Noun, Check string
	// Dir is the project's directory.
	Dir string
	// SDK is the path of a Fairlead checkout on this machine, or empty.
	SDK string
	// SDKDir is the relative path at which the project expects the SDK. It is empty for the published module.
	SDKDir string
	// Module is this program's published module version, if it has one. Tag is its release's Git tag.
	Module, Tag string
	Go          string
}

func newAdapterCreateCommand(c *cli) *cobra.Command {
	p := project{Noun: "adapter", Check: "adapter test"}
	var kind string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Generate a new adapter project",
		Long: `Generate a Go or Python project in the directory fairlead-adapter-NAME. It contains a working
adapter for a local folder, a conformance test and a Makefile. "make run" starts a single node
that reloads the adapter whenever you rebuild it. Replace the folder code with your protocol.`,
		Example: "  fairlead adapter create webdav --kind files\n  fairlead adapter create orders --kind pushed --language python",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			does, known := starterKinds[kind]
			if !known {
				return &usageError{fmt.Errorf("invalid --kind %q: must be one of %s", kind, strings.Join(sortedKinds(), ", "))}
			}
			p.Name, p.Does = args[0], does
			return c.createProject(p, kind)
		},
	}
	p.flags(cmd)
	cmd.Flags().StringVar(&kind, "kind", "polled", "kind of adapter: files (a file protocol), polled (a source that is listed), pushed (a source that delivers items, like a queue) or sink (a destination)")
	must(cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(sortedKinds(), cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func (p *project) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&p.Language, "language", "go", "programming language: "+strings.Join(starterLanguages, " or "))
	f.StringVar(&p.Dir, "dir", "", "directory to create (default: fairlead-adapter-NAME)")
	f.StringVar(&p.SDK, "sdk", "", "Fairlead checkout to build against (default: the checkout that contains this binary or the current directory, or else the published module)")
	must(cmd.RegisterFlagCompletionFunc("language", cobra.FixedCompletions(starterLanguages, cobra.ShellCompDirectiveNoFileComp)))
}

// createProject validates and generates a project, and prints the next steps.
func (c *cli) createProject(p project, kind string) error {
	switch {
	case !adapterName.MatchString(p.Name) || len(p.Name) > maxAdapterNameLen:
		return &usageError{fmt.Errorf("invalid %s name %q: use up to %d lowercase letters, digits and single dashes, starting with a letter", p.Noun, p.Name, maxAdapterNameLen)}
	case !slices.Contains(starterLanguages, p.Language):
		return &usageError{fmt.Errorf("invalid --language %q: must be one of %s", p.Language, strings.Join(starterLanguages, ", "))}
	}
	p.Go = goVersion()
	p.Dir = cmp.Or(p.Dir, "fairlead-adapter-"+p.Name)
	p.locateSDK(c.env.executable)
	files, err := p.write(kind)
	if err != nil {
		return err
	}
	return c.print(files, func(out *page) {
		out.linef(good, "Created %s with %s", p.Dir, strings.Join(files, ", "))
		switch {
		case p.SDK != "":
			out.linef(plain, "It uses the SDK in %s", p.SDK)
		case p.Module == "":
			out.linef(plain, "No Fairlead checkout was found, and this version may not be published. If the SDK cannot be downloaded, create the project again with --sdk PATH_TO_CHECKOUT.")
		}
		first := ""
		if p.Language == "go" {
			first = "go mod tidy && "
		} else if p.SDK == "" {
			first = "make sdk && "
		}
		out.linef(plain, "Next: cd %s && %smake test", p.Dir, first)
	})
}

// Released reports whether Tag exists, which it does not for a development build.
func (p project) Released() bool { return !strings.HasSuffix(p.Tag, "-dev") }

// locateSDK chooses the SDK that matches this program, unless --sdk is set. A build with -trimpath
// does not record its source directory, so the checkout is found from the program's location.
func (p *project) locateSDK(executable string) {
	p.Module = moduleVersion()
	p.Tag = "v" + product.Version
	if resolved, err := filepath.EvalSymlinks(executable); err == nil {
		executable = resolved
	}
	current, _ := os.Getwd() // without it, only the other places count
	p.SDK = cmp.Or(p.SDK, enclosingCheckout(executable), enclosingCheckout(current))
}

var fairleadModuleLine = regexp.MustCompile(`(?m)^module github\.com/fairlead-io/fairlead\s*$`)

// enclosingCheckout returns the root of the Fairlead checkout that contains an absolute path, or "".
func enclosingCheckout(name string) string {
	for ; name != filepath.Dir(name); name = filepath.Dir(name) {
		module, err := os.ReadFile(filepath.Join(name, "go.mod"))
		if err == nil && fairleadModuleLine.Match(module) {
			return name
		}
	}
	return ""
}

func sortedKinds() []string { return slices.Sorted(maps.Keys(starterKinds)) }

// goVersion is the Go version of this program, in the form of go.mod.
func goVersion() string {
	parts := strings.SplitN(strings.TrimPrefix(runtime.Version(), "go"), ".", 3)
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// write generates the project and returns its file names. It refuses an existing directory.
func (p project) write(kind string) (names []string, err error) {
	if p.Dir, err = filepath.Abs(p.Dir); err != nil {
		return nil, err
	}
	if p.SDK != "" {
		if p.SDK, err = filepath.Abs(p.SDK); err != nil {
			return nil, err
		}
	}
	if err := os.Mkdir(p.Dir, 0o755); err != nil {
		return nil, &usageError{fmt.Errorf("%w; choose another directory with --dir", err)}
	}
	if err := p.linkSDK(); err != nil {
		return nil, err
	}
	for _, dir := range []string{"in", "out"} {
		if err := os.Mkdir(filepath.Join(p.Dir, dir), 0o755); err != nil {
			return nil, err
		}
	}
	for _, from := range []string{"all", p.Language, kind, p.Language + "-" + kind} {
		entries, err := fs.ReadDir(starter, path.Join("starter", from))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			name, err := p.writeFile(path.Join("starter", from, entry.Name()))
			if err != nil {
				return nil, err
			}
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// sdkLink is ignored by Git. It is a link for the project's author, and a clone for everyone else.
const sdkLink = "./.sdk"

// linkSDK sets SDKDir, so that no file of the project names a path on this machine.
func (p *project) linkSDK() error {
	if p.SDK != "" || p.Language != "go" {
		p.SDKDir = sdkLink
	}
	if p.SDK == "" {
		return nil
	}
	dir, err := filepath.EvalSymlinks(p.Dir)
	if err != nil {
		return err
	}
	target, err := filepath.Rel(dir, p.SDK)
	if err != nil { // on another drive
		target = p.SDK
	}
	if os.Symlink(target, filepath.Join(dir, sdkLink)) != nil { // Windows requires a privilege
		p.SDKDir = filepath.ToSlash(target)
	}
	return nil
}

func (p project) writeFile(from string) (name string, err error) {
	t, err := template.ParseFS(starter, from)
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	if err := t.Execute(&out, p); err != nil {
		return "", err
	}
	name = strings.TrimSuffix(path.Base(from), ".tmpl")
	text := out.Bytes()
	switch {
	case name == "gitignore": // a real .gitignore would hide files in this repository
		name = ".gitignore"
	case strings.HasSuffix(name, ".go"):
		if text, err = format.Source(text); err != nil {
			return "", errors.Join(fmt.Errorf("%s", name), err)
		}
	}
	return name, os.WriteFile(filepath.Join(p.Dir, name), text, 0o644)
}
