package main

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// versionText identifies one version of a file. It omits the inode number because a key must be
// the same on every node, and on network file systems inode numbers differ between nodes and
// change after a remount.
func versionText(path string, size int64, modified time.Time) string {
	return fmt.Sprintf("%s:%d:%d", path, size, modified.UnixNano())
}

// escapePath encodes a path as valid UTF-8, keeping different paths different: invalid bytes,
// control characters and % become %XX. The encoding must never change, because the ledger
// identifies delivered files by keys that contain it.
func escapePath(p string) string {
	var b strings.Builder
	b.Grow(len(p))
	for i := 0; i < len(p); {
		r, n := utf8.DecodeRuneInString(p[i:])
		switch {
		case r == utf8.RuneError && n <= 1:
			fmt.Fprintf(&b, "%%%02X", p[i])
			n = 1
		case r == '%' || r < ' ' || r == 0x7f:
			fmt.Fprintf(&b, "%%%02X", r)
		default:
			b.WriteString(p[i : i+n])
		}
		i += n
	}
	return b.String()
}
