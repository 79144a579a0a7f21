package main

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestListenerConformance(t *testing.T) {
	adaptertest.Listener(t, adaptertest.ListenerCase{Adapter: adapter(), New: func(t testing.TB) adaptertest.ListenerFixture {
		address := adaptertest.FreeAddress(t)
		send := func(ctx context.Context, content io.Reader, _ int64) error {
			request := must(http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address, content))
			request.Header = http.Header{"AS2-From": {"ACME Inc"}, "AS2-To": {"SHOP"}, "Message-ID": {rand.Text()}}
			request.Close = true
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if response.StatusCode != http.StatusOK {
				return errors.New(response.Status)
			}
			return nil
		}
		return adaptertest.ListenerFixture{Properties: locationAt(address, tree{"allow_unsigned": true, "allow_unencrypted": true}), Send: send}
	}})
}

func TestSinkConformance(t *testing.T) {
	partner := must(as2test.NewPartner([]byte(shop().pem), []byte(acme().crt)))
	adaptertest.Sink(t, adaptertest.SinkCase{
		Adapter: adapter(), DeliveryIDs: true, UniqueNames: true, Concurrent: true, Sizes: []int{0, 1000, 1 << 20},
		New: func(t testing.TB) adaptertest.SinkFixture {
			var mu sync.Mutex
			var received []adaptertest.Received
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body) // Receive refuses a part
				mu.Lock()
				defer mu.Unlock()
				if content, err := partner.Receive(w, r.Header, body); err == nil {
					received = append(received, adaptertest.Received{Content: content})
				}
			}))
			t.Cleanup(server.Close)
			proxy := adaptertest.NewProxy(t, server.Listener.Addr().String())
			return adaptertest.SinkFixture{
				Properties: portTo("http://"+proxy.Addr, nil), Proxy: proxy, Down: proxy.Down, Up: proxy.Up,
				Received: func(testing.TB) []adaptertest.Received {
					mu.Lock()
					defer mu.Unlock()
					return slices.Clone(received)
				},
			}
		},
	})
}
