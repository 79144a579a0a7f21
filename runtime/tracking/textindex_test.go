package tracking

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/search"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/searchable"
)

func TestIndexPointsLaterValuesToTheArrival(t *testing.T) {
	x := indexer{arrivals: map[string]int64{}}
	for i, st := range []Entry{
		{Message: "m", Kind: Received, Name: "a.csv"},
		{Message: "m", Kind: Processed, Context: map[string]string{"custom.order": "PO1", "custom.password": "hunter2"}},
		{Message: "m", Kind: Sent, Text: WrittenPrefix + "a.json"},
		{Message: "earlier", Kind: Sent, Text: WrittenPrefix + "b.json"},
	} {
		x.add(appendFrame(nil, &st)[frameHeader:], int64(i+1))
	}
	for text, want := range map[string][]int64{"po1": {1}, "a.json": {1}, "b.json": {4}, "hunter2": nil, "written": nil} {
		if got := matchingOffsets(nil, x.index, []byte(text)); !slices.Equal(got, want) {
			t.Errorf("%s: offsets %v, want %v", text, got, want)
		}
	}
}

func TestIndexHasNoCandidatesForPartsOfGeneratedValues(t *testing.T) {
	const id, key = "01a4711b-2027-7000-8000-00000000abcd", "a.csv|4711|2027-01-02T03:04:05.204711853Z"
	x := indexer{arrivals: map[string]int64{}}
	for _, st := range []Entry{
		{Message: id, Key: key, Kind: Received, Name: "a.csv", Context: map[string]string{
			"file.size": "4711", "file.modified": "2027-01-02T03:04:05.204711853Z", "fairlead.id": id,
		}},
		{Message: id, Key: key, Kind: Sent, Text: WrittenPrefix + "/out/" + id + ".csv"},
	} {
		x.add(appendFrame(nil, &st)[frameHeader:], 1)
	}
	for text, want := range map[string]bool{"2027": false, "4711": false, "01a4711": false, "01a4711b": true, key: true, id + ".csv": true} {
		var offsets []int64
		for _, needle := range (&Query{Text: text}).words().Needles()[0] {
			offsets = matchingOffsets(offsets, x.index, []byte(needle))
		}
		if got := len(offsets) > 0; got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}

func TestIDPrefixOfAnyLength(t *testing.T) {
	const a, b = "01a4711b-0000-7000-8000-000000000001", "01b4711b-0000-7000-8000-000000000002"
	w := newWorld(t, nil)
	w.note(a, Received)
	w.note(b, Received, named(a+".xml", nil))
	if got := messages(w.query(Query{IDPrefix: "01a"})); got != a {
		t.Errorf("got %q, want %s", got, a)
	}
}

func TestSkimmingFindsTheSameFieldsAsDecoding(t *testing.T) {
	parts := []apitypes.Checksum{{Size: 1, SHA256: "aa"}, {Size: 2}, {Size: 3, SHA256: "cc"}}
	steps := append(fileTransfer(1), Entry{Kind: Received}, Entry{Kind: Received, Facts: Facts{Parts: parts}})
	for _, answer := range []string{"", `250 <"queued">`, "parts:[{}]"} {
		receipt := &apitypes.DeliveryReceipt{Answer: answer, Parts: parts[:len(answer)%4], Response: &parts[2]}
		steps = append(steps, Entry{Kind: Sent, Facts: Facts{Receipt: receipt, Decision: &Decision{Parts: 2}}})
	}
	describe := func(e Entry, err error) string {
		var fields searchable.Fields
		e.addFields(&fields)
		slices.SortFunc(fields, func(a, b search.Field) int { return strings.Compare(a.Name+a.Value, b.Name+b.Value) })
		return fmt.Sprint(fields, e.lacksChecksum(), err)
	}
	var s skimmer
	for _, st := range steps {
		payload := appendFrame(nil, &st)[frameHeader:]
		if got, want := describe(s.skim(payload)), describe(decodeEntry(payload)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSearchByReceipt(t *testing.T) {
	w := newWorld(t, nil)
	steps := fileTransfer(1)
	steps[2].Receipt.Parts = []apitypes.Checksum{{SHA256: "c0ffee"}}
	for _, st := range slices.Concat(steps, fileTransfer(2)[:1]) {
		w.Note(st)
	}
	w.note("from-0.6.0", Received)
	for _, c := range []struct {
		query Query
		want  string
	}{
		{Query{Search: steps[0].Parts[0].SHA256}, steps[0].Message},
		{Query{Search: "c0ffee"}, steps[0].Message},
		{Query{Search: "c0ff"}, ""},
		{Query{Search: "transfer complete"}, steps[0].Message},
		{Query{WithoutChecksum: true}, "from-0.6.0"},
	} {
		if got := messages(w.query(c.query)); got != c.want {
			t.Errorf("%+v finds %q, want %q", c.query, got, c.want)
		}
	}
}

func TestIndexHasDisplayedValues(t *testing.T) {
	const address, changed = "https://erp.example:8443/in?kind=order", "2027-01-02 03:04:05"
	w := newWorld(t, nil)
	w.noteAll("other")
	w.note("m1", Received, named("a.csv", map[string]string{"sql.column.changed": changed}))
	w.note("m1", apitypes.StepAcknowledged, func(e *Entry) { e.Text = "MDN 4711" })
	w.note("m1", Sent, func(e *Entry) {
		e.Receipt = &apitypes.DeliveryReceipt{Address: address, Response: &apitypes.Checksum{SHA256: "5e5e"}}
	})
	for _, text := range []string{address, "erp.example:8443", changed, "MDN 4711", "5e5e"} {
		if got := messages(w.query(Query{Search: text})); got != "m1" {
			t.Errorf("%q finds %q", text, got)
		}
	}
}
