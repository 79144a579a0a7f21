package flowtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Capture is the traffic of a system that an application replaces.
type Capture struct {
	// Received has the folders with inputs, and Sent those with the system's outputs.
	Received, Sent []Folder
	// Ignore and IgnorePorts are as in [Settings].
	Ignore, IgnorePorts []string
}

// Folder holds the messages of one receive location or send port. Ports can share a folder.
type Folder struct{ Endpoint, Dir string }

// capturedFile is a file in a Folder.
type capturedFile struct {
	path      string
	name      string // below the folder, with slashes
	endpoints []string
	data      []byte
	// form is the content of an output as it is compared.
	form   string
	paired bool
}

var errCaptureTooLarge = errors.New("the files exceed the limit of 256 MiB or 100,000 files; use a smaller sample")

// readFolders reads the files that are not hidden, including those in subdirectories.
func readFolders(folders []Folder, kind string, endpoints []string) (all []*capturedFile, err error) {
	byPath, size := map[string]*capturedFile{}, 0
	for _, folder := range folders {
		if folder.Endpoint == "" && len(endpoints) == 1 {
			folder.Endpoint = endpoints[0]
		}
		if !slices.Contains(endpoints, folder.Endpoint) {
			return nil, fmt.Errorf("specify the %s of %s as NAME=%[2]s, where NAME is one of: %s", kind, folder.Dir, strings.Join(endpoints, ", "))
		}
		names, err := visibleFiles(folder.Dir)
		abs, absErr := filepath.Abs(folder.Dir)
		if err := errors.Join(err, absErr); err != nil {
			return nil, fmt.Errorf("read folder %s: %w", folder.Dir, err)
		}
		for _, name := range names {
			f := byPath[filepath.Join(abs, name)]
			if f == nil {
				f = &capturedFile{path: filepath.Join(folder.Dir, name), name: name}
				if f.data, err = readFile(f.path); err != nil {
					return nil, err
				}
				if size += len(f.data); size >= maxBytes || len(all) == maxOutputs {
					return nil, errCaptureTooLarge
				}
				byPath[filepath.Join(abs, name)], all = f, append(all, f)
			}
			if !slices.Contains(f.endpoints, folder.Endpoint) {
				f.endpoints = append(f.endpoints, folder.Endpoint)
			}
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("the folders of the %ss contain no files, so there is nothing to compare", kind)
	}
	return all, nil
}

func visibleFiles(dir string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		switch hidden := strings.HasPrefix(e.Name(), "."); {
		case hidden && e.IsDir():
			return fs.SkipDir
		case len(names) == maxOutputs:
			return errCaptureTooLarge
		case !hidden && !e.IsDir():
			names = append(names, name)
		}
		return nil
	})
	return names, err
}
