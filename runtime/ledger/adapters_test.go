package ledger

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestPushForgetsUnusedBinariesOnlyIfNothingHappenedSince(t *testing.T) {
	m := owned(t, MachineVersion, map[string]string{"in": "ftp://bank 1"})
	push := func(sum string, seen uint64, unused ...string) (recorded string) {
		do(t, m, &pb.Command{Kind: &pb.Command_PushAdapter{PushAdapter: &pb.PushAdapter{
			Adapter: &pb.PushedAdapter{Name: "redis", Sha256: sum}, Unused: unused, Seen: seen,
		}}})
		for _, a := range m.s.GetPushedAdapters() {
			recorded += a.GetSha256()
		}
		return recorded
	}
	stale := LastEvent(m.s)
	push("a", stale)
	if got := push("b", stale, "a"); got != "ab" {
		t.Errorf("after a stale push, got %q, want ab", got)
	}
	if got := push("b", LastEvent(m.s), "a"); got != "b" {
		t.Errorf("after a repeated push, got %q, want b", got)
	}
}
