package bootclock

import (
	"testing"
	"time"
)

func TestNowMatchesKernelBootClock(t *testing.T) {
	for range 10_000 {
		before, now, after := read(), Now(), read()
		if now < before.Add(-accuracy) || now > after.Add(accuracy) {
			t.Fatalf("Now is %d, the kernel's clock was %d before and %d after", now, before, after)
		}
	}
}

// fakeMachine has clocks that the test advances manually.
type fakeMachine struct {
	boot      Time
	wall      int64
	monotonic time.Duration
	reads     int // reads of the boot clock
}

func (m *fakeMachine) clock() *clock {
	return &clock{
		boot:   func() Time { m.reads++; return m.boot },
		others: func() (int64, time.Duration) { return m.wall, m.monotonic },
	}
}

func (m *fakeMachine) run(d time.Duration) {
	m.boot, m.wall, m.monotonic = m.boot.Add(d), m.wall+int64(d), m.monotonic+d
}

func (m *fakeMachine) suspend(d time.Duration) {
	m.boot, m.wall = m.boot.Add(d), m.wall+int64(d)
}

func (m *fakeMachine) check(t *testing.T, c *clock, after string) {
	t.Helper()
	if got := c.now(); got != m.boot {
		t.Errorf("after %s: %d, want %d", after, got, m.boot)
	}
}

func TestSuspendIsDetectedImmediately(t *testing.T) {
	m := &fakeMachine{boot: 5_000_000, wall: 1_000_000}
	c := m.clock()
	m.check(t, c, "the start")
	for range 1000 {
		m.run(10 * time.Microsecond)
		m.check(t, c, "running")
	}
	if m.reads != 1 {
		t.Errorf("the boot clock was read %d times in 10 ms, want once", m.reads)
	}
	m.suspend(time.Second)
	m.check(t, c, "a suspension")
	m.wall -= int64(time.Hour)
	m.check(t, c, "a change of the wall clock")
	m.run(time.Minute)
	m.check(t, c, "a minute without a reading")
}

func TestInterruptedSampleIsDiscarded(t *testing.T) {
	m := &fakeMachine{}
	c := m.clock()
	c.boot = func() Time {
		m.reads++
		m.run(time.Second) // the thread was preempted
		return m.boot
	}
	m.check(t, c, "an interruption")
	c.boot = func() Time { return m.boot }
	m.check(t, c, "the next reading")
}

func BenchmarkNow(b *testing.B) {
	for b.Loop() {
		Now()
	}
}

func BenchmarkKernel(b *testing.B) {
	for b.Loop() {
		read()
	}
}
