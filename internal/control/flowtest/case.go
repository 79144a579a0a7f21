// Package flowtest runs an application's tests: it passes sample inputs through the real steps, routes
// and name templates, and compares the results with expected files. It opens no endpoint.
package flowtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/uuid"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/control/flowtest/internal/canonical"
)

// Names in an application's directory, and in that of each test.
const (
	Dir          = "tests"
	SettingsFile = "test.yaml"
	InputDir     = "input"
	ResponsesDir = "responses"
	ExpectedDir  = "expected"
	// KeepFile in Dir marks an application that has no tests yet.
	KeepFile = ".gitkeep"
)

// Values of Settings.Content.
const (
	Exact     = "exact"
	Canonical = "canonical"
	Any       = "any"
)

// Settings is a test's optional test.yaml.
type Settings struct {
	// Location may be empty if the application has only one.
	Location string `yaml:"location,omitempty"`
	// Port, instead of Location, passes the inputs straight to a send port.
	Port string `yaml:"port,omitempty"`
	// ID replaces the fixed ID of the first input, and with it the time at which that is received.
	ID          string            `yaml:"id,omitempty"`
	ContentType string            `yaml:"content_type,omitempty"`
	Properties  map[string]string `yaml:"properties,omitempty"`
	// ResponseProperties has the properties of the canned responses, by port.
	ResponseProperties map[string]map[string]string `yaml:"response_properties,omitempty"`
	// Content and Names say how outputs are compared. The default is Exact.
	Content string `yaml:"content,omitempty"`
	Names   string `yaml:"names,omitempty"`
	// Ignore has paths for [canonical.Ignore].
	Ignore []string `yaml:"ignore,omitempty"`
	// IgnorePorts lists the send ports whose outputs are not compared.
	IgnorePorts []string `yaml:"ignore_ports,omitempty"`
	// Captured means that the expected files come from another system, so an update keeps them.
	Captured bool `yaml:"captured,omitempty"`
}

func (s Settings) ignores(port string) bool { return slices.Contains(s.IgnorePorts, port) }

type testCase struct {
	Settings
	ignored canonical.Ignored
	inputs  []string
}

// Find returns the directories of an application's tests.
func Find(application string) ([]string, error) {
	dirs, err := list(filepath.Join(application, Dir))
	dirs = slices.DeleteFunc(dirs, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && !info.IsDir()
	})
	if _, unmarked := os.Stat(filepath.Join(application, Dir, KeepFile)); err == nil && len(dirs) == 0 && unmarked != nil {
		err = fmt.Errorf("no tests found; put a sample file in %s, then run fairlead test --update", filepath.Join(application, Dir, "NAME", InputDir))
	}
	return dirs, err
}

// list returns the paths in a directory that are not hidden. A missing directory is empty.
func list(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

func loadCase(dir string) (c testCase, err error) {
	if err := c.loadSettings(filepath.Join(dir, SettingsFile)); err != nil {
		return c, fmt.Errorf("%s: %w", filepath.Join(dir, SettingsFile), err)
	}
	if c.inputs, err = list(filepath.Join(dir, InputDir)); err == nil && len(c.inputs) == 0 {
		err = fmt.Errorf("the test has no input; put a file in %s", filepath.Join(dir, InputDir))
	}
	return c, err
}

func (c *testCase) loadSettings(path string) error {
	data, err := readFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	if err := d.Decode(&c.Settings); err != nil && !errors.Is(err, io.EOF) {
		if wrong, ok := errors.AsType[*yaml.TypeError](err); ok {
			problem, _, _ := strings.Cut(wrong.Errors[0], " in type ")
			return fmt.Errorf("%s; the keys are location, port, id, content_type, properties, response_properties, content, names, ignore, ignore_ports and captured", problem)
		}
		return err
	}
	switch {
	case c.Location != "" && c.Port != "":
		return errors.New("set either location or port, not both")
	case c.ID != "" && uuid.Validate(c.ID) != nil:
		return fmt.Errorf("invalid id %.60q: must be a message ID", c.ID)
	case !slices.Contains([]string{"", Exact, Canonical, Any}, c.Content):
		return fmt.Errorf("invalid content %q: must be exact, canonical or any", c.Content)
	case !slices.Contains([]string{"", Exact, Any}, c.Names):
		return fmt.Errorf("invalid names %q: must be exact or any", c.Names)
	case len(c.Ignore) > 0 && c.Content != Canonical:
		return errors.New("ignore requires content: canonical")
	}
	c.ignored, err = canonical.Ignore(c.Ignore)
	return err
}
