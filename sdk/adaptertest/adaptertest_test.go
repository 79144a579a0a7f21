package adaptertest_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// store is an in-memory source and destination with versioned items.
type store struct {
	mu      sync.Mutex
	down    bool
	version int
	items   map[string]stored
	left    []string // leftovers from attempts
}

type stored struct {
	version int
	content []byte
	id      string // ID of the message that a sink stored
}

var errDown = sdk.Disconnected(errors.New("the store is down"))

// stores maps the address property to a store, standing in for a real server.
var stores sync.Map

type properties struct {
	Address string `json:"address" jsonschema:"required" jsonschema_description:"Name of the store."`
	Keep    bool   `json:"keep,omitempty" jsonschema:"default=false" jsonschema_description:"Leave delivered items."`
	Broken  string `json:"broken,omitempty" jsonschema_description:"What to do wrong."`
	Name    string `json:"name,omitempty" jsonschema_description:"Name of all messages. Default: their ID."`
	Batch   bool   `json:"batch,omitempty" jsonschema:"default=false" jsonschema_description:"Delete at the session's end only."`
}

func (p properties) store() (*store, error) {
	s, ok := stores.Load(p.Address)
	if !ok {
		return nil, &sdk.PropertyError{Property: "address", Problem: "no such store"}
	}
	return s.(*store), nil
}

var memory = sdk.Adapter{
	Name: "memory", Version: "1.0.0", Summary: "Keeps items in memory, for tests.",
	Receive: sdk.Polled(func(_ context.Context, p properties, _ sdk.Env) (sdk.PolledSource, error) {
		s, err := p.store()
		if err != nil {
			return nil, err
		}
		src := &source{s: s, keep: p.Keep, broken: p.Broken, born: time.Now().UnixNano()}
		if p.Broken == "leak" {
			go func() { select {} }()
		}
		if p.Batch {
			return &batchSource{source: src}, nil
		}
		return src, nil
	}, sdk.Exclusive()),
	Send: sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) {
		s, err := p.store()
		return &sink{s: s, name: p.Name, broken: p.Broken}, err
	}, sdk.Probes()),
}

type source struct {
	s      *store
	keep   bool
	broken string // the defect to simulate; see TestKitFindsBrokenAdapters
	born   int64
}

func key(name string, it stored) string { return fmt.Sprintf("%s#%d", name, it.version) }

func (src *source) key(name string, it stored) string {
	if src.broken == "unstable keys" {
		return fmt.Sprintf("%s#%d", key(name, it), src.born)
	}
	return key(name, it)
}

func (src *source) List(context.Context) ([]sdk.Item, error) {
	src.s.mu.Lock()
	defer src.s.mu.Unlock()
	if src.s.down {
		return nil, errDown
	}
	var out []sdk.Item
	for name, it := range src.s.items {
		size := int64(len(it.content))
		record := name
		switch src.broken {
		case "one record":
			record = "all"
		case "version in record":
			record = src.key(name, it)
		case "no sizes":
			size = 0
		case "blind open":
			size = -1 // otherwise the SDK would detect the size mismatch
		}
		out = append(out, sdk.Item{
			Key: src.key(name, it), Record: record, Size: size, Kept: src.keep, Handle: name,
			Context: map[string]string{"custom.name": name},
		})
	}
	return out, nil
}

func (src *source) lookup(it sdk.Item) (stored, error) {
	found, ok := src.s.items[it.Handle.(string)]
	switch {
	case src.s.down:
		return found, errDown
	case src.broken == "blind settle":
	case !ok || src.key(it.Handle.(string), found) != it.Key:
		return found, sdk.Gone(errors.New("not there"))
	}
	return found, nil
}

func (src *source) Open(_ context.Context, it sdk.Item) (*sdk.Content, error) {
	src.s.mu.Lock()
	defer src.s.mu.Unlock()
	found, err := src.lookup(it)
	if err != nil && src.broken != "blind open" {
		return nil, err
	}
	content := found.content
	if src.broken == "truncated" && len(content) > 0 {
		content = content[:len(content)-1]
	}
	return sdk.Body(io.NopCloser(bytes.NewReader(content))), nil
}

func (src *source) Settle(_ context.Context, it sdk.Item) error {
	src.s.mu.Lock()
	defer src.s.mu.Unlock()
	_, err := src.lookup(it)
	if err == nil && src.broken != "no settle" {
		delete(src.s.items, it.Handle.(string))
	}
	return err
}

func (src *source) Close() error {
	if src.broken == "never closes" {
		select {}
	}
	return nil
}

// batchSource deletes at Flush.
type batchSource struct {
	*source
	mu     sync.Mutex
	marked []sdk.Item
}

func (b *batchSource) Settle(_ context.Context, it sdk.Item) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.marked = append(b.marked, it)
	return nil
}

func (b *batchSource) Flush(ctx context.Context) error {
	for _, it := range b.marked {
		if err := b.source.Settle(ctx, it); err != nil && !sdk.IsGone(err) {
			b.marked = nil
			return err
		}
	}
	b.marked = nil
	return nil
}

type sink struct {
	s      *store
	name   string
	broken string
}

func (k *sink) nameOf(m *sdk.Message) string { return cmp.Or(k.name, m.ID) }

func (k *sink) Send(ctx context.Context, m *sdk.Message) error {
	r, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer r.Close()
	if k.broken == "visible while sending" {
		r = &partialPublisher{ReadCloser: r, k: k, name: k.nameOf(m)}
	}
	content, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if err := sdk.CheckLease(ctx); err != nil && k.broken != "ignores the lease" {
		return err
	}
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	name := k.nameOf(m)
	switch {
	case k.s.down && k.broken == "plain error":
		return errors.New("the store is down")
	case k.s.down:
		return errDown
	case k.broken == "duplicates":
		name = fmt.Sprintf("%s-%d", m.ID, len(k.s.items))
	case k.broken == "truncated" && len(content) > 0:
		content = content[:len(content)-1]
	case k.broken == "leaves something":
		k.s.left = append(k.s.left, "."+name)
	}
	k.s.items[name] = stored{content: content, id: m.ID}
	return nil
}

// partialPublisher makes the content read so far visible to consumers.
type partialPublisher struct {
	io.ReadCloser
	k    *sink
	name string
	read []byte
}

func (s *partialPublisher) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	s.read = append(s.read, p[:n]...)
	s.k.s.mu.Lock()
	defer s.k.s.mu.Unlock()
	s.k.s.items[s.name] = stored{content: bytes.Clone(s.read)}
	return n, err
}

func (k *sink) Probe(_ context.Context, m *sdk.Message) (sdk.Arrival, error) {
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	if k.s.down {
		return sdk.Unknown, errDown
	}
	it, ok := k.s.items[k.nameOf(m)]
	if ok && (it.id == m.ID || k.broken == "compares only the name") || k.broken == "always arrived" {
		return sdk.Arrived, nil
	}
	if k.broken == "absent when taken" {
		return sdk.Absent, nil
	}
	return sdk.Unknown, nil
}

func (k *sink) Close() error { return nil }

func newStore(t testing.TB) *store {
	s := &store{items: map[string]stored{}}
	stores.Store(t.Name(), s)
	t.Cleanup(func() { stores.Delete(t.Name()) })
	return s
}

func (s *store) put(_ testing.TB, name string, content []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.version++
	s.items[name] = stored{version: s.version, content: content}
}

func (s *store) set(down bool) func(testing.TB) {
	return func(testing.TB) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.down = down
	}
}

func sourceFixture(more map[string]any) func(testing.TB) adaptertest.SourceFixture {
	return func(t testing.TB) adaptertest.SourceFixture {
		s := newStore(t)
		p := map[string]any{"address": t.Name()}
		maps.Copy(p, more)
		return adaptertest.SourceFixture{
			Properties: p, Put: s.put, Replace: s.put, Down: s.set(true), Up: s.set(false),
			Remaining: func(testing.TB) []string {
				s.mu.Lock()
				defer s.mu.Unlock()
				return slices.Collect(maps.Keys(s.items))
			},
		}
	}
}

func TestPolledSource(t *testing.T) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Local: true,
		Adapter: memory, New: sourceFixture(nil), NameProperty: "custom.name",
	})
}

func TestSourceThatKeepsItems(t *testing.T) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Local: true,
		Adapter: memory, New: sourceFixture(map[string]any{"keep": true}), Kept: true,
	})
}

func TestBatcher(t *testing.T) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Local: true,
		Adapter: memory, New: sourceFixture(map[string]any{"batch": true}),
	})
}

func TestSink(t *testing.T) { adaptertest.Sink(t, sinkCase("")) }

func sinkCase(broken string) adaptertest.SinkCase {
	return adaptertest.SinkCase{
		Concurrent: true, Adapter: memory, Deduplicates: true, Probes: true, Local: true,
		New: func(t testing.TB) adaptertest.SinkFixture {
			s := newStore(t)
			return adaptertest.SinkFixture{
				Properties: map[string]any{"address": t.Name(), "broken": broken},
				SameName:   map[string]any{"address": t.Name(), "broken": broken, "name": "orders.edi"},
				Left: func(testing.TB) []string {
					s.mu.Lock()
					defer s.mu.Unlock()
					return s.left
				},
				Down: s.set(true), Up: s.set(false),
				Take: func(testing.TB) {
					s.mu.Lock()
					defer s.mu.Unlock()
					clear(s.items)
				},
				Received: func(testing.TB) []adaptertest.Received {
					s.mu.Lock()
					defer s.mu.Unlock()
					var out []adaptertest.Received
					for name, it := range s.items {
						out = append(out, adaptertest.Received{Name: name, Content: it.content})
					}
					return out
				},
			}
		},
	}
}
