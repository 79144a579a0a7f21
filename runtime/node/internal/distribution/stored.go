package distribution

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// loadWithin limits how long stored binaries delay the node's start. The rest load afterward.
const loadWithin = 5 * time.Second

// Names and checksums become paths.
var (
	validSum      = regexp.MustCompile(`^[0-9a-f]{64}$`)
	validName     = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)
	validFileName = regexp.MustCompile(`^\w[\w.+-]{0,127}$`)
)

// key identifies a binary. One file can be several adapters, depending on its name.
type key struct{ name, sum string }

func keyOf(b handler.Binary) key { return key{b.Name, b.SHA256} }

func (k key) valid() bool { return validName.MatchString(k.name) && validSum.MatchString(k.sum) }

func (k key) fileName() string { return executableName(handler.Prefix + k.name) }

func executableName(name string) string {
	if runtime.GOOS == "windows" {
		return strings.TrimSuffix(name, ".exe") + ".exe"
	}
	return name
}

// LoadStored loads the needed binaries that the store has from an earlier start, most urgent first.
func (d *Distributor) LoadStored(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, loadWithin)
	defer cancel()
	for _, k := range d.needed(time.Now()) {
		if ctx.Err() == nil && d.mayRun(k) {
			_ = d.load(ctx, k) // Run retries, and reports the error
		}
	}
}

func (d *Distributor) path(k key) string { return d.cfg.Store.Path(k.sum, k.fileName()) }

// mayRun reports whether the node file allows a stored file to run.
func (d *Distributor) mayRun(k key) bool {
	return d.cfg.Node.AdapterPush || !d.cfg.Store.IsPushed(k.sum)
}

// has reports whether a binary is usable.
func (d *Distributor) has(k key) bool {
	d.storeMu.Lock()
	defer d.storeMu.Unlock()
	return d.loaded[k] != nil
}

// receive writes an upload to a temporary file. The caller must discard the result.
func (d *Distributor) receive(fileName, sum string, size int64, content io.Reader) (path string, err error) {
	if !validFileName.MatchString(fileName) {
		fileName = "upload"
	}
	if size <= 0 || size > apitypes.MaxAdapterSize {
		return "", fmt.Errorf("the file has %d bytes; an adapter must have between 1 byte and %d MiB", size, apitypes.MaxAdapterSize>>20)
	}
	return d.cfg.Store.Receive(sum, executableName(fileName), size, content)
}

// keep moves a received file to its place.
func (d *Distributor) keep(k key, received string, pushed bool) error {
	d.storeMu.Lock()
	defer d.storeMu.Unlock()
	return d.cfg.Store.Keep(k.sum, k.fileName(), received, pushed)
}

// put stores a binary without loading it.
func (d *Distributor) put(k key, size int64, content io.Reader, pushed bool) error {
	received, err := d.receive(k.fileName(), k.sum, size, content)
	if err != nil {
		return err
	}
	defer d.cfg.Store.Discard(received)
	return d.keep(k, received, pushed)
}

// load starts a stored binary to describe it, and makes it usable.
func (d *Distributor) load(ctx context.Context, k key) error {
	if d.has(k) {
		return nil
	}
	path := d.path(k)
	b, err := handler.Describe(ctx, path, k.sum, d.cfg.Log)
	if err != nil {
		return err
	}
	if b.Name != k.name {
		return fmt.Errorf("%s is adapter %q, not %s; correct the pin or the file's name", path, b.Name, k.name)
	}

	d.storeMu.Lock()
	defer d.storeMu.Unlock()
	info, err := os.Stat(path)
	if err != nil || d.loaded[k] != nil {
		return err
	}
	d.loaded[k] = info
	all := append(slices.Clone(d.cfg.Adapters.Stored()), b)
	slices.SortStableFunc(all, func(a, b handler.Binary) int {
		return d.loaded[keyOf(a)].ModTime().Compare(d.loaded[keyOf(b)].ModTime())
	})
	d.cfg.Adapters.SetStored(all)
	return nil
}

func (d *Distributor) unloadLocked(k key) {
	delete(d.loaded, k)
	rest := slices.DeleteFunc(slices.Clone(d.cfg.Adapters.Stored()), func(b handler.Binary) bool { return keyOf(b) == k })
	d.cfg.Adapters.SetStored(rest)
}

// unloadChanged withdraws the binaries whose files were modified or removed, so that they are obtained again.
func (d *Distributor) unloadChanged() {
	d.storeMu.Lock()
	defer d.storeMu.Unlock()
	for k, verified := range d.loaded {
		if bincopy.Changed(d.path(k), verified) {
			d.cfg.Log.Warn("stored adapter binary has changed or is missing", "path", d.path(k))
			d.unloadLocked(k)
		}
	}
}

// removeUnneeded unloads and deletes the binaries that are not needed at the given time. It
// returns the needed ones.
func (d *Distributor) removeUnneeded(now time.Time) (isNeeded map[key]bool) {
	d.storeMu.Lock() // first, because a push requests its binary before it stores it
	defer d.storeMu.Unlock()
	isNeeded = setOf(slices.Concat(d.requests(now), d.needed(now)))
	for k := range d.loaded {
		if !isNeeded[k] {
			d.unloadLocked(k)
			d.cfg.Log.Info("removed an adapter binary that no deployment uses", "adapter", k.name, "sha256", k.sum)
		}
	}
	var sums []string
	for k := range isNeeded {
		sums = append(sums, k.sum)
	}
	d.cfg.Store.RemoveExcept(sums)
	return isNeeded
}

// open opens a usable or received file by its checksum.
func (d *Distributor) open(sum string) (*os.File, error) {
	d.storeMu.Lock()
	defer d.storeMu.Unlock()
	for k := range d.loaded {
		if k.sum == sum {
			return os.Open(d.path(k))
		}
	}
	return d.cfg.Store.OpenReceived(sum)
}
