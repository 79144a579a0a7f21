package handler

import (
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

// checksumOnce returns the file's checksum, cached by file version.
func checksumOnce(f *os.File) (string, error) {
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
