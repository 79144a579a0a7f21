package main

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/plugins/internal/keytest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Not parallel, because a new process briefly inherits the other tests' listeners.
func TestKeysSurviveARestart(t *testing.T) {
	keytest.Run(t, adaptertest.SourceCase{
		Adapter: adapter(),
		New: func(t testing.TB) adaptertest.SourceFixture {
			port, release, err := freeport.Take(1)
			check(t, err)
			t.Cleanup(release)
			address := fmt.Sprintf("127.0.0.1:%d", port)
			return adaptertest.SourceFixture{
				Properties: props{"listen": address, "allow": []string{"127.0.0.1"}},
				Put: func(t testing.TB, name string, content []byte) {
					keytest.Repeat(t, address, fmt.Sprintf("\x0b%sOBX|1|ED|||%x\r\x1c\r", adt(name, ""), content))
				},
			}
		},
		Content: func(t testing.TB, parts []adaptertest.Part) []byte {
			_, encoded, _ := strings.Cut(string(parts[0].Content), "OBX|1|ED|||")
			content, err := hex.DecodeString(strings.TrimSpace(encoded))
			check(t, err)
			return content
		},
	})
}

func TestConformance(t *testing.T) { // not parallel, because the kit counts goroutines
	adaptertest.Sink(t, adaptertest.SinkCase{
		Adapter: adapter(), DeliveryIDs: true, UniqueNames: true, Concurrent: true, Sizes: []int{0, 1000, 1 << 20},
		Encode: func(random []byte) []byte { return fmt.Appendf(nil, "%sOBX|1|ED|||%x\r", adt(rand.Text(), ""), random) },
		New: func(t testing.TB) adaptertest.SinkFixture {
			var mu sync.Mutex
			var received []adaptertest.Received
			proxy := adaptertest.NewProxy(t, startReceiver(t, func(p *peer, _ int, message string) {
				mu.Lock()
				received = append(received, adaptertest.Received{Content: []byte(message)})
				mu.Unlock()
				p.send(ackOf("AA", controlID(message)))
			}))
			return adaptertest.SinkFixture{
				Properties: props{"address": proxy.Addr, "tls": "none"}, Proxy: proxy, Down: proxy.Down, Up: proxy.Up,
				Received: func(testing.TB) []adaptertest.Received {
					mu.Lock()
					defer mu.Unlock()
					return slices.Clone(received)
				},
			}
		},
	})
}
