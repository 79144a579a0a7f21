package send

import (
	"cmp"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestConformance(t *testing.T) { testConformance(t, "") }

// Squid's packaged rules allow no tunnel to the server's port.
func TestConformanceThroughSquid(t *testing.T) {
	testConformance(t, servers.Start(t, "squid").Address(0))
}

func testConformance(t *testing.T, squid string) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	adaptertest.Sink(t, adaptertest.SinkCase{
		Adapter: adapter(), Deduplicates: true, Concurrent: true, DeliveryIDs: true,
		New: func(t testing.TB) adaptertest.SinkFixture {
			s := serve(t, nil)
			proxy := adaptertest.NewProxy(t, cmp.Or(squid, s.Listener.Addr().String()))
			properties := settings("http://"+proxy.Addr+"/orders", "idempotent", true)
			if squid != "" {
				s.Config.SetKeepAlivesEnabled(false) // Squid's idle connections would outlive the adapter
				properties = settings(s.URL+"/orders", "idempotent", true, "proxy", "http://"+proxy.Addr)
			}
			return adaptertest.SinkFixture{
				Properties: properties,
				Proxy:      proxy, Down: proxy.Down, Up: proxy.Up,
				Received: func(testing.TB) (all []adaptertest.Received) {
					for _, r := range s.requests() {
						key := r.Header.Get("Idempotency-Key")
						if !slices.ContainsFunc(all, func(r adaptertest.Received) bool { return r.Name == key }) {
							all = append(all, adaptertest.Received{Name: key, Content: []byte(r.body)})
						}
					}
					return all
				},
			}
		},
	})
}
