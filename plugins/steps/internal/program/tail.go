package program

import (
	"errors"
	"strings"
	"sync"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// TailBytes is how much of a program's error output goes into a reason.
const TailBytes = 1024

// Tail keeps the end of what is written to it. Safe for concurrent use.
type Tail struct {
	mu   sync.Mutex
	last []byte
	cut  bool
}

func (t *Tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cut = t.cut || len(t.last)+len(b) > TailBytes
	t.last = append(t.last, b[max(0, len(b)-TailBytes):]...)
	t.last = t.last[:copy(t.last, t.last[max(0, len(t.last)-TailBytes):])]
	return len(b), nil
}

// Explain returns an error with the given text, followed by the tail as one printable line.
func (t *Tail) Explain(text string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	last := string(t.last)
	if t.cut {
		// The node masks secrets in reasons, but would not recognize half of one.
		last = "..." + strings.TrimLeftFunc(last, func(r rune) bool { return !unicode.IsSpace(r) })
	}
	var lines []string
	for line := range strings.Lines(last) {
		if line = strings.TrimSpace(plaintext.Printable(line, ' ')); line != "" {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return errors.New(text)
	}
	return errors.New(text + ": " + strings.Join(lines, " | "))
}
