//go:build linux

package regression

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// samplesDir has the recipes' sample inputs.
const samplesDir = "internal/authoring/scaffold/samples"

// defaultRecipe is the one that fairlead init uses unless it is given another.
const defaultRecipe = "folder-to-folder"

// releaseTree returns the part of the release's source that has its examples and their input.
func releaseTree(t *testing.T) fs.FS {
	t.Helper()
	return release.Files(t, "configs", "docs/recipes", samplesDir)
}

// example is a deployment that a release ships.
type example struct {
	// name is like "recipe-nacha" or, for a file directly in configs, "example-routes".
	name, source string
	// stepFiles has the content of the files that the steps list.
	stepFiles map[string]string
}

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// readExamples finds every deployment in configs and docs/recipes, at any depth.
func readExamples(t *testing.T, tree fs.FS) (all []example) {
	t.Helper()
	visit := func(file string, _ fs.DirEntry, _ error) error {
		isPage := strings.HasPrefix(file, "docs/") && path.Ext(file) == ".md" && path.Base(file) != "README.md"
		if !isPage && path.Ext(file) != ".yaml" {
			return nil
		}
		if exampleName(file) == "recipe-e-invoice" {
			return nil // users download its schemas and rules
		}
		e := example{name: exampleName(file), source: readFile(t, tree, file), stepFiles: map[string]string{}}
		if isPage {
			block := yamlBlock.FindStringSubmatch(e.source)
			if block == nil {
				t.Fatalf("%s has no deployment in a yaml block", file)
			}
			e.source = block[1]
		} else if !strings.Contains(e.source, "receive_locations:") {
			return nil
		}
		for _, step := range steps(parseExpanded(t, e.source)) {
			for _, name := range list(step, "files") {
				e.stepFiles[name.(string)] = readFile(t, tree, path.Join(path.Dir(file), name.(string)))
			}
		}
		all = append(all, e)
		return nil
	}
	must(t, fs.WalkDir(tree, "configs", visit))
	must(t, fs.WalkDir(tree, "docs/recipes", visit))
	if len(all) == 0 {
		t.Fatal("found no example deployments")
	}
	return all
}

func exampleName(file string) string {
	name := path.Base(strings.TrimSuffix(strings.TrimSuffix(file, path.Ext(file)), "/app"))
	if strings.Contains(file, "/recipes/") {
		return "recipe-" + name
	}
	return "example-" + name
}

func findExample(t *testing.T, all []example, name string) example {
	t.Helper()
	i := slices.IndexFunc(all, func(e example) bool { return e.name == name })
	if i < 0 {
		t.Fatalf("release %s has no example %q", release.Version, name)
	}
	return all[i]
}

func readFile(t *testing.T, tree fs.FS, file string) string {
	t.Helper()
	data, err := fs.ReadFile(tree, file)
	must(t, err)
	return string(data)
}

// baseOn makes the case's deployment a change to the example's.
func (c *testCase) baseOn(t *testing.T, e example) {
	t.Helper()
	changes := c.Deployment
	c.Deployment = parseExpanded(t, e.source)
	merge(c.Deployment, changes)
	c.ConfigFiles = e.stepFiles
}

// exampleCase combines an example with its file in testdata/examples, if it has one. Unless that
// file has input, the case gets the sample input of fairlead init.
func exampleCase(t *testing.T, e example, samples fs.FS) testCase {
	t.Helper()
	c := testCase{Name: e.name}
	if file := "testdata/examples/" + e.name + ".yaml"; exists(file) {
		readYAML(t, file, &c)
	}
	c.baseOn(t, e)
	recipe, isRecipe := strings.CutPrefix(e.name, "recipe-")
	if c.hasInput() || !isRecipe {
		return c
	}
	files, err := fs.Glob(samples, path.Join(samplesDir, recipe, "*/input/*"))
	must(t, err)
	for _, file := range files {
		settings, _ := fs.ReadFile(samples, path.Join(file, "../../test.yaml")) // it is optional
		location := cmp.Or(text(parse(t, string(settings)), "location"), slices.Sorted(maps.Keys(child(c.Deployment, "receive_locations")))[0])
		c.Files = append(c.Files, input{Endpoint: location, Name: path.Base(file), Content: readFile(t, samples, file)})
	}
	return c
}

func (c testCase) hasInput() bool {
	return len(c.Files) > 0 || len(c.Requests) > 0 || len(c.Service) > 0 || c.SQL != ""
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// exampleCases returns a case for each of the release's examples, and one for the application that
// its fairlead init creates by default.
func exampleCases(t *testing.T, tree fs.FS, rec recording) (cases []testCase) {
	t.Helper()
	for _, e := range readExamples(t, tree) {
		cases = append(cases, exampleCase(t, e, tree))
	}
	c := exampleCase(t, example{name: "recipe-" + defaultRecipe, source: rec.Applications[defaultRecipe]["app.yaml"]}, tree)
	c.Name = "init"
	return append(cases, c)
}

// recipesWithoutStandIns returns the release's recipes that cannot be run, and whose own tests need
// no other program.
func recipesWithoutStandIns(t *testing.T) (recipes []string) {
	t.Helper()
	tree := releaseTree(t)
	for _, e := range readExamples(t, tree) {
		c := exampleCase(t, e, tree)
		if recipe, isRecipe := strings.CutPrefix(e.name, "recipe-"); isRecipe && c.NotRun != "" && len(c.Needs) == 0 {
			recipes = append(recipes, recipe)
		}
	}
	return recipes
}

// missingProgram returns a program that the case needs and this machine lacks, or "".
func (c testCase) missingProgram() string {
	for _, program := range c.Needs {
		if _, err := exec.LookPath(program); err != nil {
			return program
		}
	}
	return ""
}

// The checkout's examples become cases with the next release. This test tells their author now.
func TestEveryExampleRunsOrSaysWhyNot(t *testing.T) {
	checkout := os.DirFS(testcluster.Root(t))
	for _, e := range readExamples(t, checkout) {
		c := exampleCase(t, e, checkout)
		if c.NotRun != "" {
			continue
		}
		if !c.hasInput() {
			t.Errorf("%s has no input; add files or not_run to testdata/examples/%[1]s.yaml", e.name)
		}
		for _, in := range c.Files {
			if in.Endpoint != "" && child(c.Deployment, "receive_locations", in.Endpoint) == nil && child(c.Deployment, "send_ports", in.Endpoint) == nil {
				t.Errorf("%s has input for %s, which is not one of its endpoints", e.name, in.Endpoint)
			}
		}
		for _, endpoint := range endpoints(c.Deployment) {
			if _, err := standInFor(endpoint); err != nil {
				t.Errorf("%s: %v; add one, or add not_run to testdata/examples/%[1]s.yaml", e.name, err)
			}
		}
	}
}

// Unlike the runs, this test sees each example exactly as it was released.
func TestReleasedExamplesValidateOnMain(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	cli := testcluster.NewCLI(t, t.TempDir())
	args := []string{"validate", "--adapters", testcluster.Current(t).Adapters}
	for _, e := range readExamples(t, releaseTree(t)) {
		writeFile(t, filepath.Join(cli.Dir, e.name, "app.yaml"), e.source)
		for name, content := range e.stepFiles {
			writeFile(t, filepath.Join(cli.Dir, e.name, name), content)
		}
		args = append(args, filepath.Join(e.name, "app.yaml"))
	}
	cli.Run(args...)
}

// An application from fairlead init comes with tests that record what the release delivered. They
// need no server, so they cover the steps and names of the recipes that cannot be run.
func TestRecipesWithoutStandInsPassTheirOwnTestsOnMain(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	applications := readRecording(t).Applications
	for _, recipe := range recipesWithoutStandIns(t) {
		files := applications[recipe]
		if files == nil {
			t.Fatalf("%s lacks the application %s; record the release again", recordingFile, recipe)
		}
		t.Run(recipe, func(t *testing.T) {
			cli := testcluster.NewCLI(t, t.TempDir())
			for name, content := range files {
				writeFile(t, filepath.Join(cli.Dir, name), content)
			}
			cli.Binary = testcluster.Current(t).BinaryWith(t, adaptersOf(parseExpanded(t, files["app.yaml"]))...)
			cli.Run("test")
		})
	}
}

func writeFile(t *testing.T, file, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(content), 0o644))
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs the adapters in bin/ and the repository's history")
	}
}
