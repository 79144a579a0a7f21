package adaptercase

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// source creates an empty source.
func (c *Case) source(t testing.TB) adaptertest.SourceFixture {
	t.Helper()
	s := c.Receive
	p := c.newSandbox(t, s.Folder)
	f := adaptertest.SourceFixture{Properties: p.endpoint(s.Endpoint), Proxy: p.proxy}
	f.Down, f.Up = p.outage(s.Folder, s.Down, s.Up)
	folder := filepath.Join(p.dir, s.Folder)
	if s.Put == "" {
		f.Put = func(t testing.TB, name string, content []byte) {
			t.Helper()
			if err := os.Rename(p.stage(content), filepath.Join(folder, name)); err != nil {
				t.Fatal(err)
			}
		}
		f.Replace = f.Put
	} else {
		f.Put = p.putBy(s.Put)
	}
	if s.Replace != "" {
		f.Replace = p.putBy(s.Replace)
	}
	f.Remaining = func(t testing.TB) []string { return fileNames(t, folder) }
	if s.Remaining != "" {
		f.Remaining = p.linesOf(s.Remaining)
	}
	return f
}

// linesOf returns a function that runs command and splits its output into lines.
func (p *sandbox) linesOf(command string) func(testing.TB) []string {
	return func(testing.TB) []string {
		return strings.FieldsFunc(string(p.run(command)), func(r rune) bool { return r == '\n' })
	}
}

// putBy returns a function that creates an item by running command.
func (p *sandbox) putBy(command string) func(testing.TB, string, []byte) {
	return func(_ testing.TB, name string, content []byte) {
		file := p.stage(content)
		defer os.Remove(file)
		p.run(command, "NAME="+name, "FILE="+file)
	}
}

var staged atomic.Uint64

// stage writes content to a scratch file outside DIR and returns its path.
func (p *sandbox) stage(content []byte) string {
	p.t.Helper()
	path := filepath.Join(p.staged, fmt.Sprint(staged.Add(1)))
	if err := os.WriteFile(path, content, 0o600); err != nil {
		p.t.Fatal(err)
	}
	return path
}

// content extracts the original bytes from a delivered item.
func (c *Case) content(t testing.TB, parts []adaptertest.Part) []byte {
	t.Helper()
	dir := t.TempDir()
	p := &sandbox{t: t, c: c, dir: dir, staged: dir}
	return p.run(c.Receive.Content, "FILE="+p.stage(parts[0].Content))
}

// sink creates an empty destination.
func (c *Case) sink(t testing.TB) adaptertest.SinkFixture {
	t.Helper()
	s := c.Send
	p := c.newSandbox(t, s.Folder)
	f := adaptertest.SinkFixture{Properties: p.endpoint(s.Endpoint), Proxy: p.proxy}
	f.Down, f.Up = p.outage(s.Folder, s.Down, s.Up)
	folder := filepath.Join(p.dir, s.Folder)
	if s.SameName != nil {
		same := maps.Clone(s.Endpoint)
		maps.Copy(same, s.SameName)
		f.SameName = p.endpoint(same)
	}
	f.Received = func(t testing.TB) []adaptertest.Received { return arrived(t, folder) }
	if s.Received != "" {
		f.Received = func(t testing.TB) []adaptertest.Received {
			out, err := os.MkdirTemp(p.staged, "out")
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(out)
			p.run(s.Received, "OUT="+out)
			return arrived(t, out)
		}
	}
	if s.Left != "" {
		f.Left = p.linesOf(s.Left)
	}
	if s.Take != "" {
		f.Take = func(testing.TB) { p.run(s.Take) }
	}
	if s.Received != "" {
		return f
	}
	f = f.WithFolder(folder)
	if s.Left != "" {
		f.CleanUp = nil // the temporary files are not simply the folder's dot files
	}
	return f
}

// fileNames returns the names of the files in dir, including hidden ones.
func fileNames(t testing.TB, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Type().IsRegular() {
			names = append(names, entry.Name())
		}
	}
	return names
}

// visible returns the files that a consumer would pick up. Dot files are still being written.
func visible(t testing.TB, dir string) (names []string) {
	t.Helper()
	for _, name := range fileNames(t, dir) {
		if !strings.HasPrefix(name, ".") {
			names = append(names, name)
		}
	}
	return names
}

func arrived(t testing.TB, dir string) (all []adaptertest.Received) {
	t.Helper()
	for _, name := range visible(t, dir) {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, adaptertest.Received{Name: name, Content: content})
	}
	return all
}
