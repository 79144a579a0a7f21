package exchange

import (
	"context"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// rowSource is a handler whose items are mutable.
type rowSource struct {
	*source
	// stays makes settling ineffective.
	stays bool
	// ambiguous makes settling report an unanswered attempt.
	ambiguous bool
	// unversioned makes it settle items that have changed.
	unversioned bool
	// hashesBytes makes its digest the hash of the bytes, which is what the fates of old releases hold.
	hashesBytes bool
}

func rowDigest(content string) uint64 { return 7<<48 | uint64(crc32.ChecksumIEEE([]byte(content))) }

func (w *world) rowOwner() *rowSource {
	e, s := w.owner(map[string]PortPolicy{"a": retrying(1000), "b": retrying(1000)})
	rows := &rowSource{source: s}
	e.Attach(rows, []string{"in"})
	return rows
}

func (s *rowSource) close() { s.end(); s.e.Close() }

func (s *rowSource) Send(ctx context.Context, m *adapterpb.ToAdapter) error {
	take, settle := m.GetTake(), m.GetSettle()
	if take == nil && settle == nil {
		return s.source.Send(ctx, m)
	}
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	settled := &adapterpb.Settled{Location: "in", Key: settle.GetKey()}
	answer := &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: settled}}
	switch {
	case take != nil:
		if answer = s.take(take.GetKey()); answer.GetContent() != nil {
			answer.GetContent().Digest = rowDigest(s.w.items[take.GetKey()])
			if s.hashesBytes {
				answer.GetContent().Digest = items.ContentHash(answer.GetContent().GetParts())
			}
			answer.GetContent().Unversioned = s.unversioned
		}
	case s.stays:
		settled.StillListed = true
	case !s.unversioned && protocol.DigestsDiffer(settle.GetDigest(), rowDigest(s.w.items[settle.GetKey()])):
		settled.Error = &adapterpb.Error{Kind: adapterpb.Error_GONE}
	default:
		answer = s.settle(settle.GetKey(), settle.GetVerdict())
		if s.ambiguous {
			answer.GetSettled().Ambiguous = true
		}
	}
	if answer != nil {
		go s.e.Handle(s, answer)
	}
	return nil
}

func (s *rowSource) poll(every time.Duration, times int) {
	for range times {
		l := &adapterpb.Listing{Location: "in", Final: true}
		s.w.mu.Lock()
		for key := range s.w.items {
			l.Items = append(l.Items, &adapterpb.Item{Key: key, Size: -1, Mutable: true, Context: map[string]string{"stale": "yes"}})
		}
		s.w.mu.Unlock()
		s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
		time.Sleep(every)
	}
}

func (w *world) wantRows(a, b string) {
	w.t.Helper()
	if gotA, gotB := strings.Join(w.contents("a"), " "), strings.Join(w.contents("b"), " "); gotA != a || gotB != b || w.left() != 0 {
		w.t.Errorf("the ports got %q and %q with %d left (%s); want %q and %q", gotA, gotB, w.left(), w.reason("row"), a, b)
	}
}

func (w *world) failPortB(fails bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = func(port string, m *Message) error {
		if m.GetContext()["stale"] != "" {
			w.t.Error("the message has a property of the listing")
		}
		if fails && port == "b" {
			return errBroken
		}
		return nil
	}
}

func TestMutableItemIsEditedWhileOnePortHasIt(t *testing.T) {
	for _, failover := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			w, wantB := newWorld(t, "row"), "row edited"
			w.failPortB(true)
			s := w.rowOwner()
			s.poll(time.Second, 1)
			if w.put("row", "edited"); failover {
				s.close()
				s, wantB = w.rowOwner(), "edited"
			}
			defer s.close()
			w.failPortB(false)
			s.poll(5*time.Second, 4)
			w.wantRows("row edited", wantB)
		})
	}
}

// A node that returns may still have a copy of an earlier row with the same key.
func TestCopyOfAnEarlierMessageDoesNotReplaceAMutableItem(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		w.node = "node-b"
		w.failPortB(true)
		s := w.rowOwner()
		s.poll(time.Second, 1)
		s.close()

		w.node = "node-a"
		w.disks[w.node] = w.disk(1 << 20)
		const old = "content of old"
		content := &adapterpb.Content{Digest: rowDigest(old), Parts: []*adapterpb.Part{{Size: int64(len(old)), Content: &adapterpb.Part_Inline{Inline: []byte(old)}}}}
		earlier := kept.Copy{Record: "in", Message: "earlier", Item: &adapterpb.Item{Key: "row", Size: -1, Mutable: true}, Content: content, Only: true}
		if err := w.disks[w.node].Put(t.Context(), earlier); err != nil {
			t.Fatal(err)
		}
		w.failPortB(false)
		s = w.rowOwner()
		defer s.close()
		s.poll(5*time.Second, 4)
		w.wantRows("row", "row")
		w.keepsNothing("at the end")
	})
}

func TestMutableItemSurvivesACrashAtEveryStep(t *testing.T) {
	for cutAt := 1; cutAt <= 14; cutAt++ {
		for _, edit := range []bool{false, true} {
			race.Synctest(t, func(t *testing.T) {
				w, last := newWorld(t, "row"), "row"
				w.cutAt = cutAt
				s := w.rowOwner()
				s.poll(time.Second, 1)
				s.close()
				if w.cutAt = 0; edit {
					last = "edited"
					w.put("row", "content of edited")
				}
				s = w.rowOwner()
				defer s.close()
				s.poll(time.Second, 3)
				w.put("row", "content of "+last) // the same row is queued again
				s.poll(time.Second, 3)
				for _, port := range []string{"a", "b"} {
					got := w.contents(port)
					if edit && len(got) > 0 && got[0] == "row" {
						got = got[1:]
					}
					if !slices.Equal(got, []string{last, last}) || w.left() != 0 {
						t.Errorf("crash at step %d: port %s got %q with %d left, want %s twice", cutAt, port, w.contents(port), w.left(), last)
					}
				}
			})
		}
	}
}

func TestMutableKeyIsNewBeforeTheLedgerForgetsIt(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		s := w.rowOwner()
		defer s.close()
		s.poll(time.Millisecond, 1)
		w.put("row", "row")
		s.poll(time.Second, 1)
		w.wantRows("row row", "row row")
	})
}

func TestMutableItemThatStaysIsNotDeliveredAgain(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		for range 2 {
			s := w.rowOwner()
			s.stays = true
			if s.poll(time.Minute, 3); len(w.arrivals("a")) != 1 || notRemoved(s.e) == "none" {
				t.Errorf("got %d deliveries, and %s reported", len(w.arrivals("a")), notRemoved(s.e))
			}
			s.close()
		}
	})
}

func TestMutableItemKeepsAFateWithoutDigest(t *testing.T) {
	for _, edit := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t, "row")
			w.failPortB(true)
			s := w.rowOwner()
			s.hashesBytes = true
			s.poll(time.Second, 1)
			s.close()
			if w.failPortB(false); edit {
				w.put("row", "edited")
			}
			s = w.rowOwner()
			defer s.close()
			if s.poll(time.Second, 3); !edit {
				w.wantRows("row", "row")
			} else if w.fate("row") != pb.Fate_SUSPENDED || w.left() != 1 {
				t.Errorf("the edited row is %v, want it suspended at its source", w.fate("row"))
			}
		})
	}
}

func TestMutableItemIsReadAgainAfterAWait(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		w.fail = func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_DISCONNECTED, Text: "down"} }
		e, source := w.owner(map[string]PortPolicy{"a": retrying(1000)})
		s := &rowSource{source: source}
		e.Attach(s, []string{"in"})
		defer s.close()
		for _, edit := range []string{"first", "second"} {
			s.poll(time.Minute, 2)
			w.put("row", edit)
		}
		w.failPortB(false)
		s.poll(time.Minute, 5)
		if w.wantRows("second", ""); w.events("possible-duplicate") > 0 {
			t.Error("a duplicate was reported")
		}
	})
}

func TestUnversionedMutableItemIsNotRepeated(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		w.failPortB(true)
		s := w.rowOwner()
		s.poll(time.Second, 1)
		w.put("row", "changed")
		s.close()
		w.failPortB(false)
		s = w.rowOwner()
		defer s.close()
		s.unversioned = true
		s.poll(5*time.Second, 4)
		w.wantRows("changed", "changed") // one message, of which the world records the last content
	})
}
