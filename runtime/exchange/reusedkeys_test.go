package exchange

import (
	"crypto/sha256"
	"encoding/binary"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestOtherContentUnderAKnownKeyIsANewMessage(t *testing.T) {
	withEachBroker(t, func(b anonymousBroker) {
		offer := func(content string) {
			b.w.put("x", content)
			b.e.Handle(b.link, offerOf("x", int64(len(content))))
			waitIdle()
		}
		offer("order 1")
		offer("order 1")
		b.w.wantRepeats(1, 0)
		offer("order 2")
		offer("order 2")
		b.w.wantRepeats(2, 0)
	})
}

func TestKeyReusedImmediatelyAfterItsVerdictRaisesNoNotice(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
		defer e.Close()
		for _, content := range []string{"order 1", "order 2", "order 3"} {
			w.put("x", content)
			e.Handle(s, offerOf("x", int64(len(content))))
			synctest.Wait() // no time passes, so the settlement is not committed yet
		}
		waitIdle()
		w.wantRepeats(3, 0)
	})
}

// A counter that starts again gives the key of an earlier process to another message.
func TestReusedKeyLosesNothingAfterARestart(t *testing.T) {
	for name, c := range map[string]struct {
		trouble           func(*world)
		arrivals, notices int
	}{
		"settled":     {func(*world) {}, 2, 0},
		"unconfirmed": {func(w *world) { w.settleFails = true }, 2, 1},
		"unsent":      {func(w *world) { w.setFail(portIsDown) }, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w := newWorld(t)
				for _, content := range []string{"order 1", "order 2"} {
					w.settleFails = false
					w.setFail(nil)
					if content == "order 1" {
						c.trouble(w)
					}
					e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
					w.put("x", content)
					e.Handle(s, offerOf("x", int64(len(content))))
					waitIdle()
					e.Drain(t.Context())
					s.end()
					e.Close()
				}
				w.wantAt("out", c.arrivals, c.notices)
			})
		})
	}
}

func TestRequestWithoutAFingerprintIsComparedByContent(t *testing.T) {
	empty := sha256.Sum256(nil)
	request := &adapterpb.Request{Fingerprint: binary.BigEndian.Uint64(empty[:]), RememberMs: rememberFor.Milliseconds(), KeyOnly: true}
	for name, c := range map[string]struct{ stored, failover, portDown bool }{
		"same owner":             {},
		"new owner":              {failover: true},
		"stored":                 {stored: true},
		"stored, new owner":      {stored: true, failover: true},
		"stored, still not sent": {stored: true, portDown: true},
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			if c.stored {
				w.servers = newQueueServers(w)
			}
			if c.portDown {
				w.setFail(portIsDown)
			}
			e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
			s.requestWith("a", request)
			if c.failover {
				s.end()
				e.Close()
				e, s = w.owner(map[string]PortPolicy{"out": retrying(3)})
			}
			defer e.Close()
			if other := s.requestWith("b", request); other == nil || other.GetAnswer().GetFingerprint() == request.GetFingerprint() {
				t.Errorf("%s: other content got %v, want a conflict", name, other)
			}
			wantVerdict(t, name, s.requestWith("a", request), accepted)
			if got := w.events("delivery-inferred"); got != 0 {
				t.Errorf("%s: got %d notices, want none", name, got)
			}
			if !c.portDown {
				w.want(name, "out", "a")
			}
		})
	}
}
