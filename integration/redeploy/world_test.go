package redeploy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/ftpd"
)

const password = "dummy-password"

// world holds the external servers and folders, with their inputs and outputs.
type world struct {
	root    string
	servers [2][2]*ftpd.Server // of each place; the second is another address of the first
	closed  string             // a window that is not open during the test

	mu      sync.Mutex
	put     map[string]int       // the feed of every item, by name
	removed map[string]time.Time // by FTP
	arrived [outlets]map[string]int
	seen    map[string]bool // files in the outlets that were counted
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{root: t.TempDir(), put: map[string]int{}, removed: map[string]time.Time{}, seen: map[string]bool{}}
	hour := time.Now().UTC().Hour()
	w.closed = fmt.Sprintf("%q", fmt.Sprintf("%02d:00-%02d:00", (hour+8)%24, (hour+10)%24))
	for outlet := range outlets {
		w.arrived[outlet] = map[string]int{}
		mkdir(t, w.outlet(outlet))
	}
	for f := range feeds {
		for place := range places[f] {
			mkdir(t, w.folder(f, place))
		}
	}
	for place := range w.servers {
		for i := range w.servers[place] {
			s, err := ftpd.Start(ftpd.Config{Root: w.place(place), User: account(place), Password: password, Log: w.note})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := s.Stop(); err != nil {
					t.Error(err)
				}
			})
			w.servers[place][i] = s
		}
	}
	return w
}

func mkdir(t *testing.T, dir string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
}

func account(place int) string { return fmt.Sprintf("account-%d", place) }

func (w *world) outlet(i int) string           { return filepath.Join(w.root, "out", fmt.Sprint(i)) }
func (w *world) place(i int) string            { return filepath.Join(w.root, "in", fmt.Sprint(i)) }
func (w *world) folder(feed, place int) string { return filepath.Join(w.place(place), folders[feed]) }

// endpoint returns the endpoint section of a receive location.
func (w *world) endpoint(feed int, l location) string {
	after := "delete"
	if l.Keep {
		after = "keep"
	}
	common := fmt.Sprintf("pattern: %q, stable_for: 0s, after_delivery: %s", l.Pattern, after)
	if feed == drop {
		return fmt.Sprintf("    adapter: file\n    endpoint: {directory: %q, %s}\n", w.folder(feed, l.Place), common)
	}
	server, source := w.servers[l.Place][0], ""
	if l.Moved {
		source = fmt.Sprintf("    source: ftp://%s@%s\n", account(l.Place), server.Addr())
		server = w.servers[l.Place][1]
	}
	return fmt.Sprintf("    adapter: ftp\n    endpoint: {address: %q, user: %s, password: %s, directory: /%s, %s}\n%s",
		server.Addr(), account(l.Place), password, folders[feed], common, source)
}

// note records when an item was removed from an FTP server.
func (w *world) note(e ftpd.Event) {
	if e.Command != "DELE" || e.Err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.removed[path.Base(e.Path)] = e.Time
}

// every is the time between two items.
const every = 40 * time.Millisecond

// feed adds items to all places until ctx is canceled.
func (w *world) feed(ctx context.Context, rng *rand.Rand) error {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		f := rng.IntN(feeds)
		name := fmt.Sprintf("%s-%06d.%s", folders[f], n, []string{"edi", "xml"}[rng.IntN(2)])
		if err := w.add(f, rng.IntN(places[f]), name, rng.IntN(4000)); err != nil {
			return err
		}
	}
}

// add atomically creates an item.
func (w *world) add(feed, place int, name string, size int) error {
	w.mu.Lock()
	w.put[name] = feed
	w.mu.Unlock()
	content := append([]byte(name+"\n"), bytes.Repeat([]byte{'x'}, size)...)
	dir := w.folder(feed, place)
	hidden := filepath.Join(dir, "."+name)
	return errors.Join(os.WriteFile(hidden, content, 0o600), os.Rename(hidden, filepath.Join(dir, name)))
}

// scan counts the arrivals since the previous scan.
func (w *world) scan() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for outlet := range outlets {
		entries, err := os.ReadDir(w.outlet(outlet))
		if err != nil {
			return err
		}
		for _, e := range entries {
			file := filepath.Join(w.outlet(outlet), e.Name())
			if w.seen[file] || strings.HasPrefix(e.Name(), ".") {
				continue
			}
			content, err := os.ReadFile(file)
			if errors.Is(err, fs.ErrNotExist) {
				continue // a temporary file
			} else if err != nil {
				return err
			}
			w.seen[file] = true
			item, _, _ := strings.Cut(string(content), "\n")
			w.arrived[outlet][item]++
		}
	}
	return nil
}

// has reports whether an item had arrived at an outlet as of the last scan.
func (w *world) has(outlet int, item string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.arrived[outlet][item] > 0
}

// left returns the items that are still at a place.
func (w *world) left(place int) (items []string, err error) {
	for f := range feeds {
		if place >= places[f] {
			continue
		}
		entries, err := os.ReadDir(w.folder(f, place))
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			items = append(items, e.Name())
		}
	}
	return items, nil
}
