package pipeline

import "testing"

func TestDeliveryIDIsFrozen(t *testing.T) {
	const want = "0198c0de-0000-768f-8535-218522478c30"
	if got := DeliveryID("0198c0de-0000-7000-8000-000000000001", "billing"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
