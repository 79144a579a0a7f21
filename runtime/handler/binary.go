package handler

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// Prefix begins the file name of every adapter binary, followed by the adapter's name.
const Prefix = "fairlead-adapter-"

// Binary is an adapter that Scan has found.
type Binary struct {
	// Path is the file's path.
	Path string
	// SHA256 is the file's checksum in lower-case hex. Start refuses any other content.
	SHA256 string
	// Name is the part of the file name after Prefix. If the binary reports another name,
	// Err is set.
	Name    string
	Version string
	// Summary is one sentence about the adapter.
	Summary string
	// Receive and Send describe the adapter's endpoints; nil for a direction that the
	// adapter does not support.
	Receive, Send *Side
	// Err says why the file cannot be used. Then Version, Receive and Send are unset, and
	// SHA256 may be.
	Err error
}

// Side describes the endpoints of one direction.
type Side struct {
	// Schema is the JSON Schema of an endpoint's properties.
	Schema []byte
	// Exclusive is for receive locations: their host must be clustered.
	Exclusive bool
	// Probes is for send ports: the adapter can find out which messages have arrived.
	Probes bool

	once        sync.Once // guards the fields below
	read        schemaProperties
	suspendedAt []string // as in protocol.SuspendedAtKeyword
	cursor      string   // as in sdk.Reads
}

// Lookup returns the usable binary of the named adapter. The error contains the remedy: the
// adapter is not in dirs (ErrNotFound), or cannot be used.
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
	return reasonf(ErrNotFound, "adapter %s: no %s%s in %s: put it there or add its folder to node.adapter_dirs",
		name, Prefix, name, where)
}

// pin verifies that the binary is usable and makes its path absolute.
func (b *Binary) pin() error {
	switch {
	case b.Err != nil:
		return b.Err
	case b.Path == "" || b.SHA256 == "":
		return errors.New("handler: the binary has no path or no checksum: take it from Scan")
	}
	abs, err := filepath.Abs(b.Path)
	if err != nil {
		return fmt.Errorf("adapter %s: %w", b.Name, err)
	}
	b.Path = abs
	return nil
}

// openBinary opens the file for reading and executing. The caller closes it.
func openBinary(name, path string) (*os.File, fs.FileInfo, error) {
	// Check the type before opening: opening a FIFO would wait for a writer.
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
		err = fmt.Errorf("%s is not executable (mode %04o): chmod +x %s", path, info.Mode().Perm(), path)
	}
	if err != nil {
		f.Close()
		return nil, nil, fmt.Errorf("adapter %s: %w", name, err)
	}
	return f, info, nil
}

// checksum reads f from the beginning.
func checksum(f *os.File) (string, error) {
	h := sha256.New()
	if _, err := io.Copy(h, io.NewSectionReader(f, 0, 1<<62)); err != nil {
		return "", fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// verify compares the checksum of f with the pinned one.
func verify(name string, f *os.File, want string) error {
	got, err := checksumOnce(f)
	if err != nil {
		return fmt.Errorf("adapter %s: %w", name, err)
	}
	if got == want {
		return nil
	}
	return reasonf(ErrChecksum, "adapter %s: %s has checksum %s, not %s as when it was found: "+
		"restore the file, or restart the node to take the new one", name, f.Name(), short(got), short(want))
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
