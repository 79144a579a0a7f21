package natsjs

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func TestRetainedOnlyIfNothingCanBeMissing(t *testing.T) {
	made := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	long := made.Add(-time.Hour) // before any message with that ID
	just := made.Add(-time.Minute)
	info := func(change func(*jetstream.StreamInfo)) *jetstream.StreamInfo {
		i := &jetstream.StreamInfo{Created: long.Add(-time.Hour), State: jetstream.StreamState{
			Msgs: 10, FirstSeq: 1, LastSeq: 10, FirstTime: just, LastTime: made,
		}}
		change(i)
		return i
	}
	for name, c := range map[string]struct {
		change func(*jetstream.StreamInfo)
		want   bool
	}{
		"all there":                    {func(i *jetstream.StreamInfo) {}, true},
		"never used":                   {func(i *jetstream.StreamInfo) { i.State = jetstream.StreamState{} }, true},
		"never used, other start":      {func(i *jetstream.StreamInfo) { i.Config.FirstSeq = 100; i.State = jetstream.StreamState{LastSeq: 99} }, true},
		"created later":                {func(i *jetstream.StreamInfo) { i.Created = made.Add(time.Millisecond) }, false},
		"gap":                          {func(i *jetstream.StreamInfo) { i.State.Msgs = 9 }, false},
		"old ones gone":                {func(i *jetstream.StreamInfo) { i.State.FirstSeq, i.State.Msgs, i.State.FirstTime = 3, 8, long }, true},
		"old and newer ones gone":      {func(i *jetstream.StreamInfo) { i.State.FirstSeq, i.State.Msgs = 3, 8 }, false},
		"emptied, last one long ago":   {func(i *jetstream.StreamInfo) { i.State.FirstSeq, i.State.Msgs, i.State.LastTime = 11, 0, long }, true},
		"emptied, last one lately":     {func(i *jetstream.StreamInfo) { i.State.FirstSeq, i.State.Msgs = 11, 0 }, false},
		"emptied, time of last lost":   {func(i *jetstream.StreamInfo) { i.State.FirstSeq, i.State.Msgs, i.State.LastTime = 11, 0, time.Time{} }, false},
		"broker lost some on its disk": {func(i *jetstream.StreamInfo) { i.State.Lost = &jetstream.LostStreamData{} }, false},
	} {
		if got := retained(info(c.change), made); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestWithinWindowUsesHalfWindowAndBrokerClock(t *testing.T) {
	made := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	for age, want := range map[time.Duration]bool{
		-time.Second: false, 0: true, 59 * time.Second: true, 60 * time.Second: false, 3 * time.Minute: false,
	} {
		info := &jetstream.StreamInfo{TimeStamp: made.Add(age), Config: jetstream.StreamConfig{Duplicates: 2 * time.Minute}}
		if got := withinWindow(info, made); got != want {
			t.Errorf("age %s: %t, want %t", age, got, want)
		}
	}
}
