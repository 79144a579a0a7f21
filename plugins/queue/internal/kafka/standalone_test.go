package kafka_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// putEverywhere adds a message to each partition.
func putEverywhere(t *testing.T, k *queuetest.Kafka, partitions int32) {
	t.Helper()
	for n := range partitions {
		k.Put(t, &kgo.Record{Topic: "orders", Partition: n, Value: []byte("x")})
	}
}

// placesOf returns the sorted PARTITION:OFFSET of each item.
func placesOf(items []adaptertest.Item) []string {
	var places []string
	for _, item := range items {
		parts := strings.Split(item.Key, ":") // at:TOPIC:PARTITION:OFFSET:TIME
		places = append(places, parts[2]+":"+parts[3])
	}
	slices.Sort(places)
	return places
}

// Offsets are stored under the group's name, so another node continues where the first stopped.
func TestStandalonePartitionsUseGroupOffsets(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 4, "orders")
	putEverywhere(t, k, 4)
	h := k.Location(t, map[string]any{"partitions": []int{0, 3}})
	if got := placesOf(h.WaitItems("in", 2)); !slices.Equal(got, []string{"0:0", "3:0"}) {
		t.Errorf("partitions 0 and 3 have %v", got)
	}
	for _, item := range h.Items("in") {
		if err := h.Settle("in", item.Key, sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
	if got := fmt.Sprint(k.Committed(t, "g")); got != "map[0:1 3:1]" {
		t.Errorf("committed %s", got)
	}
	h.Kill()
	putEverywhere(t, k, 4)
	h = k.Location(t, map[string]any{"partitions": "all"})
	want := []string{"0:1", "1:0", "1:1", "2:0", "2:1", "3:1"}
	if got := placesOf(h.WaitItems("in", len(want))); !slices.Equal(got, want) {
		t.Errorf("all partitions have %v, want %v", got, want)
	}
}

// Nothing is lost during a broker outage, and commits follow a coordinator that has moved.
func TestStandaloneSurvivesOutageAndCoordinatorMove(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafkaOf(t, 3, 2, "orders")
	putEverywhere(t, k, 2)
	h := k.Location(t, map[string]any{"partitions": "all", "timeout": "2s"})
	settle := func() {
		t.Helper()
		for _, item := range h.Items("in") {
			await.Until(t, "message "+item.Key+" to be settled", func() bool { return h.Settle("in", item.Key, sdk.Delivered) == nil })
		}
	}
	h.WaitItems("in", 2)
	was := k.CoordinatorFor("g")
	for range 50 { // chosen at random
		if k.RehashCoordinators(); k.CoordinatorFor("g") != was {
			break
		}
	}
	settle()
	if got := fmt.Sprint(k.Committed(t, "g")); got != "map[0:1 1:1]" {
		t.Errorf("committed %s after the coordinator has moved", got)
	}
	k.Down(t)
	h.WaitBackingOff("in")
	k.Up(t)
	h.WaitWorking("in")
	putEverywhere(t, k, 2)
	await.Until(t, "the messages after the outage", func() bool {
		return slices.Equal(placesOf(h.Items("in")), []string{"0:1", "1:1"})
	})
	settle()
	if got := fmt.Sprint(k.Committed(t, "g")); got != "map[0:2 1:2]" {
		t.Errorf("committed %s after the outage", got)
	}
}

func TestUnreadablePartitionsAreRejected(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 2, "orders")
	if got := k.Location(t, map[string]any{"partitions": []int{2}}).WaitBackingOff("in"); !strings.Contains(got, "has no partition 2") {
		t.Errorf("nonexistent partition: %q", got)
	}
	putEverywhere(t, k, 2)
	member := k.Location(t, nil)
	member.WaitItems("in", 2)
	h := k.Location(t, map[string]any{"partitions": "all", "timeout": "1s"})
	for _, item := range h.WaitItems("in", 2) {
		_ = h.Settle("in", item.Key, sdk.Delivered)
	}
	waitAlert(t, h, "has active members") // a timeout may be reported first
}
