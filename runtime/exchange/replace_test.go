package exchange

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// replacing is a world with the item "one", and the ports "archive" and "bank".
type replacing struct {
	*world
	e *Exchange
	s *source
	// intercept, if not nil, gets the next proposal of a replacement.
	intercept func(propose func() error) error
}

func newReplacing(t *testing.T, content string, setUp func(*world)) *replacing {
	c := &replacing{world: newWorld(t)}
	c.items["one"] = content
	c.configure = func(cfg *Config) {
		cfg.Propose = func(ctx context.Context, command *pb.Command) error {
			if command.GetReplaceItem() == nil || c.intercept == nil {
				return c.propose(ctx, command)
			}
			intercept := c.intercept
			c.intercept = nil
			return intercept(func() error { return c.propose(ctx, command) })
		}
	}
	setUp(c.world)
	c.restart()
	t.Cleanup(func() { c.e.Close() })
	return c
}

func (c *replacing) restart() {
	if c.e != nil {
		c.s.end()
		c.e.Close()
	}
	c.e, c.s = c.owner(map[string]PortPolicy{"archive": retrying(1), "bank": retrying(1)})
	c.poll()
}

func (c *replacing) poll() {
	for range 3 {
		c.s.list()
		time.Sleep(intake.TickInterval)
		waitIdle()
	}
}

// replace returns the key of the new message.
func (c *replacing) replace(key, content string) (string, error) {
	id := uuid.Must(uuid.NewV7()).String()
	original := c.e.cfg.Fate("in", key).GetMessageId()
	_, err := c.e.Replace(c.t.Context(), Replacement{Location: "in", Key: key, Original: original, ID: id, Content: []byte(content)})
	return items.ResendKeyPrefix + id, err
}

func (c *replacing) mustReplace(key, content string) string {
	c.t.Helper()
	key, err := c.replace(key, content)
	if err != nil {
		c.t.Fatal(err)
	}
	c.poll()
	return key
}

func (c *replacing) wantRefusal(content, reason string) {
	c.t.Helper()
	if _, err := c.replace("one", content); err == nil || !strings.Contains(err.Error(), reason) {
		c.t.Fatalf("replacing with %q: got %v, want a refusal with %q", content, err, reason)
	}
}

// wantFinished checks the bank's messages in order, and that nothing is left behind.
func (c *replacing) wantFinished(want ...string) {
	c.t.Helper()
	if got := c.contents("bank"); !slices.Equal(got, want) {
		c.t.Errorf("the bank got %q, want %q", got, want)
	}
	if stored := c.disks["node-a"].Items("in"); len(stored)+c.left() > 0 {
		c.t.Errorf("%d items are stored and %d at the source, want none", len(stored), c.left())
	}
	if slices.Contains(c.kinds(), "possible-duplicate") {
		c.t.Error("a possible duplicate was reported")
	}
}

func validatedInOrder(w *world) {
	w.items["other"] = "next"
	w.useSteps(func(l *Location) {
		l.Ordered = true
		l.Hold = true
	}, rejecting("bad"), appending("!"))
}

func bankRefuses(w *world) {
	w.fail = func(port string, m *Message) error {
		return errors.Join(refusingAt("bank", "wrong")(port, m), refusingAt("bank", "worse")(port, m))
	}
}

func inconclusive(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNSPECIFIED }

func TestReplacementIsDeliveredOnceInOrderAtEveryCut(t *testing.T) {
	for cut, reached := 1, true; reached; cut++ {
		race.Synctest(t, func(t *testing.T) {
			c := newReplacing(t, "bad", validatedInOrder)
			c.mu.Lock()
			c.cutAt = c.steps + cut
			c.mu.Unlock()
			_, _ = c.replace("one", "good")
			c.poll()
			c.mu.Lock()
			reached = c.steps >= c.cutAt
			c.cutAt = 0
			c.mu.Unlock()
			c.restart()
			_, _ = c.replace("one", "good")
			c.poll()
			time.Sleep(intake.CorrectionGrace)
			c.wantFinished("good!", "next!")
		})
	}
}

func TestReplacementHoldsItsLaneOnAnotherNode(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "bad", func(w *world) {
			validatedInOrder(w)
			w.probe = inconclusive
		})
		c.intercept = func(propose func() error) error { return errors.Join(propose(), errBroken) }
		key, err := c.replace("one", "good")
		if !errors.Is(err, ErrUnconfirmed) {
			t.Fatalf("got %v, want an unknown outcome", err)
		}
		c.node = "node-b"
		c.restart()
		if name := c.e.cfg.Fate("in", key).GetName(); name != "one" {
			t.Errorf("the replacement is named %q, want the original's name", name)
		}
		c.want("without the content", "bank")
		c.node = "node-a"
		c.restart()
		c.wantFinished("good!", "next!")
	})
}

func TestBrokerMessageIsReplaceableBeforeTheFirstOffer(t *testing.T) {
	for from, hand := range sourceKinds {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.fail = refusing
			policies := map[string]PortPolicy{"out": retrying(0)}
			e, s := w.owner(policies)
			hand(s)
			waitIdle()
			s.end()
			e.Close()

			e, s = w.owner(policies)
			defer func() { s.end(); e.Close() }()
			waitIdle()
			_, err := e.Replace(t.Context(), Replacement{
				Location: "in", Key: "one", Original: e.cfg.Fate("in", "one").GetMessageId(), CheckOnly: true,
				Archived: func() (*Message, error) { return &Message{}, nil },
			})
			if want := from == "a broker"; (err == nil) != want {
				t.Errorf("from %s: got %v, want replaceable=%t", from, err, want)
			}
		})
	}
}

func TestReplacementLosesToAnEarlierCommand(t *testing.T) {
	for want, rival := range map[string]func(*replacing){
		"theirs": func(c *replacing) { _, _ = c.replace("one", "theirs") },
		"wrong":  func(c *replacing) { c.command(c.e, pb.OrderItems_RESUME, "", "one") },
	} {
		race.Synctest(t, func(t *testing.T) {
			c := newReplacing(t, "wrong", bankRefuses)
			c.setFail(nil)
			c.intercept = func(propose func() error) error {
				rival(c)
				c.s.list()
				waitIdle()
				return propose()
			}
			c.wantRefusal("mine", "in the meantime")
			c.poll()
			c.wantFinished(want)
		})
	}
}

func TestReplacementsSkipPortsWithTheOriginal(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "wrong", bankRefuses)
		second := c.mustReplace("one", "worse")
		c.restart()
		c.mustReplace(second, "right")
		c.want("after two replacements", "archive", "wrong")
		c.wantFinished("right")
	})
}

func TestReplacementSendsOnlyUnfinishedParts(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "a,bad,wrong,d", func(w *world) {
			bankRefuses(w)
			w.probe = inconclusive
			w.useSteps(func(l *Location) {
				l.SkipBadParts = true
				l.Ordered = true
			}, splitting(","), rejecting("bad"))
		})
		c.wantRefusal("b,c", "must also have 4 parts")
		c.wantRefusal("b,a,c,d", "part 1 is already finished")
		second := c.mustReplace("one", "a,bad,c,d")
		c.mustReplace(second, "a,b,c,d")
		c.want("after two replacements", "archive", "a", "b", "wrong", "d")
		c.wantFinished("a", "d", "c", "b")
	})
}

func TestUnsafeReplacementsAreRefused(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "bad", validatedInOrder)
		c.wantRefusal("still bad", "not an invoice")
		c.items["one"] = "corrected by its sender"
		c.wantRefusal("good", "changed or removed at its source")
		delete(c.items, "one")
		c.wantRefusal("good", "changed or removed at its source")

		c = newReplacing(t, "wrong", func(w *world) {
			w.probe = inconclusive
			w.fail = func(string, *Message) error { return errBroken }
		})
		c.wantRefusal("right", "a port may have it")

		c = newReplacing(t, "wrong", func(w *world) {
			bankRefuses(w)
			w.location = func(l *Location) {
				l.Route = func(properties map[string]string) ([]string, error) {
					if properties["fairlead.replaces"] != "" {
						return []string{"other-bank"}, nil
					}
					return []string{"archive", "bank"}, nil
				}
			}
		})
		c.wantRefusal("right", "routed to another port")
	})
}

func TestReplacementChecksTheSourceOfAStoredItem(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "bad", func(w *world) {
			validatedInOrder(w)
			w.keepShared()
		})
		c.items["one"] = "corrected by its sender"
		c.wantRefusal("good", "changed or removed at its source")
		delete(c.items, "one")
		c.wantRefusal("good", "changed or removed at its source")
		c.items["one"] = "bad"
		c.mustReplace("one", "good")
		c.wantFinished("good!", "next!")
	})
}

func TestReadOnceItemCanBeReplaced(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "wrong", func(w *world) {
			bankRefuses(w)
			w.keepShared()
			w.once = true
			w.tells = true
		})
		c.mustReplace("one", "right")
		c.wantFinished("right")
	})
}

func TestReplacementFollowsARenamedPort(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "wrong", bankRefuses)
		c.s.end()
		c.e.Close()
		renamed := PortPolicy{Destination: ledger.Destination{ID: 1, FirstOf: []string{"bank", "new"}, Renamed: []string{"bank"}}}
		c.e, c.s = c.owner(map[string]PortPolicy{"archive": {}, "new": renamed})
		c.poll()
		c.mustReplace("one", "right")
		c.want("after the rename", "new", "right")
		c.want("after the rename", "archive", "wrong")
	})
}

func TestEditedFileWithDeliveredPartsCannotBeReplaced(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "a,bad", func(w *world) {
			w.named = true
			w.useSteps(func(l *Location) { l.SkipBadParts = true }, splitting(","), rejecting("bad"))
		})
		c.items = map[string]string{"edited": "a,b"}
		edited := &adapterpb.Item{Key: "edited", Size: 3, Context: map[string]string{"file.name": "one"}}
		listing := &adapterpb.Listing{Location: "in", Final: true, Items: []*adapterpb.Item{edited}}
		c.e.Handle(c.s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: listing}})
		waitIdle()
		if _, err := c.replace("edited", "a,c"); err == nil || !strings.Contains(err.Error(), "partly delivered") {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}

func TestQueuedResendsAreNotInDoubtAfterARestart(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "bad", func(w *world) {
			w.probe = inconclusive
			w.useSteps(func(l *Location) {
				l.Ordered = true
				l.Hold = true // the copy waits behind the suspended item
				l.CompleteLedger = true
			}, rejecting("bad"))
		})
		sum := sha256.Sum256([]byte("copy"))
		original := &Message{Id: "original", Parts: []*adapterpb.Part{{Size: 4, Sha256: sum[:]}}}
		open := func(int) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("copy")), nil }
		if err := c.e.Resend(t.Context(), Resend{Location: "in", ID: "copy", Original: original, Open: open}); err != nil {
			t.Fatal(err)
		}
		c.restart()
		c.command(c.e, pb.OrderItems_DISCARD, "", "one")
		c.poll()
		c.wantFinished("copy")
	})
}

// An email without its attachment is shown whole, which is not the form that the ports expect.
func TestItemThatCanOnlyBeInspectedIsNotReplaced(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "an email", func(w *world) {
			w.readFail = func(string) *adapterpb.Error {
				if w.inspecting {
					return nil
				}
				return &adapterpb.Error{Kind: adapterpb.Error_PERMANENT, Text: "no attachment"}
			}
		})
		c.wantRefusal("another email", "no attachment")
	})
}
