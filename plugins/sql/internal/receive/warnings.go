package receive

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// warnings holds a location's warnings or notes by topic. Safe for concurrent use.
type warnings struct {
	show func(topic, text string)

	mu      sync.Mutex
	byTopic map[string]string
}

func newWarnings(show func(topic, text string)) *warnings {
	return &warnings{show: show, byTopic: map[string]string{}}
}

// newNotes combines the topics, because an endpoint has only one note.
func newNotes(show func(text string)) *warnings {
	w := newWarnings(nil)
	w.show = func(_, _ string) { show(strings.Join(slices.Sorted(maps.Values(w.byTopic)), "; also, ")) }
	return w
}

// set replaces the warning on a topic. An empty text clears it.
func (w *warnings) set(topic, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byTopic[topic] == text {
		return
	}
	if w.byTopic[topic] = text; text == "" {
		delete(w.byTopic, topic)
	}
	w.show(topic, text)
}
