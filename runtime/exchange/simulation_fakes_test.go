package exchange

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// simHandler plays one process of the source's adapter.
type simHandler struct {
	s    *simulation
	e    *Exchange
	ctx  context.Context
	stop context.CancelFunc

	// The world's lock guards these.
	offered map[string]bool // without a verdict yet
	extra   int
}

func (s *simulation) startHandler() {
	h := &simHandler{s: s, e: s.e, offered: map[string]bool{}}
	h.ctx, h.stop = context.WithCancel(s.t.Context())
	s.handler = h
	s.e.Attach(h, []string{"in"})
}

func (v *simVersion) item() *adapterpb.Item {
	return &adapterpb.Item{Key: v.key, Record: v.record, Size: 10, Context: map[string]string{"route": strings.Join(v.route, " ")}}
}

// content only claims its size, which is enough to get a large message parked.
func (v *simVersion) content() *adapterpb.Content {
	part := &adapterpb.Part{Size: v.size, Sha256: []byte(v.key), Content: &adapterpb.Part_Inline{Inline: []byte(v.key + "/")}}
	return &adapterpb.Content{Location: "in", Key: v.key, Parts: []*adapterpb.Part{part}}
}

func (v *simVersion) offer() *adapterpb.FromAdapter {
	offer := &adapterpb.Offer{Location: "in", Item: v.item(), Content: v.content(), Widens: true}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: offer}}
}

// poll lists the source, or offers the broker's next messages.
func (h *simHandler) poll() {
	var messages []*adapterpb.FromAdapter
	h.s.change(func() {
		if h.s.kind == brokerSource {
			messages = h.offers()
		} else {
			messages = append(messages, h.listing())
		}
	})
	h.emit(messages...)
}

func (h *simHandler) emit(messages ...*adapterpb.FromAdapter) {
	for _, m := range messages {
		h.e.Handle(h, m)
	}
}

func (h *simHandler) offers() (offers []*adapterpb.FromAdapter) {
	for _, v := range h.s.versions {
		ready := v.atSource && !v.setAside && !h.offered[v.key]
		if ready && len(h.offered) < h.s.flow.MaxInFlight+h.extra {
			h.offered[v.key] = true
			offers = append(offers, v.offer())
		}
	}
	return offers
}

func (h *simHandler) listing() *adapterpb.FromAdapter {
	l := &adapterpb.Listing{Location: "in", Final: true}
	for _, v := range h.s.versions {
		if !v.atSource {
			continue
		}
		item := v.item()
		if h.s.kind == folderSource {
			item.Context["file.path"] = v.record
		}
		l.Items = append(l.Items, item)
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}}
}

func (h *simHandler) Done() <-chan struct{} { return h.ctx.Done() }

func (h *simHandler) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if err := h.ctx.Err(); err != nil {
		return err
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	switch k := m.GetKind().(type) {
	case *adapterpb.ToAdapter_Take:
		go h.emit(h.s.version(k.Take.GetKey()).read())
	case *adapterpb.ToAdapter_Settle:
		go h.settle(k.Settle)
	case *adapterpb.ToAdapter_Widen:
		h.extra = int(k.Widen.GetExtra())
	case *adapterpb.ToAdapter_Recall:
		if key := k.Recall.GetKey(); h.s.kind == brokerSource {
			recalled := &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{Location: "in", Key: key}}
			go h.emit(&adapterpb.FromAdapter{Kind: recalled}, h.s.version(key).offer())
		}
	}
	return nil
}

func (v *simVersion) read() *adapterpb.FromAdapter {
	if v.atSource {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: v.content()}}
	}
	gone := &adapterpb.ReadFailed{Location: "in", Key: v.key, Error: &adapterpb.Error{Kind: adapterpb.Error_GONE}}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_ReadFailed{ReadFailed: gone}}
}

// settle retries a removal without answering, as the SDK does.
func (h *simHandler) settle(m *adapterpb.Settle) {
	for !h.trySettle(m) {
		if !pause.For(h.ctx, 10*time.Second) {
			return
		}
	}
	h.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: m.GetKey()}}})
}

func (h *simHandler) trySettle(m *adapterpb.Settle) bool {
	s := h.s
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.version(m.GetKey())
	refused := s.readOnly && v.locked && v.atSource
	if refused || h.ctx.Err() != nil || s.step() != nil {
		return false
	}
	s.note("%s gets %v", v.key, m.GetVerdict())
	delete(h.offered, v.key)
	v.setAside = v.setAside || m.GetVerdict() == adapterpb.Verdict_VERDICT_SUSPENDED
	if m.GetVerdict() == adapterpb.Verdict_VERDICT_DELIVERED {
		s.checkRemoval(v)
		v.atSource = false
	}
	return true
}

// simCaller delays each port's calls. Commits take no time: deliveries hold a mutex during them, which
// would stop the simulated clock.
type simCaller struct {
	*world
	delays map[string]time.Duration
}

func (c simCaller) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	pause.For(ctx, c.delays[r.Port])
	return c.world.Call(ctx, t, r)
}

// memoryStore is a node's ContentStore for one location, without the cost of a disk.
type memoryStore struct {
	mu     sync.Mutex
	copies []kept.Copy
	known  map[string]bool
}

func newMemoryStore() *memoryStore { return &memoryStore{known: map[string]bool{}} }

func (*memoryStore) Ready(string) string       { return "" }
func (*memoryStore) IsShared(_, _ string) bool { return false }

func (m *memoryStore) Put(_ context.Context, c kept.Copy) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.copies = append(m.copies, c)
	return nil
}

func (m *memoryStore) Find(_ context.Context, _, key string) (string, *adapterpb.Content, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.copies {
		if c.Item.GetKey() == key {
			return c.Message, c.Content, nil
		}
	}
	return "", nil, nil
}

func (m *memoryStore) Has(record, key string) bool {
	_, content, _ := m.Find(context.Background(), record, key)
	return content != nil
}

func (m *memoryStore) Items(string) (all []kept.Item) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.copies {
		all = append(all, kept.Item{Message: c.Message, Item: c.Item, Known: m.known[c.Item.GetKey()]})
	}
	return all
}

func (m *memoryStore) Remove(_ context.Context, _, key string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.copies = slices.DeleteFunc(m.copies, func(c kept.Copy) bool { return c.Item.GetKey() == key })
	delete(m.known, key)
	return nil
}

func (m *memoryStore) Confirm(_, key string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[key] = slices.ContainsFunc(m.copies, func(c kept.Copy) bool { return c.Item.GetKey() == key })
	return nil
}
