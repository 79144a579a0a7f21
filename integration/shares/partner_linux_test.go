package shares

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
)

// outageLimit is how long the partner and the consumer repeat a call that fails, or wait for a file.
const outageLimit = 5 * time.Minute

// numberedFile returns a file whose content is unique. A few files are large enough to be spooled.
func numberedFile(name string, n int) cluster.Item {
	lines := 20 + n%97
	if n%97 == 20 {
		lines = 20_000
	}
	return cluster.Item{Name: name, Content: bytes.Repeat(fmt.Appendf(nil, "%07d %s\n", n, name), lines)}
}

// uploader is a partner that repeats its calls through an outage.
type uploader struct {
	t      *testing.T
	share  *guest.Share
	client *guest.Client
}

func (u uploader) retry(call func() error) {
	if err := await.Poll(u.t.Context(), outageLimit, call); err != nil && u.t.Context().Err() == nil {
		u.t.Errorf("the partner's upload failed: %v", err)
	}
}

// inPlace writes a file under its final name, for 40 seconds.
func (u uploader) inPlace(folder string, f cluster.Item, pause time.Duration) {
	u.retry(func() error {
		return writeSlowly(u.client.Path(folder, f.Name), f.Content, 1+int(40*time.Second/pause), pause)
	})
}

// byRename writes a file under a hidden name and renames it, which replaces an earlier version.
func (u uploader) byRename(folder string, f cluster.Item) {
	hidden := ".upload-" + cluster.Hash(f.Content)[:16]
	u.retry(func() error { return os.WriteFile(u.client.Path(folder, hidden), f.Content, 0o644) })
	u.retry(func() error {
		if err := os.Rename(u.client.Path(folder, hidden), u.client.Path(folder, f.Name)); exists(u.share.Path(folder, hidden)) {
			return errors.Join(err, errors.New(hidden+" was not renamed"))
		}
		return nil // an error only means that the reply was lost
	})
}

// consumer moves each file that is not hidden from the folder out to the folder taken.
type consumer struct {
	t      *testing.T
	share  *guest.Share
	client *guest.Client
	// arrivals has a channel for each hash.
	arrivals sync.Map

	mu sync.Mutex
	// taken has each file with the content that it had when it was taken.
	taken  []cluster.Item
	copies map[string]int // by hash
}

func startConsumer(t *testing.T, s *guest.Share) *consumer {
	c := &consumer{t: t, share: s, client: s.Client(t, "consumer"), copies: map[string]int{}}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		await.Every(t.Context(), 200*time.Millisecond, time.Hour, func() bool {
			entries, _ := os.ReadDir(c.client.Path("out")) // fails during an outage
			for _, e := range entries {
				if !strings.HasPrefix(e.Name(), ".") {
					c.take(e.Name())
				}
			}
			return false
		})
	})
	return c
}

func (c *consumer) take(name string) {
	to := "taken/" + strconv.Itoa(len(c.files()))
	err := await.Poll(c.t.Context(), outageLimit, func() error {
		if exists(c.share.Path(to)) || !exists(c.share.Path("out", name)) {
			return nil // a reply was lost, or the listing was stale
		}
		return os.Rename(c.client.Path("out", name), c.client.Path(to))
	})
	if err != nil && c.t.Context().Err() == nil {
		c.t.Errorf("the consumer cannot take %s: %v", name, err)
	}
	if content, err := os.ReadFile(c.share.Path(to)); err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.taken = append(c.taken, cluster.Item{Name: name, Content: content})
		hash := cluster.Hash(content)
		if c.copies[hash]++; c.copies[hash] == 1 {
			close(c.arrival(hash))
		}
	}
}

func (c *consumer) files() []cluster.Item {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clip(c.taken)
}

// count returns how many copies of a file the consumer has taken.
func (c *consumer) count(f cluster.Item) int {
	hash := cluster.Hash(f.Content)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.copies[hash]
}

// await reports whether a file arrives in time.
func (c *consumer) await(f cluster.Item) bool {
	select {
	case <-c.arrival(cluster.Hash(f.Content)):
		return true
	case <-c.t.Context().Done():
	case <-time.After(outageLimit):
	}
	return false
}

// arrival returns a channel that is closed when the content first arrives.
func (c *consumer) arrival(hash string) chan struct{} {
	ch, _ := c.arrivals.LoadOrStore(hash, make(chan struct{}))
	return ch.(chan struct{})
}
