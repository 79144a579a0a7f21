// Package repeats keeps an overwritten EDI or HL7 value from surviving in its element's other
// repetitions.
//
// The convert step puts further repetitions under a key such as PID_13_more. A program that hides
// PID_13_1 may not know of that key, and would pass it on. Steps that run a program therefore compare
// its input with its output, which also covers flows that deliver the JSON or XML itself.
package repeats

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

// Guard checks the output of one run of a program. A nil Guard accepts any output.
type Guard struct {
	// firstValues has the first repetition's values that were read beside each column.
	firstValues map[column]map[digest]bool
	// firstSizes has the lowest number of values in the first repetition, by the digest of the others.
	firstSizes map[digest]int
}

// column is the values that one key has in an element's further repetitions.
type column struct {
	key    string
	values digest
}

// NewGuard reads a step's input, and the request that it answers. It returns nil unless the message
// has repetitions that its flow did not declare.
func NewGuard(in *sdk.StepInput) *Guard {
	if in.Context[itemcontext.UndeclaredRepeats] == "" {
		return nil
	}
	g := &Guard{firstValues: map[column]map[digest]bool{}, firstSizes: map[digest]int{}}
	for ; in != nil; in = in.Request() {
		scan(io.NewSectionReader(in.Content, 0, in.Content.Size()), g.record)
	}
	return g
}

func (g *Guard) record(e element) {
	for key, values := range e.others {
		c := column{key, values}
		if g.firstValues[c] == nil {
			g.firstValues[c] = map[digest]bool{}
		}
		g.firstValues[c][e.first[key]] = true
	}
	others := e.others.digest()
	if size, ok := g.firstSizes[others]; !ok || len(e.first) < size {
		g.firstSizes[others] = len(e.first)
	}
}

// leaks reports whether a value was changed or removed only in the first repetition.
func (g *Guard) leaks(e element) bool {
	for key, values := range e.others {
		read, unchanged := g.firstValues[column{key, values}]
		if unchanged && !read[e.first[key]] {
			return true
		}
	}
	// A program that clears a whole element also means the components that only the others have.
	return len(e.first) < g.firstSizes[e.others.digest()]
}

func (g *Guard) check(output io.Reader) error {
	leaking := map[string]bool{}
	scan(output, func(e element) {
		if g.leaks(e) {
			leaking[e.name] = true
		}
	})
	if len(leaking) == 0 {
		return nil
	}
	name := slices.Min(slices.Collect(maps.Keys(leaking)))
	return fmt.Errorf("the program changed the first repetition of %s, but passed on the others in %[1]s%s; "+
		"change or delete them too, or set other_repeats: array on the convert step if they may stay", name, suffix)
}

// CheckFile checks the output in a file.
func (g *Guard) CheckFile(path string) error {
	if g == nil {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return program.SpoolError(err)
	}
	defer f.Close()
	return g.check(f)
}

// CheckStream checks the output that run writes. An error from run takes precedence.
func (g *Guard) CheckStream(run func(output io.Writer) error) error {
	if g == nil {
		return run(io.Discard)
	}
	r, w := io.Pipe()
	defer w.Close()
	result := make(chan error, 1)
	go func() {
		result <- g.check(r)
		_, _ = io.Copy(io.Discard, r) // the check may stop early, which must not block run
	}()
	if err := run(w); err != nil {
		return err
	}
	w.Close()
	return <-result
}
