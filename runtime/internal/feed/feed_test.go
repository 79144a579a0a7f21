package feed

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// node is a journal to which a test adds entries. Its reader does not get the messages named "own".
type node struct {
	t       *testing.T
	store   *journal.Store
	at      journal.Position
	now     time.Time
	commits int
	// alone means that the node has no quorum.
	alone bool
}

func newNode(t *testing.T) *node {
	store, err := journal.Open(journal.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close(context.Background()) })
	return &node{t: t, store: store, at: journal.Position{Cluster: "c"}, now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
}

func (n *node) add(records ...*journalpb.Record) {
	after := n.at.Index
	n.at.Index++
	n.store.Add(journal.Entry{Position: n.at, After: after, AtMs: n.now.UnixMilli(), Records: journal.Encode(records...)})
}

// deliver adds an entry for each message.
func (n *node) deliver(messages ...string) {
	for _, m := range messages {
		n.now = n.now.Add(time.Millisecond)
		n.add(&journalpb.Record{AtNs: n.now.UnixNano(), Kind: &journalpb.Record_Delivery{Delivery: &journalpb.Delivery{Message: m}}})
	}
}

func (n *node) page(after string) (*apitypes.JournalPage, error) {
	return Feed{
		Journal: n.store,
		Commit: func(_ context.Context, records ...*journalpb.Record) error {
			if n.alone {
				return errors.New("no quorum")
			}
			n.commits++
			records[0].AtNs = n.now.UnixNano() // so that it does not start a new day
			n.add(records...)
			return nil
		},
		Convert: func(s journal.Stored, r *apitypes.JournalRecord) bool {
			r.Delivery = &apitypes.JournalDelivery{Message: s.GetDelivery().GetMessage()}
			return r.Delivery.Message != "own"
		},
	}.Page(n.t.Context(), after)
}

// want checks the chunks after a position, written as "a b | c", and returns the next position.
func (n *node) want(after, want string) string {
	n.t.Helper()
	page, err := n.page(after)
	if err != nil {
		n.t.Fatalf("after %q: %v", after, err)
	}
	var chunks []string
	for _, c := range page.Chunks {
		var names []string
		for _, r := range c.Records {
			if r.Gap != nil {
				names = append(names, r.Gap.Cause)
			} else {
				names = append(names, r.Delivery.Message)
			}
		}
		chunks = append(chunks, strings.Join(names, " "))
	}
	if got := strings.Join(chunks, " | "); got != want {
		n.t.Errorf("after %q: got %q, want %q", after, got, want)
	}
	return page.Next
}

// refuses checks that a position is an error, and returns the error's last word.
func (n *node) refuses(after string) string {
	n.t.Helper()
	_, err := n.page(after)
	var p *apitypes.Problem
	if !errors.As(err, &p) || p.Status != http.StatusConflict {
		n.t.Fatalf("after %q: got %v, want a conflict", after, err)
	}
	return p.Detail[strings.LastIndex(p.Detail, " ")+1:]
}

func TestRepeatedRequestGetsTheSameChunks(t *testing.T) {
	n := newNode(t)
	n.deliver("a", "b")
	second := n.want("", "a b")
	n.deliver("own", "c")
	n.now = n.now.Add(24 * time.Hour)
	n.deliver("d")
	n.want("", "a b | c | d")
	n.want(second, "c | d")
}

func TestOpenChunkWaitsForAQuorum(t *testing.T) {
	n := newNode(t)
	n.deliver("a")
	n.alone = true
	next := n.want("", "")
	n.alone = false
	n.deliver("b")
	n.want(next, "a b")
}

func TestIdleReaderCommitsNothing(t *testing.T) {
	n := newNode(t)
	n.deliver("a")
	next := n.want("", "a")
	n.deliver("own")
	if later := n.want(next, ""); later == next || n.commits != 1 {
		t.Errorf("got position %s after %s, and %d commits; want a later position and 1", later, next, n.commits)
	}
}

func TestBacklogIsReadOnceInLimitedPages(t *testing.T) {
	n := newNode(t)
	var want, got []string
	for i := range 2*pageRecords + 10 {
		want = append(want, fmt.Sprint(i))
	}
	n.deliver(want...)
	for page := (&apitypes.JournalPage{More: true}); page.More; {
		var err error
		if page, err = n.page(page.Next); err != nil || len(page.Chunks) > pageRecords/chunkRecords {
			t.Fatalf("got %v, or too many chunks", err)
		}
		for _, c := range page.Chunks {
			for _, r := range c.Records {
				got = append(got, r.Delivery.Message)
			}
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %d records, want %d in order", len(got), len(want))
	}
}

func TestHoleIsAnErrorUntilTheReaderSkipsIt(t *testing.T) {
	n := newNode(t)
	n.at.Index = 10
	n.deliver("a")
	n.want("", "a")
	n.deliver("b")
	n.at.Index += 5
	n.deliver("c")
	remedy := n.refuses(n.want("", "a"))
	n.want(remedy, "b | skipped | c")

	expired := n.refuses("c:3")
	n.refuses(n.want(expired, "skipped | a")) // it accepts only one hole
}

func TestPositionContinuesAfterARestore(t *testing.T) {
	n := newNode(t)
	n.deliver("a", "b")
	n.at.Cluster = "c.1-x"
	n.deliver("c")
	n.want("c:1", "b | restore | c")
	n.want("c:40", "restore | c") // the reader has entries that the backup lacks
	n.refuses("other:1")

	withoutJournal := newNode(t)
	withoutJournal.at = journal.Position{Cluster: "c.1-x", Index: 2}
	withoutJournal.deliver("c")
	withoutJournal.want(withoutJournal.refuses("c:1"), "skipped | c")
}
