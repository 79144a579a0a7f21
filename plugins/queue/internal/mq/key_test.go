package mq

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/sdk"
)

func order(body string, headers map[string]any) *Message {
	return &Message{ID: "4711", Body: []byte(body), Headers: headers}
}

func TestKeyDistinguishesMessagesWithSameID(t *testing.T) {
	s := &Source{}
	key, former := s.key(order("created", map[string]any{"kind": "order"}))
	// Ledgers store these keys, so they must never change.
	if key != "id:4711#2e5b8efcbf9038ba831dbe44" || former != "id:4711" {
		t.Errorf("key is %q and former key is %q", key, former)
	}
	for name, c := range map[string]struct {
		m    *Message
		same bool
	}{
		"other body":   {order("canceled", map[string]any{"kind": "order"}), false},
		"other header": {order("created", map[string]any{"kind": "invoice"}), false},
		"redelivered":  {order("created", map[string]any{"kind": "order", "x-delivery-count": int64(2)}), true},
		"sent again":   {order("created", map[string]any{"kind": "order", headerRedelivered: "true", "traceparent": "00-1"}), true},
	} {
		if got, _ := s.key(c.m); (got == key) != c.same {
			t.Errorf("%s: key is %q, the original's is %q", name, got, key)
		}
	}
}

func TestKeysWithoutIDAreUniqueAndShareAFingerprint(t *testing.T) {
	s := &Source{}
	first, _ := s.key(&Message{Body: []byte("a")})
	again, _ := s.key(&Message{Body: []byte("a"), Headers: map[string]any{"x-delivery-count": int64(1)}})
	other, _ := s.key(&Message{Body: []byte("b")})
	fingerprint, _ := oncekey.Parse(first)
	if first == again || fingerprint == "" || !strings.HasSuffix(again, fingerprint) || strings.HasSuffix(other, fingerprint) {
		t.Errorf("keys are %q, %q for its redelivery, and %q for another message", first, again, other)
	}
}

// acceptingReceiver accepts every message.
type acceptingReceiver struct{ Receiver }

func (acceptingReceiver) Accept(context.Context, *Message) error { return nil }

func TestMessageIsOfferedUnderFormerKeyOnRequest(t *testing.T) {
	s := NewSource(nil, SourceConfig{Timeout: time.Minute}, sdk.Env{Log: slog.New(slog.DiscardHandler)})
	ses := &session{s: s, in: acceptingReceiver{}, up: t.Context()}
	var settled []string
	ses.delivery(order("created", nil)).run(t.Context(), func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
		if d.FormerKey != "" {
			return sdk.UseFormerKey, d.Settle(ctx, sdk.UseFormerKey)
		}
		settled = append(settled, d.Item.Key)
		return sdk.Delivered, d.Settle(ctx, sdk.Delivered)
	})
	if !slices.Equal(settled, []string{"id:4711"}) {
		t.Errorf("settled %q, want only the former key", settled)
	}
}

func TestResumeKeepsDifferentDeadLettersWithSameKey(t *testing.T) {
	created := deadLetter("in", "id:4711", order("created", nil), "no route")
	canceled := deadLetter("in", "id:4711", order("canceled", nil), "no route")
	elsewhere := deadLetter("audit", "id:4711", order("created", nil), "no route")
	q := &deadQueue{waiting: []*Message{created, canceled, elsewhere, dead("other", 0)}}
	s := NewSource(q, SourceConfig{DeadLetters: "dead", Timeout: time.Minute}, sdk.Env{})
	defer s.Close()
	if _, err := s.Recall(t.Context(), "other"); err != nil || len(q.deleted) > 0 {
		t.Fatalf("resuming another message deleted %d dead letters: %v", len(q.deleted), err)
	}

	// The queue's order can change between a resume and its delivery.
	created.Raw, canceled.Raw = "created", "canceled"
	s.deadLetters.close()
	q.waiting = []*Message{created, canceled}
	d, err := s.Recall(t.Context(), "id:4711")
	if err != nil {
		t.Fatal(err)
	}
	s.deadLetters.close()
	q.waiting = []*Message{canceled, created}
	if err := d.Settle(t.Context(), sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	if len(q.deleted) != 1 || q.deleted[0].Raw != created.Raw {
		t.Errorf("deleted %+v, want only the delivered message", q.deleted)
	}
}
