package netns

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

const (
	// everyItem is the pause between two files.
	everyItem = 40 * time.Millisecond
	// One file in bigEvery has bigSize, which is large enough to be spooled.
	bigEvery, bigSize = 400, 5 << 20
	// maxBacklog pauses the traffic. A busy machine delivers more slowly than files are added, and
	// would never catch up.
	maxBacklog = 150
)

// traffic keeps adding files to the source until it is stopped.
type traffic struct {
	server *ftpServer
	cancel context.CancelFunc
	done   chan struct{}

	mu    sync.Mutex
	items []cluster.Item
	err   error
}

func startTraffic(t *testing.T, s *ftpServer, rng *rand.Rand) *traffic {
	ctx, cancel := context.WithCancel(t.Context())
	f := &traffic{server: s, cancel: cancel, done: make(chan struct{})}
	seeds := [2]uint64{rng.Uint64(), rng.Uint64()}
	go f.feed(ctx, rand.New(rand.NewPCG(seeds[0], seeds[1])))
	t.Cleanup(func() { f.stop() })
	return f
}

func (f *traffic) feed(ctx context.Context, rng *rand.Rand) {
	defer close(f.done)
	tick := time.NewTicker(everyItem)
	defer tick.Stop()
	for n := 0; ; n++ {
		item := newItem(n, rng)
		// Record the item before creating it, so that every arrival is known.
		f.mu.Lock()
		f.items = append(f.items, item)
		f.mu.Unlock()
		if err := f.server.put(item); err != nil {
			f.mu.Lock()
			f.err = fmt.Errorf("put %s: %w", item.Name, err)
			f.mu.Unlock()
			return
		}
		for full := true; full; full = f.backlog() >= maxBacklog {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	}
}

// backlog returns the number of files at the source.
func (f *traffic) backlog() int {
	files, _ := os.ReadDir(f.server.folder("out")) // put reports a missing directory
	return len(files)
}

// newItem generates a file with unique content.
func newItem(n int, rng *rand.Rand) cluster.Item {
	size := rng.IntN(8 << 10)
	if n%bigEvery == bigEvery/2 {
		size = bigSize
	}
	name := fmt.Sprintf("item-%06d.edi", n)
	content := make([]byte, size)
	for i := range content {
		content[i] = byte(rng.Uint32())
	}
	return cluster.Item{Name: name, Content: append([]byte(name+"\n"), content...)}
}

// stop stops the traffic and returns all items that it created.
func (f *traffic) stop() ([]cluster.Item, error) {
	f.cancel()
	<-f.done
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.items, f.err
}

// next returns the name of a file that will be created after this call.
func (f *traffic) next() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return fmt.Sprintf("item-%06d.edi", len(f.items))
}
