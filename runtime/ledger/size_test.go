package ledger

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A port that fails for a weekend can suspend a million messages, each with its details for
// display.
func TestSuspendedMessageMemoryFootprint(t *testing.T) {
	if race.Enabled {
		t.Skip("measures memory, which the race detector changes")
	}
	const items, most = 20_000, 620
	m := running(t)
	noon := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	before := heapBytes()
	for i := range items {
		at := noon.Add(time.Duration(i) * time.Second)
		name := fmt.Sprintf("order-%07d.edi", i)
		id := fmt.Sprintf("0198f2c4-7e1a-7000-8000-%012d", i)
		key := fmt.Sprintf("/srv/edi/out/%s|1200|%d", name, at.Unix())
		s := &pb.Suspend{
			Reason: "gave up after 3 retries: create /srv/erp/in: no space left on device", Name: name,
			Context: map[string]string{
				"file.name": name, "file.path": "/srv/edi/out/" + name, "file.directory": "/srv/edi/out", "file.size": "1200",
				"file.modified": at.Format(time.RFC3339), "fairlead.location": "supplier-orders",
				"fairlead.id": id, "fairlead.received_at": at.Add(time.Minute + 774*time.Millisecond).Format(time.RFC3339Nano),
			},
		}
		for attempt := range 4 {
			s.Attempts = append(s.Attempts, &pb.Attempt{
				AtMs: at.Add(time.Duration(attempt) * 5 * time.Minute).UnixMilli(), Port: "warehouse", Error: "create /srv/erp/in: no space left on device",
			})
		}
		c := fates("g", "a1", 1, intended(key, id, "warehouse"),
			&pb.FateChange{Location: "in", Key: key, Change: &pb.FateChange_Suspend{Suspend: s}})
		c.AtMs = at.Add(time.Minute).UnixMilli()
		data, err := Encode(c)
		if err != nil {
			t.Fatal(err)
		}
		c, err = Decode(data) // as raft delivers it, without shared memory
		if err != nil {
			t.Fatal(err)
		}
		do(t, m, c)
	}
	each := (heapBytes() - before) / items
	t.Logf("%d bytes each", each)
	if each > most {
		t.Errorf("a suspended message takes %d bytes of memory, want %d at most", each, most)
	}
	runtime.KeepAlive(m)
}

func heapBytes() uint64 {
	runtime.GC()
	runtime.GC() // frees what the first collection only marked as unused
	var s runtime.MemStats
	runtime.ReadMemStats(&s)
	return s.HeapAlloc
}
