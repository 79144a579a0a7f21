package exchange

import (
	"crypto/sha256"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// resend sends copies of versions. port may be empty.
func (w *recordWorld) resend(port string, versions ...string) {
	w.t.Helper()
	for _, v := range versions {
		sum := sha256.Sum256([]byte(v))
		err := w.e.Resend(w.t.Context(), Resend{
			Location: "in", ID: w.e.cfg.NewID(), Port: port, VersionOf: recordid.Of(v[:1]).String(),
			Original: &Message{Id: v, Parts: []*adapterpb.Part{{Size: int64(len(v)), Sha256: sum[:]}}},
			Open:     func(int) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(v)), nil },
		})
		if err != nil {
			w.t.Fatal(err)
		}
	}
	w.poll(3)
}

// failCopy is like failSends for the copy of a version.
func (w *recordWorld) failCopy(version string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = func(_ string, m *Message) error {
		if m.GetContext()[ResendOfProperty] == version {
			return errTryLater
		}
		return nil
	}
}

func TestCopiesStayInOrderWithTheirRecord(t *testing.T) {
	byOriginal := func(l *Location) {
		l.Ordered = true
		l.Lane = func(p map[string]string) (string, error) { return p[ResendOfProperty], nil }
	}
	for name, c := range map[string]struct {
		location func(*Location)
		restarts bool
	}{
		"default":                         {},
		"restart":                         {restarts: true},
		"at least once":                   {location: func(l *Location) { l.AtLeastOnce = true }},
		"order_by separates the versions": {location: byOriginal},
	} {
		t.Run(name, func(t *testing.T) {
			withRecords(t, c.location, func(w *recordWorld) {
				w.e.SetPorts(portPolicies{"out": retrying(1000), "spare": {}})
				w.failCopy("a1")
				w.resend("", "a1", "a2", "b1", "a3")
				w.write("a4")
				if c.restarts {
					w.moveTo("node-a")
				}
				w.poll(30)
				w.wantArrivals("b1")
				w.failSends("", nil)
				time.Sleep(5 * time.Minute)
				w.wantArrivals("b1", "a1", "a2", "a3", "a4")
				if n := w.events("possible-duplicate"); n > 0 {
					w.t.Errorf("got %d possible duplicates", n)
				}
			})
		})
	}
}

func TestCopyDoesNotOvertakeASuspendedVersion(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.failSends("a2", errInvalid)
		w.write("a2")
		w.resend("", "a1")
		w.wantArrivals("a1")
		w.wantOvertaken("a2", false)
	})
}

func TestCopyDoesNotMakeAKeptFileNew(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.kept = true
		w.write("a2")
		w.resend("", "a1")
		w.poll(30)
		w.wantArrivals("a2", "a1")
	})
}

func TestCopyAndVersionForDifferentPortsDoNotWaitForEachOther(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.e.SetPorts(portPolicies{"out": retrying(1000), "spare": retrying(1000)})
		w.failSends("a3", errTryLater)
		w.write("a3")
		w.resend("spare", "a1", "a2")
		w.want("while a version waits", "spare", "a1", "a2")

		w.failCopy("b1")
		time.Sleep(5 * time.Minute)
		w.resend("spare", "b1", "b2")
		w.write("b3")
		w.wantArrivals("a3", "b3")
	})
}
