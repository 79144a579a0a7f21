package api

import (
	"context"
	"encoding/csv"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// deliveryBackend exports one delivery, and reports one coverage after the other.
type deliveryBackend struct {
	Backend
	coverages []apitypes.Coverage
}

func (b *deliveryBackend) Coverage(context.Context, MessageFilter) (*apitypes.Coverage, error) {
	next := b.coverages[0]
	b.coverages = append(b.coverages[1:], next)
	return &next, nil
}

func (b *deliveryBackend) ExportDeliveries(_ context.Context, f apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error {
	return emit(&apitypes.Delivery{
		Message: &Message{ID: heldID}, Port: apitypes.PortOutcome{Port: f.Port, Outcome: apitypes.OutcomeDelivered},
		Receipt: &apitypes.DeliveryReceipt{Answer: "=cmd()", Parts: []apitypes.Checksum{{Size: 83, SHA256: "abc"}}},
	})
}

func TestDeliveryExportSaysWhatItCovers(t *testing.T) {
	export := func(coverages ...apitypes.Coverage) ([][]string, *apitypes.Coverage, error) {
		server := httptest.NewServer(NewServer(&deliveryBackend{sample(), coverages}, Options{}).Handler())
		defer server.Close()
		client, err := Dial(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		body, err := client.DeliveryExport(t.Context(), apitypes.DeliveryFilter{Port: "partner"})
		if err != nil {
			return nil, nil, err
		}
		defer body.Close()
		rows, err := csv.NewReader(body).ReadAll()
		return rows, body.Coverage, err
	}
	complete := apitypes.Coverage{Complete: true}
	rows, coverage, err := export(complete)
	if err != nil || !coverage.Complete {
		t.Fatalf("got %+v, %v", coverage, err)
	}
	for column, want := range map[string]string{"port": "partner", "outcome": "delivered", "size": "83", "sha256": "abc", "answer": "'=cmd()", "coverage": "complete"} {
		if got := rows[1][slices.Index(rows[0], column)]; got != want {
			t.Errorf("%s: got %q, want %q", column, got, want)
		}
	}

	short := apitypes.Coverage{Since: new(time.Now()), Gaps: []string{"the history begins at noon"}}
	rows, coverage, err = export(short)
	if err != nil || !slices.Equal(coverage.Gaps, short.Gaps) || coverage.Complete {
		t.Fatalf("got %+v, %v", coverage, err)
	}
	if last := len(rows[0]) - 1; !strings.Contains(rows[0][last], "INCOMPLETE: the history begins at noon") || rows[1][last] != "incomplete" {
		t.Errorf("the file does not say what it lacks: %q", rows)
	}

	if _, _, err := export(complete, short); err == nil {
		t.Error("an export that lost its beginning looks complete")
	}
}

func TestDetailNamesTheActorOnce(t *testing.T) {
	for detail, want := range map[string]string{
		"":                      "by ada on a",
		"by ada":                "by ada on a",
		"corrected by ada on a": "corrected by ada on a",
		"step 1 failed":         "step 1 failed; by ada on a",
	} {
		d := &apitypes.Delivery{Message: &apitypes.Message{Reason: detail}, By: "ada on a"}
		if got := deliveryRow(d)[slices.Index(deliveryColumns, "detail")]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
