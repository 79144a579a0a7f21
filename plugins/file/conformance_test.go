package main

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// place is a directory that can be made unreachable.
type place struct {
	// dir is the directory as the partner sees it, and endpoint as the adapter does. They differ on a share.
	dir, endpoint string
}

func newPlace(t testing.TB) *place {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "place")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return &place{dir, dir}
}

func (p *place) rename(from, to string) func(testing.TB) {
	return func(t testing.TB) {
		t.Helper()
		if err := os.Rename(p.endpoint+from, p.endpoint+to); err != nil {
			t.Fatal(err)
		}
	}
}

// put creates a file atomically.
func (p *place) put(t testing.TB, name string, content []byte) {
	t.Helper()
	temp := write(t, p.dir, ".writing", string(content))
	if err := os.Rename(temp, filepath.Join(p.dir, name)); err != nil {
		t.Fatal(err)
	}
}

func (p *place) source(properties map[string]any) adaptertest.SourceFixture {
	properties = maps.Clone(properties)
	properties["directory"] = p.endpoint
	return adaptertest.SourceFixture{
		Properties: properties,
		Put:        p.put,
		Replace:    p.put,
		Remaining: func(t testing.TB) []string {
			t.Helper()
			all := []string{}
			for _, name := range names(t, p.dir) {
				if claimed := strings.SplitN(name, "-", 6); strings.HasPrefix(name, "fairlead-claim-") {
					name = strings.TrimSuffix(claimed[5], ".claim") // still present under its claimed name
				}
				if name != "done" && !strings.HasSuffix(name, ".ok") {
					all = append(all, name)
				}
			}
			return all
		},
		Down: p.rename("", ".away"),
		Up:   p.rename(".away", ""),
	}.WithFolder(p.dir)
}

func TestSourceConformance(t *testing.T) { checkSources(t, newPlace, 0) }

func TestSinkConformance(t *testing.T) { checkSinks(t, newPlace, 0) }

// checkSources runs the conformance checks for each kind of location. A timeout of 0 is the default.
func checkSources(t *testing.T, newPlace func(testing.TB) *place, timeout time.Duration) {
	for name, c := range map[string]struct {
		properties map[string]any
		kept       bool
	}{
		"delete": {map[string]any{"stable_for": "0s"}, false},
		"stable": {map[string]any{"stable_for": "150ms"}, false},
		"move":   {map[string]any{"stable_for": "0s", "after_delivery": "move", "move_to": "done"}, false},
		"keep":   {map[string]any{"stable_for": "0s", "after_delivery": "keep"}, true},
		"claim":  {map[string]any{"stable_for": "0s", "claim": true}, false},
		"claim and move": {map[string]any{
			"stable_for": "0s", "claim": true,
			"after_delivery": "move", "move_to": "done/{{now:2006}}", "move_name": "{{file.name}}.{{file.size}}",
		}, false},
		"subdirectories": {map[string]any{"stable_for": "0s", "max_depth": 3, "exclude_directories": []string{"done"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			adaptertest.Source(t, adaptertest.SourceCase{
				Concurrent: true, Local: true, SecondProcess: true, Timeout: timeout,
				Adapter:      adapter(),
				New:          func(t testing.TB) adaptertest.SourceFixture { return newPlace(t).source(c.properties) },
				NameProperty: "file.name",
				Kept:         c.kept,
			})
		})
	}
}

func checkSinks(t *testing.T, newPlace func(testing.TB) *place, timeout time.Duration) {
	for name, properties := range map[string]map[string]any{
		"name of its own":    {"name": "{{fairlead.id}}.bin"},
		"name is never free": {"name": "{{fairlead.id}}", "if_exists": "fail"},
		"taken names marked": {"name": "{{fairlead.id}}", "if_exists": "rename"},
	} {
		t.Run(name, func(t *testing.T) {
			adaptertest.Sink(t, adaptertest.SinkCase{
				Concurrent: true, Local: true, DeliveryIDs: true, Timeout: timeout,
				Adapter: adapter(),
				New: func(t testing.TB) adaptertest.SinkFixture {
					p := newPlace(t)
					properties := maps.Clone(properties)
					properties["directory"] = p.endpoint
					sameName := maps.Clone(properties)
					sameName["name"] = "orders.edi"
					return adaptertest.SinkFixture{
						Properties: properties,
						SameName:   sameName,
						Received:   p.received,
						Take:       p.take,
						CleanUp:    p.cleanUp,
						Down:       p.rename("", ".away"),
						Up:         p.rename(".away", ""),
					}.WithFolder(p.dir)
				},
				Deduplicates: true,
				Probes:       true,
			})
		})
	}
}

// received returns what a consumer sees if it ignores only hidden files.
func (p *place) received(t testing.TB) []adaptertest.Received {
	t.Helper()
	var all []adaptertest.Received
	for _, name := range names(t, p.dir) {
		if !strings.HasPrefix(name, ".") {
			all = append(all, adaptertest.Received{Name: name, Content: []byte(read(t, filepath.Join(p.dir, name)))})
		}
	}
	return all
}

// cleanUp simulates a job that deletes temporary files. An SMB server lists a deleted file until its
// writer's client has closed it, which Linux defers for a second.
func (p *place) cleanUp(t testing.TB) {
	t.Helper()
	folder := adaptertest.SinkFixture{}.WithFolder(p.dir)
	folder.CleanUp(t)
	await.Until(t, "the deleted files to leave the listing", func() bool { return len(folder.Left(t)) == 0 })
}

// take simulates a consumer that empties the folder.
func (p *place) take(t testing.TB) {
	t.Helper()
	for _, r := range p.received(t) {
		if err := os.Remove(filepath.Join(p.dir, r.Name)); err != nil {
			t.Fatal(err)
		}
	}
}
