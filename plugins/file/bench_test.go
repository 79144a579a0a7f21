//go:build unix

package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// BenchmarkSend sends many small files from several goroutines. It alternates between the sink,
// a plain write without sync, and a plain durable sequence (write, fsync, rename, directory
// fsync), and reports ratios of the medians.
func BenchmarkSend(b *testing.B) {
	const files, size = 1000, 10 << 10
	content := noise(size)
	for _, senders := range []int{1, 4, 16, 64} {
		b.Run(fmt.Sprintf("%d at once", senders), func(b *testing.B) {
			var unsynced, durable, ours []time.Duration
			for b.Loop() {
				unsynced = append(unsynced, sendAll(b, files, senders, writeOnly(b, content)))
				durable = append(durable, sendAll(b, files, senders, writeDurably(b, content)))
				ours = append(ours, sendAll(b, files, senders, writeBySink(b, string(content))))
			}
			b.ReportMetric(files/median(unsynced).Seconds(), "unsynced-files/s")
			b.ReportMetric(files/median(durable).Seconds(), "durable-files/s")
			b.ReportMetric(files/median(ours).Seconds(), "files/s")
			b.ReportMetric(median(durable).Seconds()/median(ours).Seconds(), "ratio-to-durable")
			b.ReportMetric(median(unsynced).Seconds()/median(ours).Seconds(), "ratio-to-unsynced")
		})
	}
}

func median(all []time.Duration) time.Duration {
	sorted := slices.Sorted(slices.Values(all))
	return sorted[len(sorted)/2]
}

func sendAll(b *testing.B, files, senders int, send func(i int) error) time.Duration {
	var next atomic.Int64
	var wg sync.WaitGroup
	began := time.Now()
	for range senders {
		wg.Go(func() {
			for i := int(next.Add(1)); i <= files; i = int(next.Add(1)) {
				if err := send(i); err != nil {
					b.Error(err)
				}
			}
		})
	}
	wg.Wait()
	return time.Since(began)
}

func writeOnly(b *testing.B, content []byte) func(int) error {
	dir := b.TempDir()
	return func(i int) error { return os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), content, fileMode) }
}

func writeDurably(b *testing.B, content []byte) func(int) error {
	dir := b.TempDir()
	return func(i int) error {
		f, err := os.Create(filepath.Join(dir, fmt.Sprint(i, ".part")))
		if err != nil {
			return err
		}
		defer f.Close()
		if _, err := f.Write(content); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		if err := os.Rename(f.Name(), filepath.Join(dir, fmt.Sprint(i))); err != nil {
			return err
		}
		return syncPath(dir)
	}
}

func writeBySink(b *testing.B, content string) func(int) error {
	s := newSink(b, b.TempDir(), map[string]any{"name": "{{ftp.name}}"})
	return func(i int) error {
		return s.Send(b.Context(), message(newID(b), fmt.Sprint(i), content))
	}
}

// BenchmarkCopyLarge copies a large, freshly written file and syncs the copy. It alternates
// between io.Copy and the sink's copy from the spool, both with a checksum, and the sink's
// buffered and zero-copy paths for content that is still growing (see sharesBlocks).
func BenchmarkCopyLarge(b *testing.B) {
	const size = 256 << 20
	from, content := filepath.Join(b.TempDir(), "spooled"), noise(size)
	to := filepath.Join(b.TempDir(), "sent")
	bySink := func(copying func(to io.Writer, from *os.File) error) func(*os.File) error {
		return func(in *os.File) error {
			w, err := newTarget(filepath.Dir(to), quiet.Log).Create(b.Context(), to)
			if err != nil {
				return err
			}
			return errors.Join(copying(w, in), w.Close())
		}
	}
	buffered := func(to io.Writer, from io.Reader) error {
		_, err := io.CopyBuffer(struct{ io.Writer }{to}, from, make([]byte, copyPiece))
		return err
	}
	ways := map[string]func(from *os.File) error{
		"io.Copy": func(in *os.File) error {
			f, err := os.Create(to)
			if err != nil {
				return err
			}
			_, err = io.Copy(f, io.TeeReader(in, files.NewSums()))
			return errors.Join(err, f.Sync(), f.Close())
		},
		"sink":     bySink(func(to io.Writer, from *os.File) error { return buffered(to, io.TeeReader(from, files.NewSums())) }),
		"buffered": bySink(func(to io.Writer, from *os.File) error { return buffered(to, struct{ io.Reader }{from}) }),
		"growing": bySink(func(to io.Writer, from *os.File) error {
			for range size / writeBackEvery {
				if _, err := io.Copy(to, io.LimitReader(from, writeBackEvery)); err != nil {
					return err
				}
			}
			return nil
		}),
	}
	names := slices.Sorted(maps.Keys(ways))
	took, busy := map[string][]time.Duration{}, map[string][]time.Duration{}
	for round := 0; b.Loop(); round++ {
		for i := range names {
			name := names[(i+round)%len(names)] // rotate the order, because disks slow down after a burst
			if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
				b.Fatal(err)
			}
			syscall.Sync() // each variant pays only for its own writes
			if err := os.WriteFile(from, content, fileMode); err != nil {
				b.Fatal(err)
			}
			wall, cpu := copyLarge(b, from, ways[name])
			took[name], busy[name] = append(took[name], wall), append(busy[name], cpu)
		}
	}
	for _, name := range names {
		b.ReportMetric(size>>20/median(took[name]).Seconds(), name+"-MiB/s")
		b.ReportMetric(float64(median(busy[name]).Milliseconds()), name+"-cpu-ms")
	}
}

func copyLarge(b *testing.B, from string, run func(*os.File) error) (took, busy time.Duration) {
	in, err := os.Open(from)
	if err != nil {
		b.Fatal(err)
	}
	defer in.Close()
	began, before := time.Now(), processorTime(b)
	if err := run(in); err != nil {
		b.Fatal(err)
	}
	return time.Since(began), processorTime(b) - before
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkListLarge lists a directory of 100,000 files. It alternates between the source and a
// plain directory read with a stat of each matching file.
func BenchmarkListLarge(b *testing.B) {
	const files = 100_000
	dir := b.TempDir()
	for i := range files {
		write(b, dir, fmt.Sprintf("file-%06d", i), "")
	}
	for pattern, want := range map[string]int{"*": files, "file-000*": 1000} {
		b.Run(pattern, func(b *testing.B) {
			src := newSource(b, dir, map[string]any{"pattern": pattern})
			var plain, ours []time.Duration
			for b.Loop() {
				began := time.Now()
				if n := listPlainly(b, dir, pattern); n != want {
					b.Fatalf("%d files by the plain loop, want %d", n, want)
				}
				plain = append(plain, time.Since(began))
				began = time.Now()
				if n := len(list(b, src)); n != want {
					b.Fatalf("%d files, want %d", n, want)
				}
				ours = append(ours, time.Since(began))
			}
			b.ReportMetric(float64(median(plain).Milliseconds()), "plain-ms")
			b.ReportMetric(float64(median(ours).Milliseconds()), "ms")
			b.ReportMetric(median(plain).Seconds()/median(ours).Seconds(), "ratio")
		})
	}
}

func listPlainly(b *testing.B, dir, pattern string) (n int) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		b.Fatal(err)
	}
	for _, e := range entries {
		if ok, _ := filepath.Match(pattern, e.Name()); !ok {
			continue
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			n++
		}
	}
	return n
}
