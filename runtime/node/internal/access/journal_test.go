package access

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
)

func TestJournalRecordsOfOtherApplicationsAreHidden(t *testing.T) {
	own := api.ApplicationSet{Names: []string{"billing"}}
	delivery := func(location, port string) *apitypes.JournalRecord {
		return &apitypes.JournalRecord{CurrentLocation: location, Delivery: &apitypes.JournalDelivery{Port: port, Receipt: &apitypes.DeliveryReceipt{}}}
	}
	export := func(kind, name string) *apitypes.JournalRecord {
		return &apitypes.JournalRecord{Event: &api.Event{Kind: audit.Exported, Subject: apitypes.EventSubject{Kind: kind, Name: name}}}
	}
	for name, test := range map[string]struct {
		record         *apitypes.JournalRecord
		shown, receipt bool
	}{
		"own delivery":     {delivery("billing.in", "billing.out"), true, true},
		"foreign port":     {delivery("billing.in", "hr.out"), true, false},
		"foreign location": {record: delivery("hr.in", "billing.out")},
		"own export":       {record: export("port", "billing.out"), shown: true},
		"own application":  {record: export("application", "billing"), shown: true},
		"foreign export":   {record: export("application", "hr")},
		"sign-in":          {record: &apitypes.JournalRecord{Event: &api.Event{Kind: audit.SignedIn}}},
		"restore":          {record: &apitypes.JournalRecord{Gap: &apitypes.JournalGap{}}, shown: true},
		"foreign gap":      {record: &apitypes.JournalRecord{CurrentLocation: "hr.in", Gap: &apitypes.JournalGap{Location: "hr.in"}}},
	} {
		shown := restrictRecord(own, test.record)
		receipt := shown && test.record.Delivery != nil && test.record.Delivery.Receipt != nil
		if shown != test.shown || receipt != test.receipt {
			t.Errorf("%s: got shown %t and receipt %t, want %t and %t", name, shown, receipt, test.shown, test.receipt)
		}
	}
}
