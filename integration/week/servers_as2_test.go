//go:build linux

package week

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

type as2Key struct{ identity, certificate []byte }

// as2Keys has the keys of Fairlead and its partners, by AS2 ID. A flow's locations and ports share them.
var as2Keys = sync.OnceValues(func() (map[string]as2Key, error) {
	keys := map[string]as2Key{}
	for _, id := range []string{"SHOP", "ACME", "GLOBEX"} {
		identity, certificate, err := certificates.NewIdentity(id, time.Now().AddDate(1, 0, 0))
		if err != nil {
			return nil, err
		}
		keys[id] = as2Key{identity, certificate}
	}
	return keys, nil
})

func as2KeyOf(t *testing.T, id string) as2Key {
	keys, err := as2Keys()
	must(t, err)
	key, ok := keys[id]
	if !ok {
		t.Fatalf("add the ID %s to as2Keys", id)
	}
	return key
}

func connectAS2(t *testing.T, e *endpoint) {
	e.useSecret("identity", string(as2KeyOf(t, e.property("id")).identity))
	if e.isPort {
		connectAS2Receiver(t, e)
	} else {
		connectAS2Senders(t, e)
	}
}

// newAS2Partner creates the partner that an endpoint's settings describe, and stores its certificate.
func newAS2Partner(t *testing.T, e *endpoint, settings any) (id string, _ *as2test.Partner) {
	id = settings.(object)["id"].(string)
	key := as2KeyOf(t, id)
	e.app.useSecret(settings, string(key.certificate))
	partner, err := as2test.NewPartner(key.identity, as2KeyOf(t, e.property("id")).certificate)
	must(t, err)
	return id, partner
}

// connectAS2Receiver starts a partner that ignores repeated Message-IDs, and accepts each invoice with a 997.
func connectAS2Receiver(t *testing.T, e *endpoint) {
	partnerID, partner := newAS2Partner(t, e, e.Properties["partner"])
	var booked []arrival
	seen := map[string]bool{}
	e.serve(t, func(w http.ResponseWriter, r *http.Request, body string) {
		content, err := partner.Receive(w, r.Header, []byte(body))
		if id := r.Header.Get("Message-ID"); err == nil && !seen[id] {
			seen[id] = true
			booked = append(booked, arrival{content: string(content), at: time.Now()})
			if err := e.app.acceptInvoice(partnerID, string(content)); err != nil {
				t.Error(err)
			}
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

// invoiceEnvelope matches the start of an 810. Its groups are the partner's ID in ISA and in GS, and the
// control number of the group.
var invoiceEnvelope = regexp.MustCompile(`\AISA.{28}\*ZZ\*SHOP +\*(.{18}).*\nGS\*IN\*SHOP\*(\w+)\*\d+\*\d+\*(\d+)\*`)

// acceptance is a 997 with the groups of invoiceEnvelope.
const acceptance = `ISA*00*          *00*          *%[1]s*ZZ*SHOP           *260304*1200*U*00401*%09[3]s*0*P*:~
GS*FA*%[2]s*SHOP*20260304*1200*%[3]s*X*004010~
ST*997*0001~
AK1*IN*%[3]s~
AK2*810*0001~
AK5*A~
AK9*A*1*1*1~
SE*6*0001~
GE*1*%[3]s~
IEA*1*%09[3]s~
`

// acceptInvoice returns a partner's 997 to the flow's listener, if the document is an invoice.
func (a *application) acceptInvoice(partner, document string) error {
	match := invoiceEnvelope.FindStringSubmatch(document)
	if match == nil {
		return nil
	}
	listener := a.locations[slices.IndexFunc(a.locations, func(e *endpoint) bool { return e.sendAs != nil })]
	return listener.sendAs(partner, match[3]+".997", fmt.Sprintf(acceptance, match[1], match[2], match[3]))
}

// connectAS2Senders acts as the partners, which repeat each message until they have an MDN. The first one
// sends the items.
func connectAS2Senders(t *testing.T, e *endpoint) {
	partners, first := map[string]*as2test.Partner{}, ""
	for _, settings := range e.Properties["partners"].([]any) {
		id, partner := newAS2Partner(t, e, settings)
		partners[id], first = partner, cmp.Or(first, id)
	}
	address := testhttp.ListenAddress(t)
	e.values["listen"] = address
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	e.put = func(it *item) error { return e.sendAs(first, it.name, it.content) }
	e.sendAs = func(id, name, content string) error {
		partner := partners[id]
		m, err := partner.Pack(id, e.property("id"), name, []byte(content))
		if err != nil {
			return err
		}
		confirmed := func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			err := partner.Send(ctx, "http://"+address, m)
			if err != nil {
				e.app.week.disturbances.add("%s refused a request: %v", e.fullName(), err)
			}
			return err == nil
		}
		sending.Go(func() { await.Every(t.Context(), 5*time.Second, time.Hour, confirmed) })
		return nil
	}
}
