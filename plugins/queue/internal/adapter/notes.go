package adapter

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// notes combines the warnings of a driver into the endpoint's one alert.
type notes struct {
	show func(text string)

	mu        sync.Mutex
	bySubject map[string]string
}

func newNotes(show func(text string)) *notes {
	return &notes{show: show, bySubject: map[string]string{}}
}

// set replaces the warning about one subject, such as a queue. An empty text clears it.
func (n *notes) set(subject, text string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.bySubject[subject] == text {
		return
	}
	if n.bySubject[subject] = text; text == "" {
		delete(n.bySubject, subject)
	}
	n.show(strings.Join(slices.Sorted(maps.Values(n.bySubject)), ". Also, "))
}

// examine runs an examination and adds the warnings that it caused.
func (n *notes) examine(ctx context.Context, e sdk.Examiner, x *sdk.Examination) error {
	err := e.Examine(ctx, x)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, text := range slices.Sorted(maps.Values(n.bySubject)) {
		x.Warn("%s", text)
	}
	return err
}

// amqpSource is a source whose examination includes the driver's warnings.
type amqpSource struct {
	*mq.Source
	notes *notes
}

// Examine implements sdk.Examiner.
func (s amqpSource) Examine(ctx context.Context, x *sdk.Examination) error {
	return s.notes.examine(ctx, s.Source, x)
}

// amqpSink is a sink whose examination includes the driver's warnings.
type amqpSink struct {
	*mq.Sink
	notes *notes
}

// Examine implements sdk.Examiner.
func (s amqpSink) Examine(ctx context.Context, x *sdk.Examination) error {
	return s.notes.examine(ctx, s.Sink, x)
}
