package main

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type tree = map[string]any

const document = "ISA*00\nGS*PO\r\n--\x00\xff\r"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type party struct {
	cms.Identity
	pem, crt string
}

func newParty(name string, lifetime time.Duration) func() party {
	return sync.OnceValue(func() party {
		pem, crt, err := certificates.NewIdentity(name, time.Now().Add(lifetime))
		return party{must(keys.ParseIdentity(string(must(pem, err)), "")), string(pem), string(crt)}
	})
}

var (
	shop    = newParty("shop", 1000*time.Hour)
	acme    = newParty("acme", 1000*time.Hour)
	renewed = newParty("renewed", 1000*time.Hour)
	expired = newParty("expired", -time.Hour)
)

func with(base, changes tree) tree {
	maps.Copy(base, changes)
	return base
}

// portTo returns the properties with which ACME sends to SHOP.
func portTo(url string, changes tree) tree {
	return with(tree{"url": url, "id": "ACME Inc", "identity": acme().pem, "partner": tree{"id": "SHOP", "certificates": shop().crt}}, changes)
}

func locationAt(address string, partner tree) tree {
	return tree{"listen": address, "id": "SHOP", "identity": shop().pem, "partners": []tree{with(tree{"id": "ACME Inc", "certificates": acme().crt}, partner)}}
}

// setup changes the settings of a rig.
type setup struct {
	location, partner, port tree
	// request and response change the traffic between the two.
	request, response func(http.Header, []byte) []byte
}

// rig is a port that sends to a location.
type rig struct {
	t                *testing.T
	receiver, sender *adaptertest.Handler
}

func start(t *testing.T, s setup) *rig {
	address := adaptertest.FreeAddress(t)
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := must(io.ReadAll(r.Body))
		if s.request != nil {
			body = s.request(r.Header, body)
		}
		request := must(http.NewRequest(http.MethodPost, "http://"+address+"/as2", bytes.NewReader(body)))
		request.Header, request.Close = r.Header, true
		response := must(http.DefaultClient.Do(request))
		defer response.Body.Close()
		if body = must(io.ReadAll(response.Body)); s.response != nil {
			body = s.response(response.Header, body)
		}
		w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
		w.WriteHeader(response.StatusCode)
		w.Write(body)
	}))
	t.Cleanup(relay.Close)
	return &rig{t,
		adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: with(locationAt(address, s.partner), s.location)}),
		adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: portTo(relay.URL, s.port)}),
	}
}

func (r *rig) send(content string) error {
	return r.sender.Send("out", adaptertest.Message{ID: "m1", Context: map[string]string{"file.name": "å 1.edi"}, Parts: []adaptertest.Part{{Content: []byte(content)}}})
}

// exchange sends content that must reach the runtime, and returns the sender's result.
func (r *rig) exchange(content string, outcome sdk.Outcome) (adaptertest.Request, error) {
	r.t.Helper()
	sent := make(chan error, 1)
	go func() { sent <- r.send(content) }()
	request := r.receiver.NextRequest("in")
	if got := must(r.receiver.Take("in", request.Key)).Parts[0].Content; string(got) != content {
		r.t.Errorf("received %.50q, want %.50q", got, content)
	}
	r.receiver.Answer(request, sdk.Answer{Outcome: outcome, MessageID: "m2", Reason: "internal-host"})
	return request, <-sent
}

func wantError(t *testing.T, err error, permanent bool, text string) {
	t.Helper()
	if err == nil || sdk.IsPermanent(err) != permanent || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v (permanent: %t), want %q (permanent: %t)", err, sdk.IsPermanent(err), text, permanent)
	}
}

func read(s *io.SectionReader) []byte { return must(io.ReadAll(smime.Open(s))) }

func setHeader(name, value string) func(http.Header, []byte) []byte {
	return func(h http.Header, body []byte) []byte {
		h.Set(name, value)
		return body
	}
}

func replace(old, new string) func(http.Header, []byte) []byte {
	return func(_ http.Header, body []byte) []byte { return bytes.Replace(body, []byte(old), []byte(new), 1) }
}
