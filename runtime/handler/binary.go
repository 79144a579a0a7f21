package handler

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
)

// Prefix is the file name prefix of every adapter binary. The adapter's name follows it.
const Prefix = "fairlead-adapter-"

// Binary is an adapter that Scan has found.
type Binary struct {
	// Path is the location of the file.
	Path string
	// Copy is the path of a copy of the file, or empty. It runs instead if the file at Path is missing
	// or has changed.
	Copy string
	// SHA256 is the file's checksum in lowercase hex. Start refuses to run a file that does not
	// match.
	SHA256 string
	// Name is the part of the file name after Prefix. If the binary reports another name,
	// Err is set.
	Name    string
	Version string
	// Summary is one sentence about the adapter.
	Summary string
	// Receive and Send describe the adapter's endpoints. Each is nil if the adapter does not
	// support that direction.
	Receive, Send *Side
	// Steps describes the processing steps that the binary provides. It may be nil.
	Steps *Steps
	// Err is the reason why the file cannot be used. If it is set, Version, Receive and Send are
	// unset, and SHA256 may be.
	Err error
}

// Side describes the endpoints of one direction.
type Side struct {
	// Schema is the JSON Schema of an endpoint's properties.
	Schema []byte
	// Exclusive means that a receive location's host must be clustered.
	Exclusive bool
	// Probes means that a send port can check whether a message has arrived.
	Probes bool
	// DeliveryIDs means that a send port supports delivery IDs.
	DeliveryIDs bool

	once        sync.Once // guards the fields below
	read        schemaProperties
	roles       propertyrole.Roles
	suspendedAt []string // as in protocol.SuspendedAtKeyword
	cursor      string   // as in sdk.Reads
	listens     bool     // as in protocol.ListensKeyword
}

// Lookup returns the named adapter's binary. If the adapter is not in dirs (ErrNotFound) or
// cannot be used, the error explains how to fix that.
func Lookup(found []Binary, dirs []string, name string) (Binary, error) {
	for _, b := range found {
		if b.Name != name {
			continue
		}
		return b, b.Err
	}
	return Binary{}, notFound(name, dirs)
}

func notFound(name string, dirs []string) error {
	where := strings.Join(dirs, ", ")
	if where == "" {
		where = "node.adapter_dirs, which is empty"
	}
	return reasonf(ErrNotFound, "adapter %s: %s%s not found in %s; install it there or add its directory to node.adapter_dirs", name, Prefix, name, where)
}

// pin verifies that the binary is usable and makes its path absolute.
func (b *Binary) pin() error {
	switch {
	case b.Err != nil:
		return b.Err
	case b.Path == "" || b.SHA256 == "":
		return errors.New("handler: binary has no path or checksum; use one returned by Scan")
	}
	abs, err := filepath.Abs(b.Path)
	if err != nil {
		return fmt.Errorf("adapter %s: %w", b.Name, err)
	}
	b.Path = abs
	return nil
}

// openVerified opens the first file with the wanted checksum: the one at path, or else its copy,
// if any. If neither matches, the error is about the file at path. The caller closes the result.
func openVerified(name, path, copyPath, want string) (*os.File, error) {
	f, err := openMatching(name, path, want)
	if err == nil || copyPath == "" {
		return f, err
	}
	if f, copyErr := openMatching(name, copyPath, want); copyErr == nil {
		return f, nil
	}
	return nil, err
}

func openMatching(name, path, want string) (*os.File, error) {
	f, _, err := openBinary(name, path)
	if err != nil {
		return nil, err
	}
	if err := verify(name, f, want); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// openBinary opens the file for reading and executing. The caller closes it.
func openBinary(name, path string) (*os.File, fs.FileInfo, error) {
	// Check the type before opening, because opening a FIFO blocks until there is a writer.
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("adapter %s: %s is not a regular file", name, path)
	}
	var f *os.File
	if err == nil {
		f, err = os.Open(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, notFound(name, []string{filepath.Dir(path)})
	}
	if err != nil {
		return nil, nil, fmt.Errorf("adapter %s: %w", name, err)
	}
	info, err = f.Stat()
	if err == nil && !executable(info) {
		err = fmt.Errorf("%s is not executable (mode %04o); run chmod +x %s", path, info.Mode().Perm(), path)
	}
	if err != nil {
		f.Close()
		return nil, nil, fmt.Errorf("adapter %s: %w", name, err)
	}
	return f, info, nil
}

// verify compares the checksum of f with the pinned one.
func verify(name string, f *os.File, want string) error {
	got, err := filesum.Of(f)
	if err != nil {
		return fmt.Errorf("adapter %s: %w", name, err)
	}
	if got == want {
		return nil
	}
	return reasonf(ErrChecksum, "adapter %s: %s has changed since it was loaded (checksum %s, expected %s); restore the file, or restart the node to use the new one", name, f.Name(), short(got), short(want))
}

// short shortens a checksum for messages.
func short(sum string) string {
	if len(sum) > 12 {
		return sum[:12]
	}
	if sum == "" {
		return "(none)"
	}
	return sum
}
