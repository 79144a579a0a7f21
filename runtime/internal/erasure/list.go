// Package erasure removes the content and properties of messages from every node.
//
// An erasure is a list of message IDs. Each node stores all erasures until those messages have expired, and
// fetches the ones that it lacks from the others. It applies them all again whenever it gets another, and
// whenever it starts. That one rule covers a crash, a node that was down, and an upgrade.
package erasure

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure/erasurepb"
)

// digest is the SHA-256 of an encoded erasure, and the name of its file.
type digest = [sha256.Size]byte

// List holds the erasures that a node knows. Safe for concurrent use.
type List struct {
	dir      string
	messages atomic.Pointer[map[string]bool]

	mu       sync.Mutex
	erasures map[digest]*erasurepb.Erasure
	added    int // the number of erasures so far, including those that have expired since
}

// Open reads the erasures in dir. It skips a damaged one, which the node then fetches again.
func Open(dir string, log *slog.Logger) (*List, error) {
	l := &List{dir: dir, erasures: map[digest]*erasurepb.Erasure{}}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		path, e := filepath.Join(dir, entry.Name()), &erasurepb.Erasure{}
		data, err := os.ReadFile(path)
		if sum := sha256.Sum256(data); err == nil && path == l.path(sum) && proto.Unmarshal(data, e) == nil {
			l.erasures[sum] = e
			l.added++
		} else {
			log.Warn("skipping a damaged list of erased messages; check the disk, and delete the file", "file", path)
		}
	}
	l.indexLocked()
	return l, nil
}

func (l *List) path(sum digest) string { return filepath.Join(l.dir, hex.EncodeToString(sum[:])) }

// Messages returns the IDs of all erased messages. It never blocks, and the result never changes.
func (l *List) Messages() map[string]bool { return *l.messages.Load() }

func (l *List) indexLocked() {
	messages := map[string]bool{}
	for _, e := range l.erasures {
		for _, id := range e.GetMessages() {
			messages[id] = true
		}
	}
	l.messages.Store(&messages)
}

// add stores an encoded erasure durably.
func (l *List) add(data []byte) error {
	sum, e := sha256.Sum256(data), &erasurepb.Erasure{}
	if err := proto.Unmarshal(data, e); err != nil {
		return fmt.Errorf("decode an erasure: %w", err)
	}
	if err := durable.MkdirAll(l.dir, 0o700); err != nil {
		return err
	}
	if err := durable.Replace(l.path(sum), data); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.erasures[sum] == nil {
		l.erasures[sum] = e
		l.added++
		l.indexLocked()
	}
	return nil
}

// version changes with every new erasure. It is 0 if there has been none.
func (l *List) version() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.added
}

func (l *List) digests() (all [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for sum := range l.erasures {
		all = append(all, sum[:])
	}
	return all
}

// next returns an encoded erasure that is not among the known ones, or nil.
func (l *List) next(known [][]byte) ([]byte, error) {
	l.mu.Lock()
	others := maps.Clone(l.erasures)
	l.mu.Unlock()
	for _, sum := range known {
		if len(sum) == sha256.Size {
			delete(others, digest(sum))
		}
	}
	for _, e := range others {
		return proto.Marshal(e)
	}
	return nil, nil
}

// expire forgets the erasures whose messages have expired.
func (l *List) expire(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.erasures)
	for sum, e := range l.erasures {
		if e.GetExpires() < now.Unix() {
			delete(l.erasures, sum)
			_ = os.Remove(l.path(sum)) // the next start tries again
		}
	}
	if len(l.erasures) < before {
		l.indexLocked()
	}
}
