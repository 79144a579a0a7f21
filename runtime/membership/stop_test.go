package membership

import "testing"

// With one peer, the wan profile takes longer to repeat an announcement than Leave waits.
func TestStopSucceedsBeforeTheAnnouncementIsFullyRepeated(t *testing.T) {
	t.Parallel()
	a := gossip(t, Config{Node: "a"})
	b, err := Start(Config{Node: "b", Address: "127.0.0.1:0", Profile: "wan", Join: []string{a.Address()}})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, b)
	sees(t, b, "a", "alive", in(Alive))
	crash(t, a) // replies to its probes would carry the announcement too
}
