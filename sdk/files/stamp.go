package files

import (
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

// Copy programs preserve modification times, and some servers report none. A file with the listed
// size and time may therefore not be the file that was read. If there is a sign of that, the file
// is read again and compared before it is deleted or moved.

// Stamped is an [fs.FileInfo] with more evidence of change than a size and a modification time.
type Stamped interface {
	fs.FileInfo
	// Stamp returns a value that changes when the file is written or replaced, such as its change
	// time, or 0 if there is none. It may also change for other reasons.
	Stamp() uint64
}

func stampOf(info fs.FileInfo) uint64 {
	if s, ok := info.(Stamped); ok {
		return s.Stamp()
	}
	return localStamp(info)
}

const (
	// compareMax and compareTime limit how much of a file is compared, so that Settle stays within
	// its timeout: at most what the first read got in that time.
	compareMax  = 64 << 20
	compareTime = 10 * time.Second
	// comparedFor is how long a partial comparison stays valid. It exceeds the delay between two
	// attempts to settle.
	comparedFor = 2 * time.Minute
	// trustedFor is how long after a read the size and time are enough evidence on a server without
	// stamps. A message that has waited longer gave the writer time to replace its file.
	trustedFor = 10 * time.Second
	// readsMax limits the number of remembered reads. Some files are never settled.
	readsMax = 100_000
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// digest summarizes the first compareMax bytes written to it.
type digest struct {
	length int64
	crc    uint32
}

// Write implements [io.Writer].
func (d *digest) Write(p []byte) (int, error) {
	head := p[:min(int64(len(p)), compareMax-d.length)]
	d.crc = crc32.Update(d.crc, castagnoli, head)
	d.length += int64(len(head))
	return len(p), nil
}

// completedRead describes a file that was read and has not been settled.
type completedRead struct {
	stamp   uint64 // from the listing, which precedes the read
	content digest
	ended   time.Time
	// partial means that content covers only the start of the file. Aborting a transfer costs an FTP
	// client its connection, so the removal needs a second attempt, which must not compare again.
	partial  bool
	compared time.Time
}

// isCurrent reports whether the file's attributes are enough evidence that it is what was read.
func (r completedRead) isCurrent(l listed, info fs.FileInfo) bool {
	if r.stamp != 0 {
		return r.stamp == stampOf(info)
	}
	return !l.modified.IsZero() && (r.partial || time.Since(r.ended) < trustedFor)
}

// limit returns the number of bytes to compare.
func (r completedRead) limit() int64 {
	if r.partial {
		return r.content.length
	}
	return compareMax
}

// record adds what was just read to the file's digest.
func (r *fileReader) record(p []byte) {
	if r.digest.length == 0 {
		r.firstRead = time.Now()
	}
	if time.Since(r.firstRead) < compareTime {
		_, _ = r.digest.Write(p) // never fails
	}
}

// remember stores the digest of a file that was read completely.
func (r *fileReader) remember() {
	partial := r.digest.length < r.n || r.n == compareMax
	r.source.reads.Add(r.source.versioned(r.listed), completedRead{stamp: r.listed.stamp, content: *r.digest, partial: partial, ended: time.Now()})
}

// readCache holds completed reads by file version. An entry outlives a Settle that finds other
// content, because that call may be repeated.
type readCache = lru.Cache[string, completedRead]

func newReadCache() *readCache {
	cache, _ := lru.New[string, completedRead](readsMax) // fails only for a size below 1
	return cache
}

// needsDigest reports whether Settle may have to compare the file's content. A kept file is never
// removed, and no writer uses the name of a claimed one.
func (s *source) needsDigest() bool {
	return s.Taking.AfterDelivery != AfterKeep && !s.Taking.Claim
}

// sameContent returns [sdk.Gone] if a file with the listed size and time differs from what this
// process read. info holds the file's current attributes.
func (s *source) sameContent(ctx context.Context, l listed, info fs.FileInfo) error {
	read, known := s.reads.Peek(s.versioned(l))
	current := !s.AlwaysCompare && read.isCurrent(l, info)
	trusted := current || time.Since(read.compared) < comparedFor
	if !known || trusted {
		return nil
	}
	now, err := s.digestOf(ctx, l, read.limit())
	switch {
	case err != nil && read.stamp == 0 && isRefusal(err) && !sdk.IsBusy(err):
		return nil // some mailbox servers allow only one download
	case err != nil:
		return fmt.Errorf("compare %q with what was delivered: %w", Text(l.name), err)
	case now != read.content:
		return sdk.Gone(fmt.Errorf("file %q has changed since it was read, although it is listed with the same size and time", Text(l.name)))
	case read.partial:
		read.compared = time.Now()
		s.reads.Add(s.versioned(l), read)
	}
	return nil
}

func (s *source) digestOf(ctx context.Context, l listed, limit int64) (d digest, err error) {
	file, err := openSized(ctx, s.server, s.path(l), 0, l.size)
	if err != nil {
		return d, err
	}
	_, err = io.Copy(&d, io.LimitReader(file, limit))
	// Closing aborts the transfer of a longer file, which some servers report as an error.
	if closeErr := file.Close(); err == nil && d.length < limit {
		err = closeErr
	}
	return d, err
}
