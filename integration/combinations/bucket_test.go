//go:build linux

package combinations

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

func isBucket(adapter string) bool { return slices.Contains(servers.ObjectAdapters, adapter) }

// startStores starts the object servers that a scenario uses, by adapter.
func startStores(t *testing.T, s scenario) map[string]*servers.ObjectStore {
	stores := map[string]*servers.ObjectStore{}
	for _, adapter := range servers.ObjectAdapters {
		if strings.Contains(s.String(), "at: "+adapter+"-") {
			stores[adapter] = servers.StartObjectStore(t, adapter)
		}
	}
	return stores
}

// bucket is a directory on an object server. Fairlead reaches it through a proxy, which an outage closes.
type bucket struct {
	store        *servers.ObjectStore
	dir, address string
	onStep       func(kind string)
	release      func()
	proxy        *http.Server
	doneFile     string
	// numbers has the first input of each object that was put, by key.
	numbers map[string]int

	// mu is held while an object is published, so that the consumer deletes only what it has read.
	mu sync.Mutex
	// ranks has the keys that were published since the last take.
	ranks     map[string]int64
	published int64
	rejecting bool
	occupied  map[string]bool
}

func newBucket(store *servers.ObjectStore, root string, onStep func(string)) (*bucket, error) {
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	b := &bucket{
		store: store, dir: path.Join(root, dataDir), address: "127.0.0.1:" + strconv.Itoa(port), onStep: onStep, release: release,
		numbers: map[string]int{}, ranks: map[string]int64{}, occupied: map[string]bool{},
	}
	return b, b.setDown(false)
}

func (b *bucket) configure(e tree) { b.doneFile = cmp.Or(text(e, "endpoint", "done_file"), b.doneFile) }

func (b *bucket) server() string { return b.address }

func (b *bucket) close() {
	_ = b.setDown(true)
	b.release()
}

func (b *bucket) setDown(down bool) (err error) {
	switch {
	case down && b.proxy != nil:
		err, b.proxy = b.proxy.Close(), nil
	case !down && b.proxy == nil:
		l, err := net.Listen("tcp", b.address)
		if err != nil {
			return err
		}
		b.proxy = &http.Server{Handler: b.store.Proxy(b.handle)}
		go b.proxy.Serve(l) // ends with Close
	}
	return err
}

func (b *bucket) handle(kind, key string, forward func() int) {
	defer b.onStep(kind)
	if kind != servers.ObjectPublish {
		forward()
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if forward() < http.StatusMultipleChoices {
		b.published++
		b.ranks[key] = b.published
	}
}

func (b *bucket) put(inputs []*input, doneFiles bool) error {
	var data []byte
	for _, in := range inputs {
		if data = append(data, in.content()...); in.line < in.lines {
			continue
		}
		key := path.Join(b.dir, in.name)
		b.numbers[key] = in.file()
		err := b.store.Put(key, data)
		if data = nil; err == nil && doneFiles {
			err = b.store.Put(strings.Replace(b.doneFile, "{{name}}", key, 1), nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *bucket) has(name string) bool {
	_, err := b.store.Get(path.Join(b.dir, name))
	return !errors.Is(err, fs.ErrNotExist)
}

func (b *bucket) present() (map[int]bool, error) {
	found := map[int]bool{}
	if len(b.numbers) == 0 {
		return found, nil
	}
	listed, err := b.store.List(b.dir)
	for _, key := range listed {
		found[b.numbers[key]] = true
	}
	return found, err
}

func (b *bucket) take() (got []taken, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, rank := range b.ranks {
		delete(b.ranks, key)
		switch data, err := b.store.Take(key); {
		case errors.Is(err, fs.ErrNotExist): // a repeated commit can succeed without an effect
		case err != nil:
			return got, err
		case string(data) != occupant:
			got = append(got, taken{data: data, rank: rank, name: path.Base(key), path: key})
		}
	}
	return got, nil
}

func (b *bucket) setRejecting(rejecting bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rejecting = rejecting; !rejecting {
		for key := range b.occupied {
			b.ranks[key] = 0 // the consumer removes the occupants
		}
		clear(b.occupied)
	}
}

// announce occupies a name, so that a port with `if_exists: fail` cannot use it.
func (b *bucket) announce(name string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.rejecting || b.has(name) {
		return nil
	}
	key := path.Join(b.dir, name)
	b.occupied[key] = true
	return b.store.Put(key, []byte(occupant))
}
