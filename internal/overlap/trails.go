package overlap

import (
	"fmt"
	"path"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/localpath"
)

// maxTrails limits the number of files that Trails remembers.
const maxTrails = 100_000

// Trails stops the messages of flows that read their own output. Where the settings leave that open,
// it follows the paths that ports report having written. The zero value is ready, and is safe for
// concurrent use.
type Trails struct {
	mu     sync.Mutex
	byFile map[file]trail
}

// file identifies a path on a server or disk.
type file struct{ source, path string }

func fileAt(source, name string) file {
	return file{source, path.Clean("/" + localpath.Fold(name))}
}

// trail is the history of a file that a port wrote.
type trail struct {
	// ports wrote the file and its ancestors, the latest last.
	ports []string
	// version is the size and time with which a location first read the file. Another version at
	// the same path was written by someone else.
	version string
}

// Check returns an error if a message that a location has read must not be sent. That is every
// message of a certain loop, and otherwise a file that has come through the same port twice. Once
// is not enough, because a flow may write a file for itself, as when it unpacks an archive.
func (t *Trails) Check(flows *Flows, location string, properties map[string]string) error {
	loop, inLoop := flows.LoopOf(location)
	if !inLoop {
		return nil
	}
	if loop.Certain {
		return fmt.Errorf("%s; %s", loop.Problem(), LoopRemedy)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	ports := t.portsLocked(flows.hops[location][0].from, properties)
	for i, port := range ports {
		if slices.Contains(ports[:i], port) {
			return fmt.Errorf("the flow reads its own output: this file has come back twice through port %s; %s", port, LoopRemedy)
		}
	}
	return nil
}

// Wrote records that a port has written one of a location's messages to a path.
func (t *Trails) Wrote(flows *Flows, location string, properties map[string]string, port, written string) {
	hops := flows.hops[location]
	i := slices.IndexFunc(hops, func(h hop) bool { return h.port.Name == port })
	if i < 0 {
		return // no location reads this port's output
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	ports := slices.Concat(t.portsLocked(hops[i].from, properties), []string{port})
	if t.byFile == nil {
		t.byFile = map[file]trail{}
	}
	// Evicting at random leaves some trails intact, however many files are circulating.
	for other := range t.byFile {
		if len(t.byFile) < maxTrails {
			break
		}
		delete(t.byFile, other)
	}
	t.byFile[fileAt(hops[i].port.Source, written)] = trail{ports: ports}
}

// portsLocked returns the ports through which a location's item has come.
func (t *Trails) portsLocked(from *reader, properties map[string]string) []string {
	name := properties[from.Adapter+".path"]
	if name == "" {
		return nil
	}
	key := fileAt(from.Source, from.directory()+"/"+name)
	found, ok := t.byFile[key]
	if !ok {
		return nil
	}
	version := properties[from.Adapter+".size"] + " " + properties[from.Adapter+".modified"]
	if found.version == "" {
		found.version = version
		t.byFile[key] = found
	}
	if found.version != version {
		return nil
	}
	return found.ports
}
