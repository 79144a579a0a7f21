package flowtest

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
)

// Limits for the outputs of one test, which are compared in memory.
const (
	maxBytes   = 256 << 20
	maxOutputs = 100_000
)

// Directories for messages that reach no port. Their files contain the cause, or part of the reason. Port
// names cannot start with an underscore.
const (
	suspendedDir = "_suspended"
	droppedDir   = "_dropped"
)

// outputs is the content of an expected directory, by paths such as PORT/NAME.
type outputs struct {
	files       map[string][]byte
	repeats     map[string]int
	size, limit int
	// causes has the cause of each reason among the files, which does not depend on its wording.
	causes map[string]string
}

func newOutputs() *outputs {
	return &outputs{files: map[string][]byte{}, repeats: map[string]int{}, limit: maxBytes, causes: map[string]string{}}
}

func (o *outputs) add(path string, content io.Reader) error {
	data, err := io.ReadAll(io.LimitReader(content, int64(o.limit-o.size)+1))
	if o.size += len(data); o.size > o.limit || len(o.files) == maxOutputs {
		return fmt.Errorf("the test exceeds the limit of %d MiB or 100,000 outputs; use a smaller sample", o.limit>>20)
	}
	o.files[o.unusedPath(path)] = data
	return err
}

func (o *outputs) addReason(path string, from *steptrial.Output) error {
	path = o.unusedPath(path)
	o.causes[path] = from.Cause.String()
	return o.add(path, strings.NewReader(from.Reason+"\n"))
}

// unusedPath numbers the outputs that repeat a name, so that none hides another.
func (o *outputs) unusedPath(path string) string {
	unique := path
	for o.files[unique] != nil {
		o.repeats[path]++
		unique = fmt.Sprintf("%s~%d", path, o.repeats[path]+1)
	}
	return unique
}

func readOutputs(dir string) (*outputs, error) {
	o := newOutputs()
	return o, fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if path == "." && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || e.IsDir() || e.Name() == ".DS_Store" || e.Name() == ".gitkeep" {
			return err
		}
		f, err := openRegular(filepath.Join(dir, path))
		if err != nil {
			return err
		}
		defer f.Close()
		return o.add(path, f)
	})
}

func (o *outputs) at(path string) output {
	return output{path: path, data: o.files[path], cause: o.causes[path]}
}

// record makes the outputs a test's expected files. The old ones stay if a file cannot be written.
func (o *outputs) record(test string, old *outputs) error {
	files := maps.Clone(o.files)
	for path, cause := range o.causes {
		files[path] = []byte(cause + "\n")
		if chosen, ok := old.files[path]; ok && o.at(path).matches(old.at(path)) { // a user may have written it
			files[path] = chosen
		}
	}
	root, err := os.OpenRoot(test)
	if err != nil {
		return err
	}
	defer root.Close()
	const temp = "." + ExpectedDir
	if err := errors.Join(root.RemoveAll(temp), root.Mkdir(temp, 0o777)); err != nil {
		return err
	}
	if err := writeFiles(root, temp, files); err != nil {
		return errors.Join(err, root.RemoveAll(temp))
	}
	return errors.Join(root.RemoveAll(ExpectedDir), root.Rename(temp, ExpectedDir))
}

func writeFiles(root *os.Root, dir string, files map[string][]byte) error {
	for path, data := range files {
		path = filepath.Join(dir, path)
		if err := errors.Join(root.MkdirAll(filepath.Dir(path), 0o777), root.WriteFile(path, data, 0o666)); err != nil {
			return err
		}
	}
	return nil
}

// openRegular does not block on a named pipe.
func openRegular(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return os.Open(path)
}

func readFile(path string) ([]byte, error) {
	f, err := openRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxBytes))
}
