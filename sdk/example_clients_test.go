package sdk_test

import (
	"context"
	"io"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type memoryArchive struct{ documents sync.Map }

func (a *memoryArchive) Put(_ context.Context, id string, content io.Reader) error {
	data, err := io.ReadAll(content)
	a.documents.Store(id, string(data))
	return err
}

func (a *memoryArchive) Has(_ context.Context, id string) (bool, error) {
	_, found := a.documents.Load(id)
	return found, nil
}

func (*memoryArchive) Close() error { return nil }

func TestExampleProber(t *testing.T) {
	a := &memoryArchive{}
	newArchiveClient = func(_, _ string) archiveClient { return a }
	h := adaptertest.Start(t, archiveAdapter, adaptertest.Endpoint{Name: "out", Properties: map[string]any{"address": "a:1", "collection": "c"}})
	m := adaptertest.Message{ID: "m", Parts: []adaptertest.Part{{Content: []byte("order")}}}
	for _, want := range []sdk.Arrival{sdk.Absent, sdk.Arrived} {
		if got, err := h.Probe("out", m); got != want || err != nil {
			t.Errorf("probe: got %v, %v; want %v", got, err, want)
		}
		if err := h.Send("out", m); err != nil {
			t.Fatal(err)
		}
	}
	if got, _ := a.documents.Load("m"); got != "order" {
		t.Errorf("the archive has %q, want the message", got)
	}
}

// memoryBroker has messages whose content is their ID.
type memoryBroker struct {
	waiting chan string
	settled sync.Map
}

func (b *memoryBroker) Receive(ctx context.Context) (string, []byte, error) {
	select {
	case id := <-b.waiting:
		return id, []byte(id), nil
	case <-ctx.Done():
		return "", nil, ctx.Err()
	}
}

func (b *memoryBroker) settle(id, how string) error {
	b.settled.Store(id, how)
	return nil
}

func (b *memoryBroker) Ack(_ context.Context, id string) error           { return b.settle(id, "ack") }
func (b *memoryBroker) DeadLetter(_ context.Context, id, _ string) error { return b.settle(id, "dead") }
func (b *memoryBroker) Requeue(_ context.Context, id string) error       { return b.settle(id, "requeue") }
func (*memoryBroker) Close() error                                       { return nil }

func TestExampleQueue(t *testing.T) {
	b := &memoryBroker{waiting: make(chan string, 1)}
	newBrokerClient = func(_, _ string) brokerClient { return b }
	h := adaptertest.Start(t, jobAdapter, adaptertest.Endpoint{Name: "in", Receive: true, Properties: map[string]any{"address": "a:1", "queue": "q"}})
	for id, verdict := range map[string]sdk.Verdict{"ack": sdk.Delivered, "dead": sdk.Suspended, "requeue": sdk.Retry} {
		b.waiting <- id
		h.WaitItem("in", id)
		if content, err := h.Take("in", id); err != nil || string(content.Parts[0].Content) != id {
			t.Fatalf("read %s: got %v, %v", id, content, err)
		}
		err := h.Settle("in", id, verdict)
		if got, _ := b.settled.Load(id); got != id || err != nil {
			t.Errorf("settle: got %v, %v; want %s", got, err, id)
		}
	}
}
