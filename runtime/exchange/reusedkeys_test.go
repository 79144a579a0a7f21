package exchange

import (
	"crypto/sha256"
	"encoding/binary"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestOfferOfAnotherExactSizeIsSetAside(t *testing.T) {
	withEachBroker(t, func(b anonymousBroker) {
		offer := func(content string) {
			b.w.put("x", content)
			o := offerOf("x", int64(len(content)))
			o.GetOffer().Item.ExactSize = true
			b.e.Handle(b.link, o)
			waitIdle()
		}
		offer("order")
		offer("order")
		b.w.wantRepeats(1, 0)
		offer("another order")
		b.w.wantRepeats(1, 1)
		if b.w.left() != 1 {
			b.w.t.Error("the second message was removed from the broker")
		}
	})
}

func TestRequestWithoutAFingerprintIsNotDroppedSilently(t *testing.T) {
	empty := sha256.Sum256(nil)
	for name, c := range map[string]struct {
		keyOnly, stored, failover bool
		second                    string
		notices                   int
	}{
		"same content":                {keyOnly: true, second: "a"},
		"other content":               {keyOnly: true, second: "b", notices: 1},
		"stored":                      {keyOnly: true, stored: true, second: "b", notices: 1},
		"new owner":                   {keyOnly: true, failover: true, second: "b", notices: 1},
		"released SDK, same content":  {second: "a"},
		"released SDK, other content": {second: "b", notices: 1},
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			if c.stored {
				w.servers = newQueueServers(w)
			}
			request := &adapterpb.Request{Fingerprint: binary.BigEndian.Uint64(empty[:]), RememberMs: rememberFor.Milliseconds(), KeyOnly: c.keyOnly}
			e, s := w.owner(map[string]PortPolicy{"out": {}})
			s.requestWith("a", request)
			if c.failover {
				s.end()
				e.Close()
				e, s = w.owner(map[string]PortPolicy{"out": {}})
			}
			defer e.Close()
			wantVerdict(t, name, s.requestWith(c.second, request), accepted)
			if got := w.events("delivery-inferred"); got != c.notices {
				t.Errorf("%s: got %d notices, want %d", name, got, c.notices)
			}
			w.want(name, "out", "a")
		})
	}
}
