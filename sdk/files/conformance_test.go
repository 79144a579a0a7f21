package files_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// These tests run NewSource and NewSink against folders that mimic the rename semantics of
// several protocols.

// renameStyle is a protocol's rename semantics.
type renameStyle int

const (
	replaces renameStyle = iota // as Windows shares and most FTP servers do
	refuses                     // as SFTP, version 3, does
	both                        // as WebDAV does
)

// styledFolder is a folder with a renameStyle and with errors that are the same on every system.
type styledFolder struct {
	folder
	renameStyle renameStyle
}

// Rename implements files.FileSystem.
func (m styledFolder) Rename(ctx context.Context, from, to string, replace bool) error {
	switch {
	case replace && m.renameStyle != refuses:
		return m.folder.Rename(ctx, from, to, true)
	case replace || m.renameStyle == replaces:
		return errors.ErrUnsupported
	}
	if _, err := os.Lstat(m.at(from)); err != nil {
		return err
	}
	if err := os.Link(m.at(from), m.at(to)); err != nil {
		return err
	}
	return os.Remove(m.at(from))
}

// Append implements files.Appender.
func (m styledFolder) Append(_ context.Context, path string, _ int64) (io.WriteCloser, error) {
	file, err := os.OpenFile(m.at(path), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	return synced{file}, nil
}

// here is the folder itself.
var here = func() sdk.Template {
	t, err := sdk.ParseTemplate(".")
	if err != nil {
		panic(err)
	}
	return t
}()

// timeout is far longer than a call on a local folder takes, even on a busy machine.
const timeout = time.Minute

func adapterWith(m renameStyle) sdk.Adapter {
	open := func(root string) files.FileSystem {
		return files.NewConnections(func(context.Context) (files.FileSystem, error) {
			return styledFolder{folder{root}, m}, nil
		}, files.Limits{Connections: 2, Shared: 2, Timeout: timeout})
	}
	a := folderAdapter
	a.Receive = sdk.Polled(func(_ context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
		return files.NewSource(files.Location{
			Protocol: "file", Directory: ".", Selection: p.Selection, Taking: p.PickupOptions, SizeIs: sdk.Exact,
		}, open(p.Root), env)
	}, sdk.Exclusive())
	a.Send = sdk.Sends(func(_ context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
		return files.NewSink(files.Port{Directory: here, Name: p.Name, Placement: p.Placement}, open(p.Root), env), nil
	}, sdk.Probes())
	return a
}

func TestSourceConformance(t *testing.T) {
	for name, properties := range map[string]map[string]any{
		"delete":         {},
		"move":           {"after_delivery": "move", "move_to": "done"},
		"keep":           {"after_delivery": "keep"},
		"claim":          {"claim": true},
		"claim and move": {"claim": true, "after_delivery": "move", "move_to": "done/{{now:2006}}", "move_name": "{{file.name}}.{{file.size}}"},
	} {
		for manner, m := range map[string]renameStyle{"replaces": replaces, "refuses": refuses} {
			t.Run(name+"/"+manner, func(t *testing.T) {
				adaptertest.Source(t, adaptertest.SourceCase{
					Concurrent: true, Local: true, SecondProcess: true,
					Adapter:      adapterWith(m),
					New:          func(t testing.TB) adaptertest.SourceFixture { return newDisk(t).source(properties) },
					NameProperty: "file.name",
					Kept:         properties["after_delivery"] == "keep",
				})
			})
		}
	}
}

func TestConformanceDoesNotWaitForTheDefaultWritePause(t *testing.T) {
	t.Parallel()
	checks := adaptertest.SourceChecks(adaptertest.SourceCase{
		Adapter: adapterWith(replaces), Local: true, Sizes: []int{1},
		New: func(t testing.TB) adaptertest.SourceFixture {
			f := newDisk(t).source(nil)
			delete(f.Properties.(map[string]any), "stable_for")
			return f
		},
	})
	i := slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == "delivers every size whole" })
	checks[i].Run(t)
}

func TestSinkConformance(t *testing.T) {
	for name, properties := range map[string]map[string]any{
		"name of its own":    {"name": "{{fairlead.id}}.bin"},
		"name is never free": {"name": "{{fairlead.id}}", "if_exists": "fail"},
		"taken names marked": {"name": "{{fairlead.id}}", "if_exists": "rename"},
	} {
		for manner, m := range map[string]renameStyle{"replaces": replaces, "refuses": refuses, "both": both} {
			t.Run(name+"/"+manner, func(t *testing.T) {
				adaptertest.Sink(t, adaptertest.SinkCase{
					Concurrent: true, Local: true, DeliveryIDs: true,
					Adapter: adapterWith(m),
					New: func(t testing.TB) adaptertest.SinkFixture {
						d := newDisk(t)
						sameName := d.with(properties)
						sameName["name"] = "orders.edi"
						return adaptertest.SinkFixture{
							Properties: d.with(properties), SameName: sameName, Received: d.received, Take: d.take, Down: d.away(true), Up: d.away(false),
						}.WithFolder(d.dir)
					},
					Deduplicates: true,
					Probes:       true,
				})
			})
		}
	}
}

// disk is a test's folder, which can be made unreachable.
type disk struct{ dir string }

func newDisk(t testing.TB) *disk {
	t.Helper()
	d := &disk{filepath.Join(t.TempDir(), "disk")}
	if err := os.Mkdir(d.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *disk) with(properties map[string]any) map[string]any {
	all := map[string]any{"root": d.dir}
	for name, value := range properties {
		all[name] = value
	}
	return all
}

func (d *disk) away(away bool) func(testing.TB) {
	return func(t testing.TB) {
		t.Helper()
		from, to := d.dir, d.dir+".away"
		if !away {
			from, to = to, from
		}
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
}

// put creates a file atomically.
func (d *disk) put(t testing.TB, name string, content []byte) {
	t.Helper()
	temp := filepath.Join(d.dir, ".writing")
	if err := errors.Join(os.WriteFile(temp, content, 0o600), os.Rename(temp, filepath.Join(d.dir, name))); err != nil {
		t.Fatal(err)
	}
}

func (d *disk) source(properties map[string]any) adaptertest.SourceFixture {
	properties = d.with(properties)
	properties["stable_for"] = "0s"
	return adaptertest.SourceFixture{
		Properties: properties, Put: d.put, Replace: d.put, Down: d.away(true), Up: d.away(false),
		Remaining: func(t testing.TB) []string {
			t.Helper()
			all := []string{}
			for _, e := range d.entries(t) {
				name := e.Name()
				if claimed := strings.SplitN(name, "-", 6); strings.HasPrefix(name, "fairlead-claim-") {
					name = strings.TrimSuffix(claimed[5], ".claim") // still present under its claimed name
				}
				if name != "done" {
					all = append(all, name)
				}
			}
			return all
		},
	}
}

func (d *disk) names(t testing.TB) (names []string) {
	t.Helper()
	for _, e := range d.entries(t) {
		names = append(names, e.Name())
	}
	return names
}

func (d *disk) entries(t testing.TB) []fs.DirEntry {
	t.Helper()
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		t.Fatal(err)
	}
	return entries
}

// received returns what a consumer sees if it ignores only hidden files.
func (d *disk) received(t testing.TB) []adaptertest.Received {
	t.Helper()
	var all []adaptertest.Received
	for _, e := range d.entries(t) {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(d.dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, adaptertest.Received{Name: e.Name(), Content: content})
	}
	return all
}

// take simulates a consumer that empties the folder.
func (d *disk) take(t testing.TB) {
	t.Helper()
	for _, r := range d.received(t) {
		if err := os.Remove(filepath.Join(d.dir, r.Name)); err != nil {
			t.Fatal(err)
		}
	}
}
