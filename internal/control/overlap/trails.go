package overlap

import (
	"fmt"
	"path"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

const (
	// maxPasses is how often a message and its copies may go through one port of a loop. A flow may
	// write for itself on purpose, as when it unpacks an archive that contains another.
	maxPasses = 2
	// maxTrails limits the number of copies that Trails remembers.
	maxTrails = 100_000
)

// Trails stops the messages of flows that read their own output. It recognizes the copies that ports
// make: a file by its path, and a queued message or a batch by its ID. The zero value is ready, and
// is safe for concurrent use.
type Trails struct {
	mu     sync.Mutex
	byCopy map[copyID]trail
}

// Item is what a location has read from its source.
type Item struct {
	Location   string
	Properties map[string]string
}

// copyID identifies a port's output. source is set only for a file, because IDs are unique by themselves.
type copyID struct{ source, name string }

func fileAt(source, name string) copyID {
	return copyID{source, path.Clean("/" + localpath.Fold(name))}
}

// trail is the history of a copy.
type trail struct {
	// ports made the copy and its ancestors.
	ports []string
	// modified is a file's time: the one that its port gave it, or else the one with which it was
	// first read. A file with another time at the same path was written by someone else.
	modified string
}

// Check returns an error if an item must not go to these ports, because its loop is certain or
// because it has been through one of them maxPasses times.
func (t *Trails) Check(flows *Flows, item Item, ports []string) error {
	loop, inLoop := flows.LoopOf(item.Location)
	if !inLoop {
		return nil
	}
	if loop.Certain {
		return fmt.Errorf("%s; %s", loop.Problem(), LoopRemedy)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	passes := map[string]int{}
	for _, port := range t.portsLocked(flows, item) {
		passes[port]++
	}
	for _, port := range ports {
		if passes[port] >= maxPasses {
			return fmt.Errorf("the flow reads its own output: this message has come back %d times through port %s; %s", passes[port], port, LoopRemedy)
		}
	}
	return nil
}

// Sending records the delivery ID under which a port is about to send an item. A queue can deliver
// the copy before the port replies.
func (t *Trails) Sending(flows *Flows, item Item, port, deliveryID string) {
	if h, ok := flows.hopThrough(item.Location, port); ok && !h.to.Rules.Files {
		t.extend(flows, item, port, copyID{name: deliveryID}, "")
	}
}

// Wrote records where a port has stored an item.
func (t *Trails) Wrote(flows *Flows, item Item, port, written string) {
	h, ok := flows.hopThrough(item.Location, port)
	if !ok {
		return
	}
	if h.port.Batches && port == h.port.Name {
		t.extend(flows, item, port, copyID{name: written}, "")
		return
	}
	modified := ""
	if h.to.mirrors(h.port) { // the copy may never be read
		modified = item.Properties[h.from.Adapter+".modified"]
	}
	t.extend(flows, item, port, fileAt(h.port.Source, written), modified)
}

// extend gives a copy the trail of its original, followed by the port that made it.
func (t *Trails) extend(flows *Flows, original Item, port string, id copyID, modified string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ports := slices.Concat(t.portsLocked(flows, original), []string{port})
	isFile := id.source != ""
	if !isFile && len(t.byCopy[id].ports) >= len(ports) {
		return // a batch has the longest trail of its members
	}
	if t.byCopy == nil {
		t.byCopy = map[copyID]trail{}
	}
	// Evicting at random leaves some trails intact, however many messages are circulating.
	for other := range t.byCopy {
		if len(t.byCopy) < maxTrails {
			break
		}
		delete(t.byCopy, other)
	}
	t.byCopy[id] = trail{ports: ports, modified: modified}
}

// portsLocked returns the ports through which an item has come.
func (t *Trails) portsLocked(flows *Flows, item Item) []string {
	if _, isBatch := flows.batches[item.Location]; isBatch {
		return t.byCopy[copyID{name: batchconfig.WrittenPrefix + item.Properties["batch.id"]}].ports
	}
	from := flows.hops[item.Location][0].from
	property := func(name string) string { return item.Properties[from.Adapter+"."+name] }
	if !from.Rules.Files {
		return t.byCopy[copyID{name: property("message_id")}].ports
	}
	id := fileAt(from.Source, from.directory()+"/"+property("path"))
	found, ok := t.byCopy[id]
	if !ok {
		return nil
	}
	if found.modified == "" {
		found.modified = property("modified")
		t.byCopy[id] = found
	}
	if found.modified != property("modified") {
		return nil
	}
	return found.ports
}
