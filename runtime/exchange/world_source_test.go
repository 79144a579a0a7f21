package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// source fakes the location's handler.
type source struct {
	w       *world
	e       *Exchange
	once    sync.Once
	done    chan struct{}
	settled map[string]bool // the settled parts of a mail
	// confirms makes it answer Poll.confirm, and confirmations counts those. The world's lock guards both.
	confirms      bool
	confirmations int
}

func (s *source) Done() <-chan struct{} { return s.done }

func (s *source) end() { s.once.Do(func() { close(s.done) }) }

func (s *source) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	select {
	case <-s.done:
		return errors.New("the handler has ended")
	default:
	}
	var answer *adapterpb.FromAdapter
	s.w.mu.Lock()
	switch k := m.GetKind().(type) {
	case *adapterpb.ToAdapter_Take:
		s.w.inspecting = k.Take.GetInspection()
		answer = s.take(k.Take.GetKey())
	case *adapterpb.ToAdapter_Settle:
		if k.Settle.GetAnswer() != nil {
			s.w.answers = append(s.w.answers, k.Settle)
		} else {
			answer = s.settle(k.Settle.GetKey(), k.Settle.GetVerdict())
		}
	case *adapterpb.ToAdapter_Recall:
		s.w.told = append(s.w.told, "recall "+k.Recall.GetKey())
		answer = s.recall(k.Recall.GetKey())
	case *adapterpb.ToAdapter_Pause:
		s.w.told = append(s.w.told, fmt.Sprintf("pause %v", k.Pause.GetPaused()))
	case *adapterpb.ToAdapter_Poll:
		if !k.Poll.GetConfirm() {
			s.w.told = append(s.w.told, "poll")
		} else if s.confirmations++; s.confirms {
			l := &adapterpb.Listing{Location: "in", Confirming: true, Final: true, UnstableKeys: slices.Collect(maps.Keys(s.w.items))}
			answer = &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}}
		}
	}
	reading := s.w.reading
	s.w.mu.Unlock()
	if answer == nil {
		return nil
	}
	go func() {
		if take := m.GetTake(); take != nil && reading > 0 {
			s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Reading{Reading: &adapterpb.Reading{
				Location: "in", Key: take.GetKey(), Available: 1, Part: &adapterpb.Part{Growing: true},
			}}})
			time.Sleep(reading)
		}
		if recall := m.GetRecall(); recall != nil && answer.GetOffer() != nil {
			s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{Location: "in", Key: recall.GetKey()}}})
		}
		s.e.Handle(s, answer)
	}()
	return nil
}

func (s *source) take(key string) *adapterpb.FromAdapter {
	failed := func(e *adapterpb.Error) *adapterpb.FromAdapter {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_ReadFailed{ReadFailed: &adapterpb.ReadFailed{Location: "in", Key: key, Error: e}}}
	}
	if s.w.readFail != nil {
		if e := s.w.readFail(key); e != nil {
			return failed(e)
		}
	}
	content, ok := s.w.items[key]
	if !ok {
		return failed(&adapterpb.Error{Kind: adapterpb.Error_GONE, Text: "no such item"})
	}
	if s.w.once {
		delete(s.w.items, key)
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: &adapterpb.Content{
		Location: "in", Key: key, Gone: s.w.tells,
		Parts: []*adapterpb.Part{{ContentType: s.w.itemType, Size: int64(len(content)), Sha256: []byte(content), Content: &adapterpb.Part_Inline{Inline: []byte(content)}}},
	}}}
}

// recall offers an item again, as a broker's handler does with a dead letter.
func (s *source) recall(key string) *adapterpb.FromAdapter {
	failed := &adapterpb.Error{Kind: adapterpb.Error_GONE, Text: "no such dead letter"}
	if s.w.noRecall {
		failed = &adapterpb.Error{Kind: adapterpb.Error_PERMANENT, Text: "this adapter cannot"}
	}
	if _, ok := s.w.items[key]; !ok || s.w.noRecall {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{Location: "in", Key: key, Error: failed}}}
	}
	return offerOf(key, 3)
}

func offerOf(key string, size int64) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", Item: &adapterpb.Item{Key: key, Size: size},
	}}}
}

func (s *source) settle(key string, v adapterpb.Verdict) *adapterpb.FromAdapter {
	if v == adapterpb.Verdict_VERDICT_FORMER_KEY {
		former, _, _ := strings.Cut(key, "#")
		return offerOf(former, 3)
	}
	s.w.settles++
	if v != adapterpb.Verdict_VERDICT_DELIVERED && !s.w.settleFails {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: key}}}
	}
	if s.w.settleFails {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "no connection"},
		}}}
	}
	if s.w.step() != nil {
		return nil
	}
	if s.w.named && s.w.items[key] == "" {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_GONE},
		}}}
	}
	if s.w.mail && !s.settleTogether(key) {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "1 part is not delivered yet"},
		}}}
	}
	delete(s.w.items, key)
	if s.w.step() != nil {
		return nil // deleted, but the reply is lost
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: key}}}
}

// settleTogether reports whether settling this part removes the mail.
func (s *source) settleTogether(key string) bool {
	if s.settled == nil {
		s.settled = map[string]bool{}
	}
	s.settled[key] = true
	if len(s.settled) < len(s.w.items) {
		return false
	}
	clear(s.w.items)
	return true
}

// listUnopened sends the first listing of a handler that has not opened the mail yet.
func (s *source) listUnopened(mails ...string) {
	l := &adapterpb.Listing{Location: "in", Final: true}
	for _, key := range mails {
		l.Items = append(l.Items, &adapterpb.Item{Key: key, Unopened: true})
	}
	s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
}

// list sends a listing of the items at the source.
func (s *source) list() { s.listFor(s) }

// listFor is list for a handler that wraps the source.
func (s *source) listFor(handler Link) {
	s.w.mu.Lock()
	l := &adapterpb.Listing{Location: "in", Final: true}
	for key, content := range s.w.items {
		size := int64(len(content))
		if s.w.reading > 0 {
			size = 1 << 20 // adapters report the reading of large items only
		}
		l.Items = append(l.Items, &adapterpb.Item{
			Key: key, Size: size, Kept: s.w.kept, Context: map[string]string{"lane": key[:1]},
		})
		if s.w.named {
			l.Items[len(l.Items)-1].Context["file.name"] = key
		}
	}
	s.w.mu.Unlock()
	slices.SortFunc(l.Items, func(a, b *adapterpb.Item) int {
		return cmp.Or(len(a.Key)-len(b.Key), strings.Compare(a.Key, b.Key))
	})
	s.e.Handle(handler, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
}
