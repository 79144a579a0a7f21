// Package tooltest helps tests and benchmarks compare steps with other programs.
package tooltest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// Require skips the test with -short, or if a program is missing.
func Require(t testing.TB, programs ...string) {
	t.Helper()
	if testing.Short() {
		t.Skipf("needs %v", programs)
	}
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("needs %s: run integration/servers/install archivers gnupg", p)
		}
	}
}

// Run runs a program in dir and returns its standard output.
func Run(t testing.TB, dir string, stdin []byte, program string, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stdin, cmd.Stderr, cmd.Env = dir, bytes.NewReader(stdin), &stderr, append(os.Environ(), "LC_ALL=C.UTF-8")
	stdout, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, &stderr)
	}
	return stdout
}

// WriteFile creates a file and its directories under dir, and returns its path.
func WriteFile(t testing.TB, dir, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Payments returns at least size bytes of CSV records, the same on every call.
func Payments(size int) []byte {
	random, data := rand.New(rand.NewPCG(1, 2)), make([]byte, 0, size+128)
	for i := 0; len(data) < size; i++ {
		data = fmt.Appendf(data, "%08d,2026-%02d-%02d,DE89370400440%09d,Customer %d,%d.%02d,EUR,Invoice %d\n", i,
			1+random.IntN(12), 1+random.IntN(28), random.IntN(5000)*7919, random.IntN(5000), random.IntN(10000), random.IntN(100), 100000+i)
	}
	return data
}

// Compare alternates between a step and a program that gets input as its last argument. Both write
// to a file. size is the amount of unpacked data. It reports the median speeds, their ratio, and
// the ratio of the output sizes.
func Compare(b *testing.B, step *steptest.Step, input string, size int, program string, args ...string) {
	const rounds = 5
	var ours, theirs []float64
	var ourBytes, theirBytes int64
	output := filepath.Join(b.TempDir(), "output")
	for b.Loop() {
		for range rounds {
			start := time.Now()
			var err error
			if ourBytes, err = step.RunFile(b.Context(), input); err != nil {
				b.Fatal(err)
			}
			ours = append(ours, time.Since(start).Seconds())
			start = time.Now()
			theirBytes = runToFile(b, output, program, append(slices.Clip(args), input))
			theirs = append(theirs, time.Since(start).Seconds())
		}
	}
	b.ReportMetric(float64(size)/1e6/median(ours), "fairlead-MB/s")
	b.ReportMetric(float64(size)/1e6/median(theirs), program+"-MB/s")
	b.ReportMetric(median(theirs)/median(ours), "ratio-to-"+program)
	b.ReportMetric(float64(ourBytes)/float64(theirBytes), "size-ratio")
	b.ReportMetric(0, "ns/op") // not meaningful here
}

// runToFile creates and removes the output, as RunFile does, and returns its size.
func runToFile(b *testing.B, output, program string, args []string) int64 {
	f, err := os.Create(output)
	if err != nil {
		b.Fatal(err)
	}
	defer os.Remove(output)
	defer f.Close()
	cmd := exec.CommandContext(b.Context(), program, args...)
	cmd.Stdout = f
	if err := cmd.Run(); err != nil {
		b.Fatalf("%s: %v", program, err)
	}
	info, err := f.Stat()
	if err != nil {
		b.Fatal(err)
	}
	return info.Size()
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// WantFailure checks that err has failed the message, with a reason that contains each of want.
func WantFailure(t testing.TB, err error, want ...string) {
	t.Helper()
	if !errors.As(err, new(*steptest.Failure)) {
		t.Fatalf("got error %v, want a failed message with %q", err, want)
	}
	for _, w := range want {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("got error %q, want it to contain %q", err, w)
		}
	}
}
