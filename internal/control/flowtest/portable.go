package flowtest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// This file converts between a test's directory and the form in which the API carries it.

// ErrCaseTooLarge is returned for a test case that exceeds the API's limits.
var ErrCaseTooLarge = errors.New("the inputs and responses exceed the limit of 4 MiB or 100 files; use a smaller sample, or run it with fairlead test")

var testName = regexp.MustCompile(`^\w[\w.-]{0,99}$`)

// PathOf returns the directory of an application's test.
func PathOf(application, test string) (string, error) {
	if !testName.MatchString(test) {
		return "", fmt.Errorf("invalid test name %.120q: use up to 100 letters, digits, dots and hyphens", test)
	}
	return filepath.Join(application, Dir, test), nil
}

// Create creates a test's directory, which must not exist. If fill fails, it removes the directory.
func Create(dir string, fill func() error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("the test %s already exists; choose another name", dir)
	} else if err != nil {
		return err
	}
	if err := fill(); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return nil
}

// Write creates a test without expected files.
func Write(dir string, c *apitypes.TestCase) error {
	files, err := filesOf(c)
	if err != nil {
		return err
	}
	return Create(dir, func() error {
		root, err := os.OpenRoot(dir)
		if err != nil {
			return err
		}
		defer root.Close()
		return writeFiles(root, ".", files)
	})
}

func filesOf(c *apitypes.TestCase) (map[string][]byte, error) {
	if len(c.Inputs) == 0 {
		return nil, errors.New("the test case has no input")
	}
	if len(c.Inputs)+len(c.Responses) > apitypes.MaxTestCaseFiles {
		return nil, ErrCaseTooLarge
	}
	settings, err := yaml.Marshal(Settings{
		Location: c.Location, Port: c.Port, ID: c.ID, ContentType: c.ContentType, Properties: c.Properties, ResponseProperties: c.ResponseProperties,
	})
	files := map[string][]byte{SettingsFile: settings}
	size := 0
	for _, f := range c.Inputs {
		name := path.Join(InputDir, visibleName(f.Name))
		if _, repeated := files[name]; repeated {
			return nil, fmt.Errorf("two inputs are named %q; rename one", f.Name)
		}
		files[name] = f.Content
		size += len(f.Content)
	}
	for i, f := range c.Responses {
		name := fmt.Sprintf("%03d%s", i+1, path.Ext(visibleName(f.Name)))
		files[path.Join(ResponsesDir, visibleName(f.Port), name)] = f.Content
		size += len(f.Content)
	}
	if size > apitypes.MaxTestCaseBytes {
		return nil, ErrCaseTooLarge
	}
	return files, err
}

// visibleName returns a file name that stays in its directory, and that a test does not skip as hidden.
func visibleName(name string) string {
	return cmp.Or(strings.TrimLeft(itemcontext.PathElement(name), "."), "message")
}

// Read returns the test in a directory, without its expected files.
func Read(dir string) (*apitypes.TestCase, error) {
	c, err := loadCase(dir)
	if err != nil {
		return nil, err
	}
	canned, err := loadResponses(dir, c.Settings)
	if err != nil {
		return nil, err
	}
	b := &Builder{Case: apitypes.TestCase{
		Location: c.Location, Port: c.Port, ID: c.ID, ContentType: c.ContentType, Properties: c.Properties, ResponseProperties: c.ResponseProperties,
	}}
	byPort := canned.unused
	byPort[""] = c.inputs
	for _, port := range slices.Sorted(maps.Keys(byPort)) {
		for _, file := range byPort[port] {
			content, err := openRegular(file)
			if err != nil {
				return nil, err
			}
			if err := b.Add(port, filepath.Base(file), content); err != nil {
				return nil, err
			}
		}
	}
	return &b.Case, nil
}

// Builder collects the files of a test case within the API's limits.
type Builder struct {
	Case apitypes.TestCase
	size int
}

// Add adds a port's response, or an input if port is empty. It closes content.
func (b *Builder) Add(port, name string, content io.ReadCloser) error {
	defer content.Close()
	data, err := io.ReadAll(io.LimitReader(content, int64(apitypes.MaxTestCaseBytes-b.size)+1))
	if err != nil {
		return err
	}
	b.size += len(data)
	if b.size > apitypes.MaxTestCaseBytes || len(b.Case.Inputs)+len(b.Case.Responses) == apitypes.MaxTestCaseFiles {
		return ErrCaseTooLarge
	}
	f := apitypes.TestFile{Port: port, Name: name, Content: data}
	if port == "" {
		b.Case.Inputs = append(b.Case.Inputs, f)
	} else {
		b.Case.Responses = append(b.Case.Responses, f)
	}
	return nil
}

// ExtensionOf returns the extension that gives a response a content type, or "" if there is none.
func ExtensionOf(contentType string) string {
	contentType, _, _ = strings.Cut(contentType, ";")
	subtype := contentType[strings.LastIndexAny(contentType, "/+")+1:]
	for extension, known := range contentTypes {
		if path.Base(known) == subtype {
			return extension
		}
	}
	return ""
}
