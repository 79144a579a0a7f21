package handler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxConcurrentProbes is the number of binaries that Scan runs at the same time.
const maxConcurrentProbes = 2

// fileID identifies a file's content without reading the file.
type fileID struct {
	path  string
	size  int64
	mtime int64
}

// probed caches the binaries' descriptions for the runtime's lifetime: a node scans often,
// and each probe starts a process.
var probed = struct {
	sync.Mutex
	m map[fileID]Binary
}{m: map[fileID]Binary{}}

// Scan finds the adapters in dirs and runs each in a temporary process to get its description.
// If two have the same name, the one in the earlier directory wins, except as described in
// package builtin. A problem with a file is reported in its Err, and an unreadable directory is
// logged. The result is sorted by name.
// Successful probes are cached by path, size and modification time.
//
// A silent binary gets three attempts, the last with a longer timeout.
// Scan returns early if ctx is done.
func Scan(ctx context.Context, dirs []string, log *slog.Logger) []Binary {
	return ScanFunc(ctx, dirs, log, func(Binary) bool { return true })
}

// ScanFunc is like [Scan], but runs and returns only the wanted binaries. wanted gets each Name and Path.
func ScanFunc(ctx context.Context, dirs []string, log *slog.Logger, wanted func(Binary) bool) []Binary {
	log = orDiscard(log)
	found := slices.DeleteFunc(list(dirs, log), func(b Binary) bool { return !wanted(b) })
	var g errgroup.Group
	g.SetLimit(maxConcurrentProbes)
	for i := range found {
		g.Go(func() error {
			found[i] = probe(ctx, found[i].Name, found[i].Path, log)
			return nil
		})
	}
	_ = g.Wait() // errors are in the binaries
	return found
}

// list returns the names and paths of the adapter files in dirs.
func list(dirs []string, log *slog.Logger) []Binary {
	byName := map[string]Binary{}
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil {
			log.Warn("cannot read adapter directory", "dir", dir, "error", err)
			continue
		}
		for _, e := range entries {
			name, ok := adapterName(e)
			if !ok {
				continue
			}
			path := filepath.Join(dir, e.Name())
			if abs, err := filepath.Abs(path); err == nil {
				path = abs // the adapter has another working directory
			}
			path = preferCustom(name, path, filepath.Join(filepath.Dir(path), savedPrefix+e.Name()))
			if first, taken := byName[name]; taken && preferCustom(name, first.Path, path) == first.Path {
				log.Warn("duplicate adapter found; using the first",
					"adapter", name, "used", first.Path, "ignored", path)
				continue
			}
			byName[name] = Binary{Name: name, Path: path}
		}
	}
	found := make([]Binary, 0, len(byName))
	for _, b := range byName {
		found = append(found, b)
	}
	slices.SortFunc(found, func(a, b Binary) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// savedPrefix marks a custom adapter that was moved aside for the built-in one of the same name.
const savedPrefix = "custom-"

// preferCustom returns first, unless it is a built-in adapter that second overrides.
func preferCustom(name, first, second string) string {
	if builtin.AdapterOverrides(name, second) && !builtin.AdapterOverrides(name, first) {
		return second
	}
	return first
}

func adapterName(e fs.DirEntry) (string, bool) {
	name, ok := strings.CutPrefix(e.Name(), Prefix)
	name = strings.TrimSuffix(name, ".exe")
	return name, ok && name != "" && !e.IsDir()
}

// probeAttempts is how often a binary may time out or die. A node scans only once, often while the machine
// is still busy booting.
const probeAttempts = 3

// lastProbeTimeout lets the last attempt find an adapter that always starts slowly. A node scans before
// it knows any host's start_timeout.
const lastProbeTimeout = 30 * time.Second

// probe returns the binary with its description.
func probe(ctx context.Context, name, path string, log *slog.Logger) Binary {
	b := Binary{Name: name, Path: path}
	f, info, err := openBinary(name, path)
	if err != nil {
		b.Err = err
		return b
	}
	defer f.Close()
	id := fileID{path, info.Size(), info.ModTime().UnixNano()}
	probed.Lock()
	known, ok := probed.m[id]
	probed.Unlock()
	if ok {
		return known
	}
	if writableByOthers(info) {
		log.Warn("adapter binary is writable by other users; run chmod go-w on it",
			"adapter", name, "path", path, "mode", info.Mode().Perm().String())
	}
	if b.SHA256, b.Err = filesum.Of(f); b.Err != nil {
		return b
	}
	if b.Err = b.fill(ctx, name, log); b.Err != nil {
		return b
	}
	probed.Lock()
	probed.m[id] = b
	probed.Unlock()
	return b
}

// fill runs the binary and adds its description. The adapter must report name, unless that is empty.
func (b *Binary) fill(ctx context.Context, name string, log *slog.Logger) (err error) {
	for attempt := 1; attempt <= probeAttempts; attempt++ {
		spec := b.launchSpec(log)
		if attempt == probeAttempts {
			spec.timeout = lastProbeTimeout
		}
		if err = b.fillOnce(ctx, name, spec); !worthRetrying(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// worthRetrying reports whether a probe failed and should be repeated. A program that printed other
// text until the timeout did get to run, and each further attempt would delay the scan as long.
func worthRetrying(err error) bool {
	otherProgram := errors.Is(err, ErrStartTimeout) && errors.Is(err, ErrNotPlugin)
	return err != nil && !otherProgram
}

func (b *Binary) fillOnce(ctx context.Context, name string, spec launchSpec) error {
	i, err := launch(ctx, spec)
	if err != nil {
		return err
	}
	defer i.close(exitTimeout)
	d, err := i.describe(ctx)
	if err != nil {
		return err
	}
	b.Name = cmp.Or(name, d.GetName())
	if err := checkDescription(b.Name, b.Path, d); err != nil {
		return err
	}
	b.Version, b.Summary = d.GetVersion(), d.GetSummary()
	b.Receive, b.Send = side(d.GetReceive()), side(d.GetSend())
	b.Steps = stepsOf(d)
	return nil
}

func (b *Binary) launchSpec(log *slog.Logger) launchSpec {
	return launchSpec{
		name: b.Name, path: b.Path, copyPath: b.Copy, sha256: b.SHA256,
		log: log.With("adapter", b.Name), timeout: StartTimeout, kill: KillWithin,
	}
}

func checkDescription(name, path string, d *adapterpb.Description) error {
	switch {
	case d.GetName() != name:
		return fmt.Errorf("adapter %s: %s reports its name as %q; rename the file to %s%s",
			name, path, d.GetName(), Prefix, d.GetName())
	case d.GetVersion() == "":
		return fmt.Errorf("adapter %s: %s reports no version", name, path)
	case d.GetReceive() == nil && d.GetSend() == nil && len(d.GetSteps()) == 0:
		return fmt.Errorf("adapter %s: %s can neither receive nor send, and has no steps", name, path)
	}
	for _, s := range []*adapterpb.Side{d.GetReceive(), d.GetSend()} {
		if s != nil && !json.Valid(s.GetSchema()) {
			return fmt.Errorf("adapter %s: the property schema of %s is not valid JSON", name, path)
		}
	}
	for _, s := range d.GetSteps() {
		if !json.Valid(s.GetSchema()) {
			return fmt.Errorf("adapter %s: the property schema of step %s in %s is not valid JSON", name, s.GetName(), path)
		}
	}
	return nil
}

func side(s *adapterpb.Side) *Side {
	if s == nil {
		return nil
	}
	return &Side{Schema: defaults.InSchema(s.GetSchema()), Exclusive: s.GetExclusive(), Probes: s.GetProbes(), DeliveryIDs: s.GetDeliveryIds()}
}

// ErrCannotExamine is returned for an adapter that does not implement Examine.
var ErrCannotExamine = errors.New("the adapter cannot examine endpoints")

// Examine tests an endpoint in a temporary process: the adapter opens the endpoint, examines the
// remote side, and closes it. The process gets the additional environment variables in env, and is
// stopped when ctx is done. The endpoint's references must already be resolved. Examine changes
// nothing remotely, unless r requests a test write to a sink.
func Examine(ctx context.Context, b Binary, env []string, r *adapterpb.ExamineRequest) (*adapterpb.Examination, error) {
	if b.Err != nil {
		return nil, b.Err
	}
	spec := b.launchSpec(orDiscard(nil))
	spec.env = b.withIdentityEnv(env)
	i, err := launch(ctx, spec)
	if err != nil {
		return nil, err
	}
	defer i.close(exitTimeout)
	r = proto.CloneOf(r)
	r.Endpoint = b.completeEndpoint(r.GetEndpoint())
	found, err := i.adapter.Examine(ctx, r)
	if status.Code(err) == codes.Unimplemented {
		return nil, reasonf(ErrCannotExamine, "adapter %s was built with an SDK that cannot test connections; rebuild it with the current SDK", b.Name)
	}
	if err != nil {
		return nil, i.callError(ctx, "examine", maskStatus(err))
	}
	maskExamination(found)
	return found, nil
}

func orDiscard(log *slog.Logger) *slog.Logger {
	if log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return log
}
