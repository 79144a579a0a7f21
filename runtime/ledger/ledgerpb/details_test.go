package ledgerpb

import (
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestPackedDetailsRoundTrip(t *testing.T) {
	full := "create /srv/erp/in: no space left on device"
	d := &FateDetails{
		Name: "order-0000001.edi", OrderKey: "customer", Waived: []string{"archive", "billing"}, Likeness: 7, Content: 8,
		Context: map[string]string{
			"file.name": "order-0000001.edi", "file.path": "/srv/edi/out/order-0000001.edi", "file.directory": "/srv/edi/out", "file.size": "1200",
			"file.modified": "2026-11-22T12:00:00Z", "fairlead.location": "supplier-orders",
		},
	}
	for at := range int64(4) {
		d.Attempts = append(d.Attempts, &Attempt{AtMs: 1795348800000 + at*300_000, Port: "warehouse", Error: full})
	}
	f := &Fate{State: Fate_SUSPENDED, MessageId: "m", Reason: "gave up after 3 retries: " + full}
	f.SetDetails(d)
	whole := len(f.unknownFields)
	f.PackDetails()
	t.Logf("%d bytes, packed in %d: %q", whole, len(f.unknownFields), f.unknownFields)
	if 2*len(f.unknownFields) > whole {
		t.Errorf("%d bytes are packed in %d, want half of them at most", whole, len(f.unknownFields))
	}
	f.PackDetails() // idempotent
	if got := f.Details(); !proto.Equal(got, d) {
		t.Errorf("got %v\nwant %v", got, d)
	}
	if f.GetOrderKey() != "customer" || len(f.GetWaived()) != 2 || f.GetWaived()[1] != "billing" || f.GetLikeness() != 7 || f.GetContent() != 8 ||
		f.GetName() != d.Name || f.GetContext()["file.size"] != "1200" || f.GetAttempts()[3].GetError() != full {
		t.Errorf("one by one the details of %v differ", f)
	}
	next := &Fate{}
	next.ShareDetails(f) // next has a different reason
	if !proto.Equal(next.Details(), d) {
		t.Errorf("a fate with the same details has %v", next.Details())
	}
}
