package files_test

import (
	"io"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestClaimedFilesFollowARenamedLocation(t *testing.T) {
	d := newDisk(t)
	d.put(t, "order.xml", []byte("order"))
	list := func(name string, epoch uint64, former ...string) (sdk.PolledSource, []sdk.Item) {
		t.Helper()
		e := env(t)
		e.Endpoint, e.Epoch, e.FormerNames = name, epoch, former
		src, err := files.NewSource(files.Location{
			Protocol: "file", Directory: ".", SizeIs: sdk.Exact,
			Selection: files.Selection{Pattern: "*"}, Taking: files.Taking{AfterDelivery: files.AfterDelete, Claim: true},
		}, mannered{folder{d.dir}, both}, e)
		if err != nil {
			t.Fatal(err)
		}
		items, err := src.List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return src, items
	}
	src, claimed := list("orders", 9)
	content, err := src.Open(t.Context(), claimed[0])
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		_, _ = io.Copy(io.Discard, part.Reader)
	}
	if err := content.Close(); err != nil {
		t.Fatal(err)
	}
	if _, items := list("invoices", 10, "bills"); len(items) != 0 {
		t.Errorf("another location lists %d claimed files", len(items))
	}
	// After two renames, and in a group with lower epochs.
	src, items := list("orders-de", 2, "orders", "orders-eu")
	if len(items) != 1 || items[0].Key != claimed[0].Key {
		t.Fatalf("the renamed location lists %+v, want the claimed file under its key", items)
	}
	if err := src.Settle(t.Context(), items[0]); err != nil || len(d.names(t)) > 0 {
		t.Errorf("settle: %v, left %q", err, d.names(t))
	}
}
