package items

import (
	"testing"
	"time"

	"github.com/google/uuid"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestArrivalIDsSortByTime(t *testing.T) {
	previous := ""
	for _, ns := range []int64{0, 1, 255, 256, 999_999, 1_000_000} {
		at := time.Unix(1.8e9, ns)
		item := &adapterpb.Item{Key: at.String(), ArrivedNs: at.UnixNano()}
		id := ArrivalID("orders", item)
		parsed := uuid.MustParse(id)
		if parsed.Version() != 7 || parsed.Variant() != uuid.RFC4122 || IDTime(id).UnixMilli() != at.UnixMilli() {
			t.Errorf("%s is not a UUIDv7 for %v", id, at)
		}
		if id <= previous || id == ArrivalID("audit", item) {
			t.Errorf("%s does not follow %s, or another location has it too", id, previous)
		}
		previous = id
	}
}

func TestArrivalIDNeverChanges(t *testing.T) {
	const want = "01a3185c-5000-7000-8019-5e0a8a7f6991"
	if got := ArrivalID("orders", &adapterpb.Item{Key: "orders:1", ArrivedNs: 1.8e18}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
