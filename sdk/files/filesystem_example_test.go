package files_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// folder is a minimal FileSystem for a local directory. An adapter for a server would call its
// client library instead of package os, and pool connections with files.Connections.
type folder struct{ root string }

func (f folder) at(path string) string { return filepath.Join(f.root, path) }

// List implements files.FileSystem.
func (f folder) List(_ context.Context, dir string) ([]fs.FileInfo, error) {
	entries, err := os.ReadDir(f.at(dir))
	if err != nil {
		return nil, err
	}
	var all []fs.FileInfo
	for _, e := range entries {
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed since the listing
		}
		if err != nil {
			return nil, err
		}
		all = append(all, info)
	}
	return all, nil
}

// Stat implements files.FileSystem.
func (f folder) Stat(_ context.Context, path string) (fs.FileInfo, error) {
	return os.Lstat(f.at(path))
}

// Open implements files.FileSystem.
func (f folder) Open(_ context.Context, path string, offset int64) (io.ReadCloser, error) {
	file, err := os.Open(f.at(path))
	if err != nil {
		return nil, err
	}
	_, err = file.Seek(offset, io.SeekStart)
	return file, err
}

// Create implements files.FileSystem.
func (f folder) Create(_ context.Context, path string) (io.WriteCloser, error) {
	file, err := os.OpenFile(f.at(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return nil, err
	}
	return synced{file}, nil
}

type synced struct{ *os.File }

// Close returns nil only after the data is on disk.
func (s synced) Close() error { return errors.Join(s.Sync(), s.File.Close()) }

// Rename implements files.FileSystem. It supports only renames that replace.
func (f folder) Rename(_ context.Context, from, to string, replace bool) error {
	if !replace {
		return errors.ErrUnsupported
	}
	return os.Rename(f.at(from), f.at(to))
}

// Remove implements files.FileSystem.
func (f folder) Remove(_ context.Context, path string) error { return os.Remove(f.at(path)) }

// Mkdir implements files.FileSystem.
func (f folder) Mkdir(_ context.Context, dir string) error { return os.Mkdir(f.at(dir), 0o777) }

// Close implements files.FileSystem.
func (f folder) Close() error { return nil }

// receiveProperties and sendProperties are configured under `endpoint:` in a deployment.
type receiveProperties struct {
	files.Selection
	files.PickupOptions
	Root string `json:"root" jsonschema:"required" source:"true" jsonschema_description:"The folder."`
}

// Validate implements sdk.Properties.
func (p receiveProperties) Validate() error {
	return errors.Join(append(p.Selection.Problems(), p.PickupOptions.Problems(".")...)...)
}

type sendProperties struct {
	files.Placement
	Root string       `json:"root" jsonschema:"required" jsonschema_description:"The folder."`
	Name sdk.Template `json:"name" jsonschema:"default={{fairlead.id}}" jsonschema_description:"Name of the file."`
}

// Validate implements sdk.Properties.
func (p sendProperties) Validate() error { return errors.Join(p.Placement.Problems()...) }

// folderAdapter receives files from a folder and sends files to one.
var folderAdapter = sdk.Adapter{
	Name: "folder", Version: "1.0.0", Summary: "Files of a folder.",
	Receive: sdk.Polled(func(_ context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
		return files.NewSource(files.Location{
			Protocol: "file", Directory: ".", Selection: p.Selection, Taking: p.PickupOptions, SizeIs: sdk.Exact,
		}, folder{p.Root}, env)
	}, sdk.Exclusive()),
	Send: sdk.Sends(func(_ context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
		here, err := sdk.ParseTemplate(".")
		return files.NewSink(files.Port{Directory: here, Name: p.Name, Placement: p.Placement}, folder{p.Root}, env), err
	}, sdk.Probes()),
}

// This is a complete adapter. Its main function needs one more line:
//
//	func main() { sdk.Serve(folderAdapter) }
func ExampleFileSystem() {
	fmt.Println(folderAdapter.Summary)
	// Output: Files of a folder.
}
