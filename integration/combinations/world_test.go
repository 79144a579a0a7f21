//go:build linux

package combinations

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
)

// consumeEvery is how often an eager consumer checks its destination.
const consumeEvery = 8 * time.Millisecond

// world has the places of one run, and their consumers.
type world struct {
	root   string
	lazy   []string
	nodes  int
	disks  string // the scenario's kind of file system, or ""
	stores map[string]*servers.ObjectStore
	// arrived counts the messages that consumers have taken.
	arrived atomic.Int64
	// atStep, if set, is called with each command that a server has carried out, before the reply.
	atStep            atomic.Pointer[func(command string)]
	stopCh            chan struct{} // closed by close
	consumer, uploads sync.WaitGroup

	// places is written by the goroutine of the run, under mu.
	mu           sync.Mutex
	places       map[string]place
	destinations map[string]destination
	// consumed is what consumers have taken since the last collect.
	consumed map[string][]taken
	err      error
}

func newWorld(root string, s scenario) *world {
	w := &world{
		root: root, lazy: s.Lazy, disks: s.Disks, nodes: max(s.Nodes, 1), stopCh: make(chan struct{}),
		places: map[string]place{}, destinations: map[string]destination{}, consumed: map[string][]taken{},
	}
	w.consumer.Go(func() {
		tick := time.NewTicker(s.interval(consumeEvery))
		defer tick.Stop()
		for {
			select {
			case <-w.stopCh:
				return
			case <-tick.C:
				w.consume(false)
			}
		}
	})
	return w
}

func (w *world) close() {
	close(w.stopCh)
	w.consumer.Wait()
	w.uploads.Wait()
	for _, p := range w.places {
		p.close()
	}
}

func (w *world) step(command string) {
	if f := w.atStep.Load(); f != nil {
		(*f)(command)
	}
}

// open creates a place when it is first used. It returns nil for a queue, which is Fairlead's own.
func (w *world) open(name string) (p place, err error) {
	if p, ok := w.places[name]; ok {
		return p, nil
	}
	switch adapter := adapterOf(name); adapter {
	case "queue":
		return nil, nil
	case "file", "ftp", "sftp":
		p, err = w.newFolderOnDisk(name, adapter)
	case fragile, fragileBroker:
		p, err = newFolder(filepath.Join(w.root, name), "file", w.step)
	case "s3", "azureblob":
		p, err = newBucket(w.stores[adapter], filepath.Base(w.root)+"/"+name, w.step)
	case "imap":
		p, err = newMailbox()
	case "pop3":
		p, err = newMaildrop()
	case "nats":
		p, err = newBroker(filepath.Join(w.root, name))
	case "sql":
		p, err = newTable(filepath.Join(w.root, name, dataDir))
	case "http", "mllp":
		if isSender(name) {
			p, err = newSender(protocols[adapter], w.nodes)
		} else {
			p, err = newReceiver(protocols[adapter], isService(name), w.step)
		}
	case polledAPI:
		p, err = newListing(w.step)
	case "smtp":
		p, err = newMailServer(w.step)
	default:
		err = fmt.Errorf("no support for the adapter %q", adapter)
	}
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.places[name] = p
	return p, nil
}

// prepare creates the places of a deployment, and starts the consumers of its destinations.
func (w *world) prepare(d tree) error {
	for _, section := range []string{locations, ports} {
		for id := range get[tree](d, section) {
			at := text(d, section, id, "at")
			name := baseOf(at)
			p, err := w.open(name)
			if f, ok := p.(*folder); ok && text(d, section, id, "endpoint", "marker") != "" {
				err = f.addMarker()
			}
			if f, ok := p.(*folder); ok && err == nil && strings.Contains(at, "/") {
				err = errors.Join(os.MkdirAll(f.dir+sectionOf(at), 0o700), f.sync())
			}
			if err != nil {
				return err
			}
			if c, ok := p.(interface{ configure(endpoint tree) }); ok {
				c.configure(get[tree](d, section, id))
			}
			if dest, ok := p.(destination); ok && section == ports && !strings.Contains(name, storeRole) {
				w.mu.Lock()
				w.destinations[name] = dest
				w.mu.Unlock()
			}
		}
	}
	return nil
}

func (w *world) address(name string) tree {
	if b, ok := w.places[name].(*bucket); ok {
		return b.store.Properties(b.address, b.dir)
	}
	server := ""
	if p := w.places[baseOf(name)]; p != nil {
		server = p.server()
	}
	return addressOf(name, filepath.Join(w.root, baseOf(name), dataDir), server)
}

// consume lets the eager consumers take what has arrived, and with all the lazy ones too.
func (w *world) consume(all bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, d := range w.destinations {
		if !all && slices.Contains(w.lazy, name) {
			continue
		}
		got, err := d.take()
		if err != nil {
			w.err = fmt.Errorf("consume %s: %w", name, err)
		}
		for _, t := range got {
			w.consumed[name+t.section] = append(w.consumed[name+t.section], t)
		}
		w.arrived.Add(int64(len(got)))
	}
}

// collect returns what all consumers have taken since the last call.
func (w *world) collect() (map[string][]taken, error) {
	w.consume(true)
	w.mu.Lock()
	defer w.mu.Unlock()
	defer clear(w.consumed)
	return maps.Clone(w.consumed), w.err
}
