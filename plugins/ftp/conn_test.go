package main

import (
	"net"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// countingConn notes the deadlines that are set.
type countingConn struct {
	net.Conn
	reads, writes []time.Time
}

func (c *countingConn) Read(p []byte) (int, error)        { return len(p), nil }
func (c *countingConn) Write(p []byte) (int, error)       { return len(p), nil }
func (c *countingConn) SetReadDeadline(t time.Time) error { c.reads = append(c.reads, t); return nil }
func (c *countingConn) SetWriteDeadline(t time.Time) error {
	c.writes = append(c.writes, t)
	return nil
}

// Every read and write gets the full timeout, but few of them set a deadline.
func TestDeadlinesAreRarelyReset(t *testing.T) {
	t.Parallel()
	race.Synctest(t, func(t *testing.T) {
		const timeout, step, steps = 8 * time.Second, 10 * time.Millisecond, 1000
		counting := &countingConn{}
		c := &rollingConn{Conn: counting, timeout: timeout}
		for range steps {
			_, _ = c.Read(make([]byte, 1))
			_, _ = c.Write([]byte{1})
			for _, set := range [][]time.Time{counting.reads, counting.writes} {
				if left := time.Until(set[len(set)-1]); left < timeout || left > timeout+timeout/deadlineSlack {
					t.Fatalf("%s are left until the deadline, want about %s", left, timeout)
				}
			}
			time.Sleep(step) // synctest's fake clock
		}
		if want := 10; len(counting.reads) != want || len(counting.writes) != want {
			t.Errorf("%d and %d deadlines in 10 s, want %d", len(counting.reads), len(counting.writes), want)
		}
	})
}
