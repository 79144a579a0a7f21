//go:build linux

package week

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

// as2Keys has Fairlead's keys and then the partner's. A flow's location and port share them.
var as2Keys = sync.OnceValues(func() (keys [2]struct{ identity, certificate []byte }, err error) {
	for i, name := range []string{"SHOP", "ACME"} {
		if keys[i].identity, keys[i].certificate, err = certificates.NewIdentity(name, time.Now().AddDate(1, 0, 0)); err != nil {
			break
		}
	}
	return keys, err
})

func connectAS2(t *testing.T, e *endpoint) {
	keys, err := as2Keys()
	must(t, err)
	ours, theirs := keys[0], keys[1]
	partner, err := as2test.NewPartner(theirs.identity, ours.certificate)
	must(t, err)
	e.useSecret("identity", string(ours.identity))
	if e.isPort {
		e.useSecret("partner", string(theirs.certificate))
		connectAS2Receiver(t, e, partner)
	} else {
		e.useSecret("partners", string(theirs.certificate))
		connectAS2Sender(t, e, partner)
	}
}

// connectAS2Receiver starts a partner that ignores repeated Message-IDs.
func connectAS2Receiver(t *testing.T, e *endpoint, partner *as2test.Partner) {
	var booked []arrival
	seen := map[string]bool{}
	e.serve(t, func(w http.ResponseWriter, r *http.Request, body string) {
		content, err := partner.Receive(w, r.Header, []byte(body))
		if id := r.Header.Get("Message-ID"); err == nil && !seen[id] {
			seen[id] = true
			booked = append(booked, arrival{content: string(content), at: time.Now()})
		}
	})
	e.atLeastOnce = true
	e.take = func() (taken []arrival, err error) {
		e.service.mu.Lock()
		defer e.service.mu.Unlock()
		taken, booked = booked, nil
		return taken, nil
	}
}

// connectAS2Sender acts as a partner that repeats each message until it has an MDN.
func connectAS2Sender(t *testing.T, e *endpoint, partner *as2test.Partner) {
	address := testhttp.ListenAddress(t)
	e.values["listen"] = address
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	e.put = func(it *item) error {
		m, err := partner.Pack("ACME", e.property("id"), it.name, []byte(it.content))
		if err != nil {
			return err
		}
		confirmed := func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			return partner.Send(ctx, "http://"+address, m) == nil
		}
		sending.Go(func() { await.Every(t.Context(), 5*time.Second, time.Hour, confirmed) })
		return nil
	}
}
