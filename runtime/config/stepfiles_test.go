package config

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// listing returns a deployment whose port has a step that lists the files.
func listing(port string, paths ...string) string {
	return fmt.Sprintf("send_ports:\n  %s:\n    host: h\n    adapter: file\n    endpoint: {}\n    steps:\n      - step: command\n        files: [%s]\n", port, strings.Join(paths, ", "))
}

const oneHost = "hosts: {h: {clustered: true}}\n"

func writeTree(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, path), content)
	}
	return dir
}

func TestStepFilesAreStoredWithTheDeployment(t *testing.T) {
	const utf16 = "\xff\xfe<\x00a\x00/\x00>\x00"
	dir := writeTree(t, map[string]string{"app.yaml": listing("p", "maps/a.xsl", "empty") + oneHost, "maps/a.xsl": utf16, "empty": ""})
	load := func() *Deployment {
		d, err := LoadDeployment(filepath.Join(dir, "app.yaml"), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	data, err := load().EncodeForLedger()
	if err != nil {
		t.Fatal(err)
	}
	stored, err := DecodeStored(storedFile{parsed: string(data)})
	if want := map[string][]byte{"maps/a.xsl": []byte(utf16), "empty": {}}; err != nil || !reflect.DeepEqual(stored.Files, want) {
		t.Fatalf("got %+v, %v; want the files %q", stored, err, want)
	}
	if !load().SameAs(stored) || stored.WithoutSecrets(nil).Files != nil {
		t.Error("want an equal deployment, and no files for viewers")
	}
	write(t, filepath.Join(dir, "maps/a.xsl"), "<b/>")
	lines, err := Difference(stored, load(), nil)
	if want := []string{"file maps/a.xsl: content has changed (4 bytes, was 10)"}; err != nil || !slices.Equal(lines, want) || load().SameAs(stored) {
		t.Errorf("got the differences %q, %v; want a change with %q", lines, err, want)
	}
}

func TestStepFilesStayInsideTheDirectory(t *testing.T) {
	dir := writeTree(t, map[string]string{"outside": "x", "app/maps/a": "a", "app/large": strings.Repeat("x", MaxStepFileBytes+1)})
	for link, target := range map[string]string{"up": "../outside", "updir": "..", "absolute": filepath.Join(dir, "outside"), "inside": "maps/a"} {
		if err := os.Symlink(target, filepath.Join(dir, "app", link)); err != nil {
			t.Skip(err)
		}
	}
	const invalid, escapes = "is not a path inside", "not a link to another place"
	for path, want := range map[string]string{
		"inside": "", "../outside": invalid, "maps/../maps/a": invalid, "./maps/a": invalid, "/a": invalid, `'maps\a'`: invalid, "'C:a'": invalid, "''": invalid,
		"up": escapes, "updir/outside": escapes, "absolute": escapes, "maps": "not a regular file", "large": "12 MiB in total", "missing": filepath.Join(dir, "app", "missing"),
	} {
		name := filepath.Join(dir, "app", "app.yaml")
		_, err := ReadStepFiles(name, []byte(listing("p", path)), FilesBeside(name))
		if got := fmt.Sprint(err); (want == "") != (err == nil) || err != nil && (!strings.Contains(got, want) || !strings.Contains(got, "app.yaml:8:17: send_ports.p.steps[0].files[0]: ")) {
			t.Errorf("%s: got %v, want %q at the path's position", path, err, want)
		}
	}
}

func TestLimitsOfStepFiles(t *testing.T) {
	t.Parallel()
	parse := func(count int, content []byte) error {
		paths := make([]string, count)
		for i := range paths {
			paths[i] = fmt.Sprint("f", i)
		}
		_, err := ParseDeployment("app.yaml", []byte(listing("p", paths...)+oneHost), Facts{Files: func(_, _ string) ([]byte, error) { return content, nil }})
		return err
	}
	text := bytes.Repeat([]byte("x"), MaxStepFilesBytes/4)
	for count, content := range map[int][]byte{5: text, MaxStepFiles + 1: nil} {
		if err := parse(count, content); !strings.Contains(fmt.Sprint(err), "1000 files and 12 MiB in total") {
			t.Errorf("%d files: got %v, want the limit", count, err)
		}
	}
	if testing.Short() {
		t.Skip("slow: the rest compresses several MiB")
	}
	if err := parse(4, text); err != nil {
		t.Error(err)
	}
	_, _ = rand.NewChaCha8([32]byte{}).Read(text)
	if err := parse(1, text); !strings.Contains(fmt.Sprint(err), "files compressed; the limit") {
		t.Errorf("incompressible files: got %v, want the ledger's limit", err)
	}
}

func TestMergedStepFilesAreRelativeToTheirPart(t *testing.T) {
	dir := writeTree(t, map[string]string{"a/own": "a", "b/other": "b", "a/set": "set", "a/same": "1", "b/same": "1", "a/clash": "1", "b/clash": "2"})
	read := func(shared string) (map[string][]byte, error) {
		m, err := Merge([]Part{
			{Name: filepath.Join(dir, "a/app.yaml"), Data: []byte(listing("p", "own", shared))},
			{Name: filepath.Join(dir, "b/app.yaml"), Data: []byte(listing("q", "other", shared))},
		}, []string{"send_ports.r.steps=[{step: command, files: [set]}]"})
		if err != nil {
			t.Fatal(err)
		}
		return ReadStepFiles(m.Name, m.Data, m.Files())
	}
	if files, err := read("same"); fmt.Sprintf("%s", files) != "map[other:b own:a same:1 set:set]" {
		t.Errorf("got %s, %v", files, err)
	}
	if _, err := read("clash"); !strings.Contains(fmt.Sprint(err), "with other content") {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestWatchDeploymentFollowsStepFiles(t *testing.T) {
	dir := writeTree(t, map[string]string{"app.yaml": listing("p", "a")})
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		changes, done := make(chan struct{}, 10), make(chan error, 1)
		go func() {
			done <- WatchDeployment(ctx, filepath.Join(dir, "app.yaml"), func([]byte) { changes <- struct{}{} })
		}()
		synctest.Wait()
		for _, c := range []struct {
			path, content string
			total         int
		}{{"a", "appears", 2}, {"a", "changes", 3}, {"a", "changes", 3}, {"b", "not listed", 3}, {"app.yaml", listing("p", "b"), 4}, {"a", "no longer listed", 4}, {"b", "listed", 5}} {
			write(t, filepath.Join(dir, c.path), c.content)
			time.Sleep(3 * watchInterval)
			if synctest.Wait(); len(changes) != c.total {
				t.Errorf("after writing %q to %s: got %d calls, want %d", c.content, c.path, len(changes), c.total)
			}
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestWatchDirectoryFollowsEveryFile(t *testing.T) {
	dir := t.TempDir()
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		changes, done := make(chan error, 10), make(chan error, 1)
		write(t, filepath.Join(dir, "a.yaml"), "[")
		go func() { done <- WatchDirectory(ctx, dir, func(_ *Merged, err error) { changes <- err }) }()
		if <-changes == nil {
			t.Error("invalid YAML was accepted")
		}
		for _, c := range []struct {
			path, content string
			total         int
		}{{"a.yaml", listing("p", "map"), 1}, {"map", "appears", 2}, {"map", "changes again", 3}, {"notes", "not listed", 3}, {"b.yaml", "application: b", 4}} {
			write(t, filepath.Join(dir, c.path), c.content)
			time.Sleep(3 * watchInterval)
			if synctest.Wait(); len(changes) != c.total {
				t.Errorf("after writing %s: got %d calls, want %d", c.path, len(changes), c.total)
			}
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
