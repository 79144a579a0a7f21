package overlap

import (
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

const (
	// maxPasses is how often a message and its copies may go through one port of a loop without an
	// alert. A flow may write for itself on purpose, as when it unpacks an archive that contains another.
	maxPasses = 2
	// warnFor is how long the alert outlasts a message's latest round.
	warnFor = 15 * time.Minute
	// maxTrails limits the number of copies that Trails remembers.
	maxTrails = 100_000
)

// Trails follows the messages of flows that read their own output. It recognizes the copies that ports
// make: a file by its path, and a queued message or a batch by its ID. The zero value is ready, and
// is safe for concurrent use.
type Trails struct {
	mu     sync.Mutex
	byCopy map[copyID]trail
	// returned has each location's latest message that exceeded maxPasses.
	returned map[string]sighting
}

type sighting struct {
	port string
	at   time.Time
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

func responseTo(messageID string) copyID { return copyID{name: "response " + messageID} }

// trail is the history of a copy.
type trail struct {
	// ports made the copy and its ancestors. Each is listed up to maxPasses times.
	ports []string
	// modified is a file's time: the one that its port gave it, or else the one with which it was
	// first read. A file with another time at the same path was written by someone else.
	modified string
}

// Check returns an error if an item is in a certain loop. Any other loop may be intended and end by
// itself, so an item that keeps coming back to these ports only causes a [Trails.Warning].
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
	earlier := t.portsLocked(flows, item)
	for _, port := range ports {
		if passes(earlier, port) < maxPasses {
			continue
		}
		if t.returned == nil {
			t.returned = map[string]sighting{}
		}
		t.returned[item.Location] = sighting{port, time.Now()}
	}
	return nil
}

func passes(ports []string, port string) (n int) {
	for _, p := range ports {
		if p == port {
			n++
		}
	}
	return n
}

// Warning returns the text of a location's alert, or "" if its messages are not circulating.
func (t *Trails) Warning(flows *Flows, location string) string {
	loop, inLoop := flows.LoopOf(location)
	if loop.Certain {
		return loop.Problem() + "; " + LoopRemedy
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	last := t.returned[location]
	if !inLoop || time.Since(last.at) > warnFor {
		delete(t.returned, location)
		return ""
	}
	return fmt.Sprintf("the flow reads its own output: a message keeps coming back through port %s, and is sent again each time; if that is not intended, %s", last.port, LoopRemedy)
}

// Sending records the delivery ID under which a port is about to send an item. A queue can deliver
// the copy before the port replies.
func (t *Trails) Sending(flows *Flows, item Item, port, deliveryID string) {
	if h, ok := flows.hopThrough(item.Location, port); ok && !h.to.Rules.Files {
		t.extend(flows, item, port, copyID{name: deliveryID}, "")
	}
}

// Responded records that a port's response to a message continues the item's trail.
func (t *Trails) Responded(flows *Flows, item Item, port, messageID string) {
	if flows.IsInLoop(item.Location) {
		t.extend(flows, item, port, responseTo(messageID), "")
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
	ports := t.portsLocked(flows, original)
	if passes(ports, port) < maxPasses {
		ports = append(slices.Clip(ports), port)
	}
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
	if request := item.Properties[itemcontext.ResponseOf]; request != "" {
		return t.byCopy[responseTo(request)].ports
	}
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
