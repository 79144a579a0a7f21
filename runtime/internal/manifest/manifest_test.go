package manifest

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func message(id string) *adapterpb.Message {
	return &adapterpb.Message{Id: id, Context: map[string]string{"fairlead.location": "orders"}}
}

func TestFindingsAreNoPartOfTheMessage(t *testing.T) {
	data, err := Encode(message("m"), Findings{Properties: map[string]string{"custom.customer": "zebra"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, found, err := Decode(data)
	if err != nil || !proto.Equal(m, message("m")) || found.Properties["custom.customer"] != "zebra" {
		t.Errorf("got %v, %+v, %v", m, found, err)
	}
}

func TestPartsThatTheHistoryMayLackAreNoticed(t *testing.T) {
	step := func(kind string) tracking.Entry { return tracking.Entry{Kind: kind} }
	received, again, suspended := step(tracking.Received), step(tracking.TakenAgain), step(tracking.Suspended)
	pass := func(untried int) tracking.Entry {
		return tracking.Entry{Kind: tracking.Finished, Facts: tracking.Facts{Decision: &tracking.Decision{Parts: 9, Untried: untried}}}
	}
	for name, c := range map[string]struct {
		steps    []tracking.Entry
		complete bool
	}{
		"one pass":               {[]tracking.Entry{received, pass(0), step(tracking.Settled)}, true},
		"resumed":                {[]tracking.Entry{received, pass(4), suspended, again, received, pass(0)}, true},
		"crashed and repeated":   {[]tracking.Entry{received, again, received, pass(0)}, false},
		"crashed and settled":    {[]tracking.Entry{received, step(tracking.Settled)}, false},
		"begun on another node":  {[]tracking.Entry{again, received, pass(0)}, false},
		"discarded with untried": {[]tracking.Entry{received, pass(4), suspended, step(tracking.Discarded)}, false},
	} {
		if got := hasAllParts(&tracking.Record{Steps: c.steps}); got != c.complete {
			t.Errorf("%s: got %t, want %t", name, got, c.complete)
		}
	}
}

func TestSearchFindsWhatTheHistoryLacks(t *testing.T) {
	store, err := tracking.Open(tracking.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	examined := func(customer string) *Findings {
		return &Findings{Properties: map[string]string{"custom.customer": customer}, Examined: true}
	}
	for id, c := range map[string]struct {
		found *Findings // nil for a copy from release 0.8.0
		steps []string
	}{
		"lost":           {examined("zebra"), nil},
		"other":          {examined("walrus"), nil},
		"in history":     {examined("zebra"), []string{tracking.Received}},
		"failed":         {&Findings{}, []string{tracking.Received, tracking.Suspended}},
		"failed part":    {&Findings{}, []string{tracking.Received, tracking.Split}},
		"split":          {&Findings{PartsExamined: true}, []string{tracking.Received, tracking.Split, tracking.Suspended}},
		"split and lost": {&Findings{PartsExamined: true}, nil},
		"old":            {nil, []string{tracking.Received, tracking.Processed}},
		"old and lost":   {nil, nil},
	} {
		data, err := proto.Marshal(message(id))
		if c.found != nil {
			data, err = Encode(message(id), *c.found, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := store.Content(id, tracking.ManifestPart, bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}
		for _, kind := range c.steps {
			store.Note(tracking.Entry{Message: id, Location: "orders", Kind: kind})
		}
	}
	search := func(q tracking.Query) (got []string) {
		records, _, err := Searcher{Store: store}.Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range records {
			got = append(got, r.Message+": "+r.Steps[len(r.Steps)-1].Kind)
		}
		slices.Sort(got)
		return got
	}
	want := []string{"failed part: unexamined", "failed: unexamined", "lost: processed", "old and lost: unexamined", "split and lost: unexamined"}
	if got := search(tracking.Query{Search: "zebra"}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := search(tracking.Query{Search: "zebra", Location: "invoices"}); len(got) > 0 {
		t.Errorf("another location has %q", got)
	}
}
