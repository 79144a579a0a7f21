package kafka

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var lines = &Batch{Messages: 3, Bytes: 10, Wait: time.Second, Separator: "\n"}

func record(offset int64, value string) *kgo.Record {
	return &kgo.Record{Topic: "orders", Offset: offset, Value: []byte(value), Timestamp: time.UnixMilli(offset)}
}

// describeGroup formats a message as its offsets.
func describeGroup(p *recordGroup) string {
	text := fmt.Sprint(p.first)
	if p.separator != "" {
		text += "-" + fmt.Sprint(p.last)
	}
	if p.refused != nil {
		text += " refused"
	}
	return text
}

func TestBatcherGroupsRecords(t *testing.T) {
	tombstone := record(1, "")
	tombstone.Value = nil
	for name, c := range map[string]struct {
		with    *Batch
		layout  batchLayout
		end     int64
		records []*kgo.Record
		want    string // "before the wait; after the wait"
	}{
		"without batches":    {nil, batchLayout{}, 0, []*kgo.Record{record(0, "a"), record(1, "b")}, "0 1;"},
		"by number":          {lines, batchLayout{}, 0, []*kgo.Record{record(0, "a"), record(1, "b"), record(3, "c"), record(4, "d")}, "0-3; 4-4"},
		"by bytes":           {lines, batchLayout{}, 0, []*kgo.Record{record(0, "1234"), record(1, "1234"), record(2, "1")}, "0-1; 2-2"},
		"large record":       {lines, batchLayout{}, 0, []*kgo.Record{record(0, "1"), record(1, "0123456789"), record(2, "1")}, "0-0 1-1; 2-2"},
		"tombstone":          {lines, batchLayout{}, 0, []*kgo.Record{record(0, "a"), tombstone, record(2, "")}, "0-0 1; 2-2"},
		"contains separator": {lines, batchLayout{}, 0, []*kgo.Record{record(0, "a\n"), record(1, "a\nb"), record(2, "\n")}, "0-0 1 refused; 2-2"},
		"stored layout":      {lines, newLayout(3, 0, []batch{{first: 1, last: 2, time: 1, separator: ";"}}), 9, []*kgo.Record{record(0, "a"), record(1, "b"), record(2, "c"), record(3, "d")}, "0 1-2; 3-3"},
		"recreated topic":    {lines, newLayout(3, 0, []batch{{first: 0, last: 2, time: 7, separator: ";"}}), 9, []*kgo.Record{record(0, "a"), record(1, "b")}, "; 0-1"},
		"deleted batch":      {lines, newLayout(3, 0, []batch{{first: 0, last: 2, time: 0, separator: ";"}}), 9, []*kgo.Record{record(5, "a")}, "; 5-5"},
		"incomplete batch":   {lines, newLayout(3, 0, []batch{{first: 0, last: 2, time: 0, separator: ";"}}), 9, []*kgo.Record{record(0, "a"), record(1, "b")}, ";"},
		"offered alone once": {lines, batchLayout{Alone: 2}, 9, []*kgo.Record{record(0, "a"), record(1, "b"), record(2, "c")}, "0 1; 2-2"},
		"never offered":      {lines, batchLayout{Alone: 2}, 1, []*kgo.Record{record(0, "a"), record(1, "b"), record(2, "c")}, "0; 1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newBatcher(c.with, c.layout, c.end)
			now := time.Now()
			d.add(now, c.records...)
			all := func(now time.Time) string {
				var got []string
				for p := d.next(now); p != nil; p = d.next(now) {
					got = append(got, describeGroup(p))
				}
				return strings.Join(got, " ")
			}
			got := all(time.Time{}) + ";"
			if later := all(now.Add(time.Second)); later != "" {
				got += " " + later
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestSeparatorDetection(t *testing.T) {
	for _, c := range []struct {
		value, separator string
		want             bool
	}{
		{"a", "\n", true}, {"a\n", "\n", true}, {"a\nb", "\n", false}, {"\n\n", "\n", false}, {"", "\n", true},
		{"a\r", "\r\n", true}, {"a\r\n", "\r\n", true}, {"ab", "bb", false}, {"a", "aa", false}, {"ba", "ab", true}, {"", "aa", true},
	} {
		if got := isSingleRecord([]byte(c.value), c.separator); got != c.want {
			t.Errorf("%q before %q: %t", c.value, c.separator, got)
		}
		if c.want {
			joined := join([]*kgo.Record{record(0, c.value)}, c.separator)
			if rest, _, found := strings.Cut(string(joined), c.separator); !found || rest != strings.TrimSuffix(c.value, c.separator) {
				t.Errorf("%q before %q becomes %q", c.value, c.separator, joined)
			}
		}
	}
}

// world simulates one partition with a sequence of consumers, each of which can die at any step.
type world struct {
	t      *testing.T
	random *rand.Rand
	// forgets disables the mechanism under test: the broker stores no metadata.
	forgets bool

	log    []*kgo.Record
	stored storedOffset
	// messages maps each record to the key of the message it was offered in, and contents maps
	// keys to content. settled holds the keys whose settlement was confirmed.
	messages map[int64]string
	contents map[string]string
	settled  map[string]bool
	now      time.Time
	broken   string // first violation
	ending   bool   // no more records are produced
}

func (w *world) breaks(format string, args ...any) {
	if w.broken == "" {
		w.broken = fmt.Sprintf(format, args...)
	}
}

func (w *world) produce() {
	offset := int64(w.random.IntN(2))
	if n := len(w.log); n > 0 {
		offset += w.log[n-1].Offset + 1
	}
	r := record(offset, []string{"a", "bb", "", "x\ny", "x;y", "long enough", "end\n"}[w.random.IntN(7)])
	if w.random.IntN(8) == 0 {
		r.Value = nil
	}
	w.log = append(w.log, r)
}

// consumer returns a consumer that continues from the stored offset.
func (w *world) consumer(with *Batch) *receiver {
	r := &receiver{
		topic: "orders", timeout: time.Minute, batch: with, limit: 1 + w.random.IntN(8), parts: map[int32]*partitionState{},
		roomCh: make(chan struct{}, 1), readyCh: make(chan struct{}, 1), dueCh: make(chan struct{}, 1),
	}
	r.over, r.end = context.WithCancelCause(w.t.Context())
	r.commitOffsets = func(_ context.Context, due map[int32]offsetCommit) (*kmsg.OffsetCommitResponse, error) {
		lost := w.random.IntN(6)
		if lost == 0 {
			return nil, errors.New("not sent")
		}
		w.commit(due[0])
		if lost == 1 {
			return nil, errors.New("no answer")
		}
		answer, topic := kmsg.NewPtrOffsetCommitResponse(), kmsg.NewOffsetCommitResponseTopic()
		topic.Partitions = append(topic.Partitions, kmsg.NewOffsetCommitResponseTopicPartition())
		answer.Topics = append(answer.Topics, topic)
		return answer, nil
	}
	o, end := batchLayout{}, int64(0)
	if n := len(w.log); n > 0 {
		end = w.log[n-1].Offset + 1
	}
	if w.stored.offset != noOffset {
		var err error
		if o, err = parseLayout(w.stored.metadata); err != nil {
			w.t.Fatal(err)
		}
	}
	r.parts[0] = r.newPartitionState(with, w.stored.offset, o, end)
	return r
}

func (w *world) commit(c offsetCommit) {
	w.stored = storedOffset{offset: c.offset, metadata: c.metadata}
	if w.forgets {
		w.stored.metadata = batchLayout{Version: layoutVersion}.String()
	}
	if len(w.stored.metadata) > 4096 {
		w.breaks("%d bytes of metadata", len(w.stored.metadata))
	}
	for _, one := range w.log {
		if one.Offset < c.offset && w.messages[one.Offset] == "" {
			w.breaks("record %d was skipped", one.Offset)
		}
	}
}

// take receives a message and checks that it is consistent with earlier ones.
func (w *world) take(r *receiver) *message {
	m := r.takeReady()
	if m == nil {
		return nil
	}
	built := m.build(nil)
	if w.settled[built.Place] {
		w.breaks("%s is offered although it was settled", built.Place)
	}
	if was, known := w.contents[built.Place]; known && was != string(built.Body) {
		w.breaks("%s was %q and is %q", built.Place, was, built.Body)
	}
	w.contents[built.Place] = string(built.Body)
	for _, one := range w.log {
		if one.Offset < m.first || one.Offset > m.last {
			continue
		}
		if was := w.messages[one.Offset]; was != "" && was != built.Place {
			w.breaks("record %d was in %s and is in %s", one.Offset, was, built.Place)
		}
		w.messages[one.Offset] = built.Place
	}
	return m
}

// live runs a consumer for the given number of random steps.
func (w *world) live(r *receiver, steps int) {
	defer r.end(nil)
	read, offered := 0, []*message{}
	for read < len(w.log) && w.log[read].Offset < w.stored.offset {
		read++
	}
	for range steps {
		switch w.random.IntN(7) {
		case 0:
			if !w.ending {
				w.produce()
			}
		case 1, 2:
			n := min(w.random.IntN(5), len(w.log)-read)
			if n > 0 {
				r.add(w.now, 0, w.log[read:read+n:read+n])
				read += n
			}
			w.now = w.now.Add(time.Duration(w.random.IntN(1000)) * time.Millisecond)
			r.formMessages(w.now)
		case 3:
			if due := r.due(); len(due) > 0 {
				_ = r.commitOnce(due)
			}
		case 4, 5:
			if m := w.take(r); m != nil {
				offered = append(offered, m)
			}
		case 6:
			if len(offered) == 0 {
				continue
			}
			i := w.random.IntN(len(offered))
			key := w.messages[offered[i].first]
			r.accept(offered[i], func(err error) { w.settled[key] = w.settled[key] || err == nil })
			offered = append(offered[:i], offered[i+1:]...)
		}
	}
}

// run simulates many consumers and returns the first violation.
func (w *world) run() string {
	settings := []*Batch{
		nil, lines, {Messages: 5, Bytes: 100, Wait: time.Second, Separator: ";"}, {Messages: 2, Bytes: 100, Wait: 0, Separator: "\n"},
	}
	with := settings[1]
	for range 12 {
		if w.random.IntN(3) == 0 {
			with = settings[w.random.IntN(len(settings))]
		}
		w.live(w.consumer(with), w.random.IntN(60))
	}
	w.ending = true
	for range 200 {
		if n := len(w.log); n == 0 || w.stored.offset > w.log[n-1].Offset {
			return w.broken
		}
		w.live(w.consumer(with), 200)
	}
	return "the end is never reached"
}

func newWorld(t *testing.T, seed uint64, forgets bool) *world {
	return &world{
		t: t, random: rand.New(rand.NewPCG(seed, 1)), forgets: forgets, stored: storedOffset{offset: noOffset}, now: time.Unix(0, 0),
		messages: map[int64]string{}, contents: map[string]string{}, settled: map[string]bool{},
	}
}

// Consumers die at any step, responses are lost, and settings change in between. Every record
// must be in exactly one message, which must be the same for all consumers.
func TestAllConsumersFormSameMessages(t *testing.T) {
	for seed := range uint64(1000) {
		if broken := newWorld(t, seed, false).run(); broken != "" {
			t.Fatalf("seed %d: %s", seed, broken)
		}
	}
	for seed := range uint64(1000) {
		if newWorld(t, seed, true).run() != "" {
			return
		}
	}
	t.Error("no violation without stored layouts, so the test cannot fail")
}

func FuzzLayout(f *testing.F) {
	f.Add("")
	f.Add("fairlead-in-0a1b")
	f.Add(newLayout(9, 3, []batch{{1, 2, 3, "\n", ""}, {4, 4, 5, "\n", FormatRecords}, {5, 8, 6, "\x00", ""}}).String())
	f.Add(`{"fairlead":1,"until":3,"batches":[{"separator":"","ranges":[[0,1,2]]}]}`)
	f.Fuzz(func(t *testing.T, metadata string) {
		o, err := parseLayout(metadata)
		if err != nil || o.Version == 0 {
			return
		}
		again, err := parseLayout(newLayout(o.Until, o.Alone, o.batches()).String())
		if err != nil || fmt.Sprint(again.batches()) != fmt.Sprint(o.batches()) {
			t.Errorf("%q becomes %v, %v", metadata, again, err)
		}
	})
}
