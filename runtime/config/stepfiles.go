package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Limits for the files that the steps of one deployment list. The files are stored compressed, and
// count toward [MaxStored] in that form. Uncompressed, they must fit into one request to a plugin.
const (
	MaxStepFileBytes  = MaxStepFilesBytes
	MaxStepFilesBytes = 12 << 20
	MaxStepFiles      = 1000

	maxStepFilePath = 255
)

// FileSource returns the content of a file that a step lists. key is where the deployment lists
// it, as in [Finding].Path. The text of an error follows the path, as in "does not exist", and may
// end with a semicolon and a remedy.
type FileSource func(key, path string) ([]byte, error)

// FilesBeside reads files from the directory of a deployment file. It does not follow symbolic
// links that leave the directory.
func FilesBeside(deploymentFile string) FileSource {
	return func(_, path string) ([]byte, error) { return readStepFile(filepath.Dir(deploymentFile), path) }
}

// FilesIn takes files from a map. missing is the error for any other file.
func FilesIn(files map[string][]byte, missing error) FileSource {
	return func(_, path string) ([]byte, error) {
		if data, ok := files[path]; ok {
			return data, nil
		}
		return nil, missing
	}
}

// Files reads each file from the directory of the part that lists it. A file in a --set override is
// relative to the first part.
func (m *Merged) Files() FileSource {
	return func(key, path string) ([]byte, error) {
		part := m.Place(Findings{{File: m.Name, Path: key}})[0].File
		if !slices.Contains(m.parts, part) {
			part = m.parts[0]
		}
		return FilesBeside(part)(key, path)
	}
}

func readStepFile(dir, path string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot be read from %s: %s; check the directory's permissions", dir, plainError(err))
	}
	defer root.Close()
	data, err := readRegular(root, path)
	switch {
	case err == nil:
		return data, nil
	case errors.Is(err, fs.ErrNotExist):
		abs, _ := filepath.Abs(filepath.Join(dir, path))
		return nil, fmt.Errorf("does not exist; paths are relative to the deployment file, so it resolves to %s", abs)
	case errors.Is(err, fs.ErrPermission):
		return nil, errors.New("cannot be read: permission denied; change its owner or mode")
	}
	return nil, fmt.Errorf("cannot be read: %s; list a regular file in the deployment file's directory, not a link to another place", plainError(err))
}

// readRegular reads at most one byte more than MaxStepFileBytes.
func readRegular(root *os.Root, path string) ([]byte, error) {
	// Stat first, because opening a named pipe would block.
	if info, err := root.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	f, err := root.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, MaxStepFileBytes+1))
}

// validStepFilePath reports whether a path stays inside the deployment file's directory on every
// operating system, and is the only spelling of that path.
func validStepFilePath(path string) bool {
	return fs.ValidPath(path) && path != "." && len(path) <= maxStepFilePath &&
		!strings.ContainsAny(path, `\:`) && !strings.ContainsFunc(path, unicode.IsControl)
}

// ReadStepFiles returns the files that a deployment file's steps list, for sending it to a node.
// The error is of type [Findings], and covers only those files.
func ReadStepFiles(name string, data []byte, from FileSource) (map[string][]byte, error) {
	s, err := deploymentSchema()
	if err != nil {
		return nil, err
	}
	c := readDeployment(name, data, Facts{Files: from}, s)
	c.findings, c.errors = nil, 0
	if c.readFiles(); c.failed() {
		return nil, c.findings.listed()
	}
	return c.files, nil
}

// listedFiles returns each path that a step lists, with its place in the deployment.
func (c *deploymentCheck) listedFiles() iter.Seq2[keyPath, string] {
	return func(yield func(keyPath, string) bool) {
		for _, section := range []string{"receive_locations", "send_ports"} {
			for _, name := range c.names(section) {
				for _, step := range append(c.stepsOf(section, name), c.stepsAt(keyPath{section, name, "response_steps"})...) {
					at := step.at.with("files")
					paths, _ := c.lookup(at).([]any)
					for j, path := range paths {
						if path, ok := path.(string); ok && !yield(at.with(strconv.Itoa(j)), path) {
							return
						}
					}
				}
			}
		}
	}
}

// readFiles fills c.files. It stops at the first file that exceeds a limit for the whole deployment.
func (c *deploymentCheck) readFiles() {
	total := 0
	for at, path := range c.listedFiles() {
		data, ok := c.readListed(at, path)
		if !ok {
			continue
		}
		if first, seen := c.files[path]; seen {
			if !slices.Equal(first, data) {
				c.errorf(at, "rename one of them", "%s is also listed by a deployment file in another directory, with other content", quoted(path))
			}
			continue
		}
		if total += len(data); total > MaxStepFilesBytes || len(c.files) == MaxStepFiles {
			c.errorf(at, "remove unused files, or move some flows to another application", "%s exceeds the limit for the files of a deployment, which is %d files and %d MiB in total",
				quoted(path), MaxStepFiles, MaxStepFilesBytes>>20)
			return
		}
		if c.files == nil {
			c.files = map[string][]byte{}
		}
		c.files[path] = data
	}
}

func (c *deploymentCheck) readListed(at keyPath, path string) (data []byte, ok bool) {
	if !validStepFilePath(path) {
		c.errorf(at, "write it like maps/order.xsl: with forward slashes, without ./ or ../, and in at most 255 bytes",
			"%s is not a path inside the deployment file's directory", quoted(path))
		return nil, false
	}
	if c.facts.Files == nil {
		return nil, false
	}
	data, err := c.facts.Files(c.render(at), path)
	if err != nil {
		problem, remedy, _ := strings.Cut(err.Error(), "; ")
		c.errorf(at, remedy, "%s %s", quoted(path), problem)
	}
	return data, err == nil
}
