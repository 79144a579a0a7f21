// Package solo lets a test ask internal/testkit/testrun for an idle machine.
//
// The test skips itself, and testrun runs it again when no other test runs. A test that has failed
// stays failed even if it skips, so a wrong result or a data race is never run again.
//
// Under a plain go test, nothing would run the test again. [Require] then has no effect, and [Retry]
// fails the test.
package solo

import (
	"os"
	"sync"
	"testing"
)

// Env is the variable in which testrun passes a test binary its [Round].
const Env = "FAIRLEAD_TEST_ROUND"

// Round is one of the runs that a test can take part in.
type Round string

// The rounds, in order.
const (
	// Shared runs tests side by side.
	Shared Round = "shared"
	// Alone runs the tests that called Require, one at a time.
	Alone Round = "alone"
	// Last runs the tests that called Retry, one at a time.
	Last Round = ""
)

// Attr is the test attribute that asks for a later round. Its value is Required or TimedOut.
const Attr = "solo"

// The reasons for a later round.
const (
	Required = "required"
	TimedOut = "timed-out"
)

var round = takeRound()

// takeRound hides the round from child processes. Their output does not reach testrun, so a test
// that skipped itself there would never run.
func takeRound() Round {
	value := os.Getenv(Env)
	_ = os.Unsetenv(Env) // the name is valid
	return Round(value)
}

// Inherit returns the variable for a child process that runs the tests in place of this one, and
// shares its output.
func Inherit() string { return Env + "=" + string(round) }

// Require postpones the test until it has the machine to itself. It is for tests that have a short
// lease, check a bound in real time, or saturate the machine.
func Require(t testing.TB) {
	t.Helper()
	if round == Shared {
		t.Attr(Attr, Required)
		t.Skip("runs alone")
	}
}

// Retry ends a test whose wait has timed out, and has it run once more. The wait must not be one
// that a lost or duplicated message, or a second owner, could prolong.
func Retry(t testing.TB, timeout error) {
	t.Helper()
	if round == Last {
		t.Fatal(timeout)
	}
	retried.Store(t.Name(), true)
	t.Attr(Attr, TimedOut)
	t.Skip(timeout)
}

// retried has the names of the tests that Retry has ended.
var retried sync.Map

// Retried reports whether [Retry] has ended the test, so that its cleanup can log the evidence.
func Retried(t testing.TB) bool {
	_, ok := retried.Load(t.Name())
	return ok
}
