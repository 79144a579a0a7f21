// Package notice lets a step raise an alert about a doubtful message that it has accepted.
package notice

import (
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
)

// Lifetime is how long the alert lasts.
const Lifetime = time.Hour

// Latest holds a step's most recent alert. The zero value is ready for concurrent use.
type Latest struct {
	mu      sync.Mutex
	text    string
	expires time.Time
}

// Raise replaces the alert.
func (l *Latest) Raise(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = pastevent.Warning(time.Now(), text)
	l.expires = time.Now().Add(Lifetime)
}

// Warnings implements sdk.StepWarner.
func (l *Latest) Warnings(now time.Time) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.After(l.expires) {
		return nil
	}
	return []string{l.text}
}
