// Package filesum computes the checksums of programs, and remembers them while a file is unchanged.
package filesum

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"
)

// fileVersion identifies a file's content without reading it. It relies on the inode's
// change time, which no program can set.
type fileVersion struct {
	device, inode uint64
	size          int64
	changed       time.Time
}

// stableFor is how long a file must be unchanged before its fileVersion is trusted, because two
// changes in quick succession can get the same timestamp.
const stableFor = 2 * time.Second

// maxVerified is the maximum number of cached checksums.
const maxVerified = 256

// verified caches computed checksums. Otherwise a node that starts a hundred processes would
// read the same file a hundred times.
var verified = struct {
	sync.Mutex
	sums map[fileVersion]string
}{sums: map[fileVersion]string{}}

// Of returns the file's SHA-256 in lowercase hex, cached by file version.
func Of(f *os.File) (string, error) {
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	v, ok := fileVersionOf(info)
	if !ok || time.Since(v.changed) < stableFor {
		return checksum(f)
	}
	verified.Lock()
	defer verified.Unlock() // held during the computation, because concurrent calls mostly need the same checksum
	if sum, known := verified.sums[v]; known {
		return sum, nil
	}
	sum, err := checksum(f)
	if err != nil {
		return "", err
	}
	if after, err := f.Stat(); err == nil && sameVersion(after, v) {
		if len(verified.sums) >= maxVerified {
			clear(verified.sums) // drops replaced files; files in use are added again
		}
		verified.sums[v] = sum
	}
	return sum, nil
}

func sameVersion(info fs.FileInfo, v fileVersion) bool {
	now, ok := fileVersionOf(info)
	return ok && now == v
}

// checksum returns the SHA-256 of the whole file, regardless of its current offset.
func checksum(f *os.File) (string, error) {
	h := sha256.New()
	if _, err := io.Copy(h, io.NewSectionReader(f, 0, 1<<62)); err != nil {
		return "", fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
