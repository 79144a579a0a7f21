package exchange

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// upload offers a request for a file, without a feed.
func (s *source) upload(key, record, content string) *adapterpb.Settle {
	return s.answerTo(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", TimeoutMs: 30_000,
		Item:    &adapterpb.Item{Key: key, Request: &adapterpb.Request{}, Record: record, Context: map[string]string{"http.name": "orders.csv"}},
		Content: &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, content).GetContent()}},
	}}})
}

func TestStoredVersionsOfAFileKeepTheirOrderAndDelayNothingElse(t *testing.T) {
	for _, failover := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			w, ports := newWorld(t), map[string]PortPolicy{"lab": {}, "archive": {}}
			w.keepShared()
			w.fail = func(port string, m *Message) error {
				if port == "lab" && string(m.GetParts()[0].GetInline()) == "a0" {
					return errLabBusy
				}
				return nil
			}
			e, s := w.owner(ports)
			defer e.Close()
			var versions []string
			for i := range 40 {
				versions = append(versions, fmt.Sprint("a", i))
				wantVerdict(t, versions[i], s.upload(versions[i], "a.csv", versions[i]), accepted)
			}
			s.upload("b", "b.csv", "b")
			want := func(port string, contents ...string) {
				if got := w.contents(port); !slices.Equal(got, contents) {
					t.Errorf("failover %t: port %s got %v, want %v", failover, port, got, contents)
				}
			}
			want("lab", "b")
			want("archive", append(versions, "b")...)
			if failover {
				e.Close()
				w.node = "node-b"
				next, _ := w.owner(ports)
				defer next.Close()
			}
			w.failPorts(nil)
			time.Sleep(5 * time.Minute)
			want("lab", append([]string{"b"}, versions...)...)
			want("archive", append(versions, "b")...)
		})
	}
}

func TestRequestThatCannotBeStoredIsRefusedAndRecorded(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.keepShared()
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		wantVerdict(t, "too large", s.upload("a", "a.csv", strings.Repeat("x", 2<<20)), unavailable)
		if got := w.kinds(); !slices.Equal(got, []string{"received", "discarded"}) {
			t.Errorf("the history has %v, want received and discarded", got)
		}
		wantVerdict(t, "the next version", s.upload("b", "a.csv", "small"), accepted)
		w.want("", "out", "small")
	})
}
