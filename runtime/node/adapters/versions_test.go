package adapters

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestNodeAndClusterAgreeOnTheChosenBinary(t *testing.T) {
	b := Of(handler.Binary{Name: "x", SHA256: "installed"})
	b.SetStored([]handler.Binary{{Name: "x", SHA256: "one"}, {Name: "x", SHA256: "two"}, {Name: "y", SHA256: "three"}})
	session := &pb.Session{Adapters: []*pb.AdapterInfo{{Name: "x", Sha256: "installed"}}, AdapterStore: &pb.AdapterStore{}}
	for _, stored := range b.Stored() {
		session.AdapterStore.Binaries = append(session.AdapterStore.Binaries, &pb.AdapterInfo{Name: stored.Name, Sha256: stored.SHA256})
	}
	for _, c := range []struct{ adapter, pinned, want string }{
		{"x", "", "installed"},
		{"x", "one installed", "installed"}, // a node that was restarted with a new file
		{"x", "absent two one", "two"},
		{"x", "three", ""},
		{"y", "", ""},
		{"y", "three", "three"},
	} {
		pinned := strings.Fields(c.pinned)
		chosen, err := b.Choose(c.adapter, pinned...)
		if chosen.SHA256 != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%+v: the node chooses %q, %v", c, chosen.SHA256, err)
		}
		if got := ledger.AdapterOn(session, c.adapter, pinned).GetSha256(); got != c.want {
			t.Errorf("%+v: the cluster expects %q", c, got)
		}
	}
}
