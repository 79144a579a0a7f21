package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestArtemisConformance(t *testing.T) {
	checkConformance(t, servers.StartArtemis(t, "REQUIRE_LOGIN=1"))
}

func TestClassicConformance(t *testing.T) { checkConformance(t, servers.StartClassic(t)) }

func checkConformance(t *testing.T, b *servers.ActiveMQ) {
	newQueue := func() map[string]any {
		return queuetest.With(b.Properties(), map[string]any{"queue": userserver.NewName()})
	}
	t.Run("round trip", func(t *testing.T) {
		userserver.Set(t, newQueue())
		TestUserServerWithAMQP10(t)
	})
	t.Run("resume", func(t *testing.T) {
		port := newQueue()
		queuetest.CheckResume(t, port, queuetest.With(port, map[string]any{"dead_letter_queue": userserver.NewName()}))
	})
	t.Run("sink", func(t *testing.T) {
		adaptertest.Sink(t, adaptertest.SinkCase{
			Adapter: queuetest.Adapter(), Concurrent: true, DeliveryIDs: true, Timeout: await.Limit,
			New: func(t testing.TB) adaptertest.SinkFixture { return jmsSinkFixture(t, b) },
		})
	})
}

func jmsSinkFixture(t testing.TB, b *servers.ActiveMQ) adaptertest.SinkFixture {
	cuts := adaptertest.NewProxy(t, b.Address(0))
	outages := queuetest.NewProxy(t, cuts.Addr)
	queue := userserver.NewName()
	application := b.Connect(t, b.Native)
	return adaptertest.SinkFixture{
		Properties: queuetest.With(b.Properties(), map[string]any{"broker": strings.Replace(outages.URL(), "nats", "amqp1", 1), "queue": queue}),
		Received: func(t testing.TB) (all []adaptertest.Received) {
			for _, m := range application.Browse(t, queue) {
				all = append(all, adaptertest.Received{Name: queue, Content: []byte(m.Body())})
			}
			return all
		},
		Proxy: cuts,
		Down: func(testing.TB) {
			outages.Refuse.Store(true)
			outages.Cut()
		},
		Up: func(testing.TB) { outages.Refuse.Store(false) },
	}
}
