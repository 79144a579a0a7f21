package main

import (
	"bytes"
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
)

// starter has the parts of small projects: what all share, what a language and what a kind brings
// along, and the adapters, in LANGUAGE-KIND.
//
//go:embed starter
var starter embed.FS

// starterKinds are the kinds of adapters, with what the project does as it is.
var starterKinds = map[string]string{
	"polled": "takes the files of a folder",
	"pushed": "hands out the files of a folder when they appear, as a queue does",
	"sink":   "puts messages into a folder",
	"files":  "takes files from a folder and puts files into one",
}

// starterLanguages are those of the projects.
var starterLanguages = []string{"go", "python"}

// adapterName is how the SDKs want names.
var adapterName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

const longestAdapterName = 31

// project is what the files of a starter are made with.
type project struct {
	Name, Does, Language string
	// Dir is the project's directory, Adapters that of the adapters beside this program.
	Dir, Adapters string
	// SDK is a checkout of Fairlead; empty: the published module.
	SDK string
	Go  string
}

func newAdapterNewCommand(c *cli) *cobra.Command {
	var language, kind, dir, sdk string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Write a small adapter project that passes its tests",
		Long: `Write a small project in Go or Python, in the directory fairlead-adapter-NAME: an adapter that works
with a local folder, its properties, a test with the kit that plays the runtime's part, and a
Makefile, whose "make run" starts a node of one that takes each binary you build. Put your
protocol in the folder's place.`,
		Example: "  fairlead adapter new webdav --kind files\n  fairlead adapter new orders --kind pushed --language python",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			does, known := starterKinds[kind]
			switch {
			case !adapterName.MatchString(args[0]) || len(args[0]) > longestAdapterName:
				return &usageError{fmt.Errorf("%q cannot be the name of an adapter: small letters, digits and single dashes between them, at most %d, beginning with a letter", args[0], longestAdapterName)}
			case !known:
				return &usageError{fmt.Errorf("kind %q: want %s", kind, strings.Join(sortedKinds(), ", "))}
			case !slices.Contains(starterLanguages, language):
				return &usageError{fmt.Errorf("language %q: want %s", language, strings.Join(starterLanguages, ", "))}
			}
			p := project{Name: args[0], Does: does, Language: language, Dir: dir, SDK: sdk, Go: goVersion()}
			if p.Dir == "" {
				p.Dir = "fairlead-adapter-" + p.Name
			}
			if dirs := c.adapterDirs(nil); len(dirs) > 0 {
				p.Adapters = dirs[0]
			} else {
				p.Adapters = "/usr/lib/fairlead/adapters"
			}
			files, err := p.write(kind)
			if err != nil {
				return err
			}
			return c.print(files, func(out *page) {
				out.say(good, "%s has %s", p.Dir, strings.Join(files, ", "))
				first := ""
				if language == "go" {
					first = "go mod tidy && "
				}
				out.say(plain, "go on with: cd %s && %smake test", p.Dir, first)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&language, "language", "go", strings.Join(starterLanguages, " or "))
	f.StringVar(&kind, "kind", "polled", "files: for protocols that have files; polled: a source that is asked what it has; pushed: one that hands out its items, as a queue; sink: a destination")
	f.StringVar(&dir, "dir", "", "directory to make (default: fairlead-adapter-NAME)")
	f.StringVar(&sdk, "sdk", "", "checkout of Fairlead to build with (default: the published module)")
	must(cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(sortedKinds(), cobra.ShellCompDirectiveNoFileComp)))
	must(cmd.RegisterFlagCompletionFunc("language", cobra.FixedCompletions(starterLanguages, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func sortedKinds() []string { return slices.Sorted(maps.Keys(starterKinds)) }

// goVersion is the Go version of this program, in the form of go.mod.
func goVersion() string {
	parts := strings.SplitN(strings.TrimPrefix(runtime.Version(), "go"), ".", 3)
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// write makes the project and returns the names of its files. It changes no directory that is
// there already.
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
	case name == "gitignore": // with its dot it would hide files of this project
		name = ".gitignore"
	case strings.HasSuffix(name, ".go"):
		if text, err = format.Source(text); err != nil {
			return "", errors.Join(fmt.Errorf("%s", name), err)
		}
	}
	return name, os.WriteFile(filepath.Join(p.Dir, name), text, 0o644)
}
