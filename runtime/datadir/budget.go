package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/contract/spooldir"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// maxHeadroom limits the space that a backlog leaves for messages in transit.
const maxHeadroom = 256 << 20

// ErrNoSpace means that a write does not fit in the disk budget.
var ErrNoSpace = reasons.Mark(reasons.NoSpace, errors.New("not enough disk space"))

// Class decides how early a store stops growing as the disk fills up.
type Class int

// The classes, from the first to stop to the last.
const (
	// History is data on which delivery does not depend.
	History Class = iota
	// Backlog is data that can stay for long. It leaves the space that is needed to deliver it.
	Backlog
	// Transit is the content of messages in flight. It leaves only the ledger's reserve.
	Transit
)

// limit returns how much a store may hold. pool is the free space plus what the store holds now.
//
// Messages always get a part of the pool, so that small ones keep flowing on a disk that other
// programs have almost filled.
func (c Class) limit(pool, reserve int64) int64 {
	headroom := min(pool/4, maxHeadroom)
	switch c {
	case History:
		return pool - reserve - 2*headroom
	case Backlog:
		return max(pool-reserve-headroom, pool/4)
	default:
		return spooldir.Limit(pool, reserve)
	}
}

// Budget shares a disk's free space among a node's stores, and keeps a reserve for the ledger. It
// measures the disk at every decision, so it also accounts for other processes. Safe for concurrent
// use. A nil Budget, or one whose disk reports no size, allows everything.
type Budget struct {
	dir       string
	space     func(dir string) (free, total uint64, ok bool)
	hasLedger bool

	mu     sync.Mutex
	claims map[*Claim]struct{}
}

// NewBudget returns the budget of the disk with dir and the ledger. space is normally [Space].
func NewBudget(dir string, space func(dir string) (free, total uint64, ok bool)) *Budget {
	return &Budget{dir: dir, space: space, hasLedger: true, claims: map[*Claim]struct{}{}}
}

// For returns the budget of a store's directory. That is b, unless the directory is on another
// file system.
func (b *Budget) For(dir string) *Budget {
	if b == nil || !onDifferentDisks(b.dir, dir) {
		return b
	}
	return &Budget{dir: dir, space: b.space, claims: map[*Claim]struct{}{}}
}

// Limit returns the size, up to want, that a store may have if it holds used bytes now, including
// its claims. The result is less than used if the store is over its share.
func (b *Budget) Limit(c Class, used, want int64) int64 {
	if b == nil {
		return want
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.limitLocked(c, used, want)
}

func (b *Budget) limitLocked(c Class, used, want int64) int64 {
	pool := used
	for claim := range b.claims {
		pool -= claim.size
	}
	free, reserve, known := b.measure()
	if !known || c.limit(pool+free, reserve) >= want {
		return want
	}
	// Claimed bytes that are already on the disk were subtracted twice. Counting them takes a while,
	// so the disk is measured again afterward.
	for claim := range b.claims {
		pool += min(Usage(claim.dir), claim.size)
	}
	free, reserve, _ = b.measure()
	return min(max(c.limit(pool+free, reserve), 0), want)
}

func (b *Budget) measure() (free, reserve int64, known bool) {
	available, total, known := b.space(b.dir)
	if b.hasLedger {
		reserve = spooldir.Reserve(total)
	}
	return int64(available), reserve, known
}

// IsInReserve reports whether less than the ledger's reserve is free.
func (b *Budget) IsInReserve() bool {
	if b == nil {
		return false
	}
	free, reserve, known := b.measure()
	return known && free < reserve
}

// Claim is space that is promised to files that are being written.
type Claim struct {
	budget *Budget
	dir    string
	size   int64
}

// Claim sets size bytes aside for new files in dir, for a store that holds used bytes. It fails
// with [ErrNoSpace].
func (b *Budget) Claim(c Class, used, size int64, dir string) (*Claim, error) {
	if b == nil || size == 0 {
		return nil, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.limitLocked(c, used, used+size) < used+size {
		return nil, NoSpace(size, b.dir)
	}
	claim := &Claim{budget: b, dir: dir, size: size}
	b.claims[claim] = struct{}{}
	return claim, nil
}

// Release ends the claim once its files are complete or deleted. It does nothing on nil.
func (c *Claim) Release() {
	if c == nil {
		return
	}
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	delete(c.budget.claims, c)
}

// NoSpace returns an [ErrNoSpace] for size bytes in dir. It omits the free space, so that an alert
// keeps its text from one attempt to the next.
func NoSpace(size int64, dir string) error {
	return fmt.Errorf("%w for %s in %s; free up space or enlarge the disk", ErrNoSpace, humanize.Bytes(float64(size)), dir)
}

// Space returns how many bytes this process may still write to dir, and the size of its file
// system. ok is false if that is unknown.
func Space(dir string) (free, total uint64, ok bool) { return spooldir.Space(dir) }

// Usage returns the size of the files below dir. It skips those that it cannot read.
func Usage(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
