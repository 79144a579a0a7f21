package adaptertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// brokenEnv selects the defect that TestBroken's adapter simulates.
const brokenEnv = "FAIRLEAD_TEST_BROKEN"

func TestBroken(t *testing.T) {
	side, what, ok := strings.Cut(os.Getenv(brokenEnv), ":")
	if !ok {
		return // runs only as a subprocess of TestKitFindsBrokenAdapters
	}
	if side == "sink" {
		c := sinkCase(what)
		c.Timeout = 2 * time.Second
		adaptertest.Sink(t, c)
		return
	}
	if side == "network" {
		source, sink := tcpSource(what), tcpSink(what)
		source.Timeout, sink.Timeout = 2*time.Second, 2*time.Second
		adaptertest.Source(t, source)
		adaptertest.Sink(t, sink)
		return
	}
	if side == "process" {
		adaptertest.Source(t, sourceWithStartTimeInKeys())
		return
	}
	if side == "queue" {
		adaptertest.Source(t, adaptertest.SourceCase{
			Adapter: memoryQueue, New: brokenQueue(what), Timeout: 2 * time.Second, Ordered: true,
			Recalls: what != "silent recaller",
		})
		return
	}
	adaptertest.Source(t, adaptertest.SourceCase{
		Adapter: memory, New: sourceFixture(map[string]any{"broken": what}), Timeout: 2 * time.Second,
	})
}

// Each check must fail for an adapter that has the corresponding defect.
func TestKitFindsBrokenAdapters(t *testing.T) {
	for _, c := range []struct{ broken, check string }{
		{"source:truncated", "delivers_every_size_whole"},
		{"source:no sizes", "delivers_every_size_whole"},
		{"source:blind open", "delivers_no_other_version_than_was_listed"},
		{"source:unstable keys", "keys_outlive_a_restart"},
		{"process:start time", "keys_are_the_same_in_a_new_process"},
		{"source:no settle", "settle_takes_only_what_was_delivered"},
		{"source:blind settle", "settle_spares_an_item_that_changed"},
		{"source:one record", "versions_share_a_record"},
		{"source:version in record", "versions_share_a_record"},
		{"source:never closes", "delivers_odd_names"},
		{"source:leak", "leaves_no_goroutines"},
		{"queue:backwards", "keeps_the_order_when_asked"},
		{"queue:recalls another", "brings_suspended_items_back"},
		{"queue:recalls once", "brings_suspended_items_back"},
		{"queue:recalls forever", "brings_suspended_items_back"},
		{"queue:silent recaller", "brings_suspended_items_back"},
		{"queue:no recaller", "brings_suspended_items_back"},
		{"queue:ignores pause", "pause_takes_up_nothing_new_and_ends_well"},
		{"sink:truncated", "sends_every_size_whole_and_once"},
		{"sink:duplicates", "the_same_message_twice_arrives_once"},
		{"sink:always arrived", "probe_tells_what_has_arrived"},
		{"sink:absent when taken", "probe_tells_what_has_arrived"},
		{"network:half a listing", "rejects_partial_reads"},
		{"network:short reads", "rejects_partial_reads"},
		{"network:unguarded", "stops_in_the_middle_when_the_lease_ends"},
		{"network:always disconnected", "sends_once_over_connections_that_break"},
		{"sink:visible while sending", "shows_nothing_partial"},
		{"sink:ignores the lease", "stops_in_the_middle_when_the_lease_ends"},
		{"sink:compares only the name", "tells_messages_of_one_name_apart"},
		{"sink:leaves something", "sends_every_size_whole_and_once"},
		{"sink:plain error", "says_that_it_is_disconnected,_and_recovers"},
	} {
		t.Run(c.broken, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestBroken$/^"+c.check+"$", "-test.v")
			cmd.Env = append(os.Environ(), brokenEnv+"="+c.broken)
			out, err := cmd.CombinedOutput()
			if err == nil || !strings.Contains(string(out), "--- FAIL: TestBroken/"+c.check) {
				t.Errorf("check %s did not detect the defect (%v):\n%s", c.check, err, out)
			}
		})
	}
}
