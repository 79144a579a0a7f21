package adapters

import (
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
)

// objectBacklog is small, because each object costs the servers several requests.
const objectBacklog = 20

// serveObjects returns a function that makes a directory on an object server one end of a flow, and
// returns the endpoint's properties.
func serveObjects(t testing.TB, adapter string) func(f *eagerFlow, source bool) string {
	store := servers.StartObjectStore(t, adapter)
	return func(f *eagerFlow, source bool) string {
		f.backlog = objectBacklog
		f.objects = func() []string {
			keys, err := store.List(f.name)
			if err != nil {
				t.Fatal(err)
			}
			return keys
		}
		if source {
			f.put = func(name string, content []byte) error { return store.Put(f.name+"/"+name, content) }
			return store.Endpoint(store.Address(0), f.name)
		}
		return store.Endpoint(store.StartProxy(t, store.EagerConsumer(func(key string, content []byte, err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.record(key, content, err)
		})), f.name)
	}
}
