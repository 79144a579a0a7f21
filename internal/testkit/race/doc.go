// Package race tells tests whether the race detector is on. The detector adds allocations and
// multiplies memory use, so tests that measure either skip the measurement. It is never a reason
// to skip a test that reports a race.
package race
