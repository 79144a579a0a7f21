package content

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

func TestUnavailableContentSaysWhereItIs(t *testing.T) {
	members := make([]membership.Member, 1)
	members[0].Name, members[0].State = "n1", membership.Dead
	f := New(Config{Members: func() []membership.Member { return members }})
	got := f.explainNoContent(&api.Message{State: api.MessageSuspended, Where: "in the dead-letter queue pay.dead"}, "")
	for _, want := range []string{"pay.dead", "node n1", "try again"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestReceiptIsFoundByBothNamesOfItsPort(t *testing.T) {
	m := &api.Message{Ports: []apitypes.PortOutcome{{Port: "old", RenamedTo: "new", Receipts: make([]apitypes.DeliveryReceipt, 1)}}}
	for _, port := range []string{"old", "new"} {
		if _, err := receiptOf(m, api.OutputSelector{Port: port}); err != nil {
			t.Error(err)
		}
	}
}
