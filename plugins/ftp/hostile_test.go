package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// faultSteps exceeds the number of replies in any of these conversations.
	faultSteps = 60
	// floodMax is the most that a client can accept before it stops reading, including both
	// socket buffers.
	floodMax = 32 << 20
	// firstPatience is the endpoint's timeout, unless the machine is too busy for it.
	firstPatience = 200 * time.Millisecond
)

// everyFault runs a test with every fault injected at every reply. The test prefixes its
// failures with the fault's name.
func everyFault(t *testing.T, test func(t *testing.T, m *faultProxy, s *testServer, where func() string) error) {
	if testing.Short() {
		t.Skip("slow: waits for many server timeouts")
	}
	for _, mlsd := range []bool{true, false} {
		for name, f := range faults {
			t.Run(fmt.Sprintf("%s, MLSD %t", name, mlsd), func(t *testing.T) {
				t.Parallel()
				patience := firstPatience
				for at := 0; ; at++ {
					if at > faultSteps {
						t.Fatal("never came to its end")
					}
					s := startServer(t, ftpd.Config{DisableMLSD: !mlsd})
					m := newFaultProxy(t, s.Addr(), at, f)
					m.patience = patience.String()
					where := func() string { return fmt.Sprintf("reply %d, to %q", at, m.victim()) }
					began := time.Now()
					err := within(t, testWait, func() error { return test(t, m, s, where) })
					slow := time.Since(began) >= patience
					waitFor(t, "the client's connections to end", func() bool { return m.connections() == 0 })
					if n := m.taken(); n > floodMax {
						t.Errorf("%s: %d bytes of an endless reply were read", where(), n)
					}
					if m.victim() == "" && err != nil && slow && patience < testWait/4 {
						// On a busy machine, the exchange can time out before it reaches the fault.
						patience *= 2
						at--
						continue
					}
					if m.victim() == "" {
						if err != nil {
							t.Errorf("without a fault: %v", err)
						}
						return
					}
					checkFaultError(t, m.addr, where(), err)
					patience = firstPatience
				}
			})
		}
	}
}

// checkFaultError checks that an error is useful to an operator.
func checkFaultError(t *testing.T, host, where string, err error) {
	t.Helper()
	if err == nil || sdk.IsGone(err) {
		return // a retry on another connection succeeded, or found the work already done
	}
	if strings.Contains(err.Error(), testPassword) {
		t.Errorf("%s: error %q shows the password", where, err)
	}
	if !strings.Contains(err.Error(), host) {
		t.Errorf("%s: error %q does not say at which server", where, err)
	}
	if len(err.Error()) > 4<<10 {
		t.Errorf("%s: the error has %d bytes", where, len(err.Error()))
	}
	// A dial that hits the endpoint's timeout matches this error too, but has a different text.
	if strings.Contains(err.Error(), context.DeadlineExceeded.Error()) {
		t.Errorf("%s: the endpoint's timeout did not fire: %v", where, err)
	}
}

// For any corrupted reply, a probe's answer of absent or arrived is correct, and the next
// attempt produces one complete file.
func TestSendSurvivesEveryFaultAtEveryReply(t *testing.T) {
	everyFault(t, func(t *testing.T, m *faultProxy, s *testServer, where func() string) error {
		props := with(s.props, "name", "{{ftp.name}}", "if_exists", "rename", "checksum", "sha256")
		k := newSink(t, with(props, "address", m.addr, "timeout", m.patience))
		message := newMessage(t, []byte("five!"), "ftp.name", "a")
		first := k.Send(testContext(t), message)
		there := len(filesOf(t, s.Dir, "five!", "FIVE!"))
		if first == nil && there != 1 {
			t.Errorf("%s: sent, and there are %d files", where(), there)
		}
		if first != nil && there != 0 && (k.knownAbsent(message) || sdk.IsDisconnected(first) || sdk.IsPermanent(first)) {
			t.Errorf("%s: reported as absent, but the file exists: %v", where(), first)
		}
		k.Close()
		if first != nil {
			sendAgain(t, newSink(t, props), message)
		}
		if got := filesOf(t, s.Dir, "five!", "FIVE!"); len(got) != 1 {
			t.Errorf("%s: the message is in %q", where(), got)
		}
		return first
	})
}

// sendAgain does what the runtime does after a failure.
func sendAgain(t *testing.T, k *sink, m *sdk.Message) {
	t.Helper()
	m.Redelivered = true
	var err error
	for range 3 { // commands still running for the dead owner may fail an attempt, as in a cluster
		var arrival sdk.Arrival
		if arrival, err = k.Probe(testContext(t), m); err != nil {
			t.Fatalf("probe: %v", err)
		}
		if arrival == sdk.Arrived {
			return
		}
		if err = k.Send(testContext(t), m); err == nil {
			return
		}
	}
	t.Errorf("send again: %v", err)
}

// For any corrupted reply, a file is never lost, truncated, reported missing or given two keys.
func TestReceiveSurvivesEveryFaultAtEveryReply(t *testing.T) {
	everyFault(t, func(t *testing.T, m *faultProxy, s *testServer, where func() string) error {
		s.write(t, "a", []byte("five!"))
		past := time.Date(2026, 1, 5, 10, 33, 0, 0, time.UTC)
		if err := os.Chtimes(filepath.Join(s.Dir, "a"), past, past); err != nil {
			t.Error(err)
		}
		src := newSource(t, with(s.props, "address", m.addr, "timeout", m.patience, "stable_for", "0s"))
		defer src.Close()
		key, settling, err := takeOne(t, src, where)
		src.Close()
		_, statErr := os.Stat(filepath.Join(s.Dir, "a"))
		there := statErr == nil
		if !there && !settling {
			t.Errorf("%s: the file has gone before it was read whole", where())
		}
		if settling && err == nil && there {
			t.Errorf("%s: settled, and it is still there", where())
		}
		if settling && there && sdk.IsGone(err) {
			t.Errorf("%s: reported as gone, but the file exists: %v", where(), err)
		}
		if there {
			next := newSource(t, with(s.props, "stable_for", "0s"))
			defer next.Close()
			again, _, nextErr := takeOne(t, next, where)
			if nextErr != nil {
				t.Errorf("%s: taken again: %v", where(), nextErr)
			}
			if key != "" && key != again {
				t.Errorf("%s: known under the keys %q and %q", where(), key, again)
			}
		}
		return err
	})
}

// takeOne lists, reads and settles the test's file. settling reports whether it reached the last
// step.
func takeOne(t *testing.T, src *source, where func() string) (key string, settling bool, err error) {
	t.Helper()
	items, err := src.List(testContext(t))
	if err != nil {
		return "", false, err
	}
	if len(items) != 1 {
		t.Errorf("%s: %d files are listed, and there is one", where(), len(items))
		return "", false, nil
	}
	got, err := readContext(testContext(t), src, items[0])
	if err != nil {
		if sdk.IsGone(err) || sdk.IsPermanent(err) {
			t.Errorf("%s: permanent error: %v", where(), err)
		}
		return items[0].Key, false, err
	}
	if string(got) != "five!" {
		t.Errorf("%s: %q was taken for the whole file", where(), got)
	}
	return items[0].Key, true, src.Settle(testContext(t), items[0])
}
