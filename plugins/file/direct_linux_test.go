package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sendPieces writes a spool file with the content, and sends pieces of these sizes to a new file.
func sendPieces(t *testing.T, content []byte, pieces []int64) (path string, sent int64) {
	t.Helper()
	spooled, path := filepath.Join(t.TempDir(), "spooled"), filepath.Join(t.TempDir(), "sent")
	if err := os.WriteFile(spooled, content, fileMode); err != nil {
		t.Fatal(err)
	}
	from, err := os.Open(spooled)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	to, err := newTarget(filepath.Dir(path), quiet.Log).Create(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range pieces {
		n, err := io.Copy(to, io.LimitReader(from, size))
		if sent += n; err != nil {
			t.Fatal(err)
		}
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	return path, sent
}

func TestChunkSizeDoesNotAffectContent(t *testing.T) {
	content := noise(2*writeBackEvery + directUnit + 5)
	all := int64(len(content))
	for name, pieces := range map[string][]int64{
		"at once":                     {all},
		"whole units, then the rest":  {directUnit, 3 * directUnit, all - 4*directUnit},
		"a piece that ends in a unit": {directUnit + 1, all - directUnit - 1},
		"back at the end of a unit":   {7, directUnit - 7, all - directUnit},
		"more than the spool has":     {writeBackEvery, 4 * writeBackEvery},
	} {
		t.Run(name, func(t *testing.T) {
			path, sent := sendPieces(t, content, pieces)
			got, err := os.ReadFile(path)
			if err != nil || sent != all || !bytes.Equal(got, content) {
				t.Errorf("%d bytes were sent and %d are there (%v), want the same %d", sent, len(got), err, all)
			}
		})
	}
}

func TestLargeFileBypassesPageCache(t *testing.T) {
	const size = 2 * writeBackEvery
	path, _ := sendPieces(t, noise(size), []int64{size})
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if !supportsDirectIO(f) {
		t.Skip("the temporary directory is not on ext4 or XFS")
	}
	pages, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(pages)
	cached := make([]byte, size/os.Getpagesize())
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&pages[0])), size, uintptr(unsafe.Pointer(&cached[0]))); errno != 0 {
		t.Fatal(errno)
	}
	if n := bytes.Count(cached, []byte{1}); n > len(cached)/2 {
		t.Errorf("%d of the file's %d pages are in the cache", n, len(cached))
	}
}
