package kafka_test

import (
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
)

func TestKafkaRequestsStayWithinTheMessageLimit(t *testing.T) {
	t.Parallel()
	const limit = 1046528 // that of Azure Event Hubs
	withoutSettings := kversion.Stable()
	withoutSettings.SetMaxKeyVersion(int16(kmsg.DescribeConfigs), -1)
	for name, versions := range map[string]*kversion.Versions{"known limit": kversion.Stable(), "no DescribeConfigs": withoutSettings} {
		t.Run(name, func(t *testing.T) {
			cluster := kfake.MustCluster(kfake.NumBrokers(1), kfake.MaxVersions(versions))
			t.Cleanup(cluster.Close)
			if err := cluster.CreateTopic("orders", 4, map[string]string{"max.message.bytes": "1046528"}); err != nil {
				t.Fatal(err)
			}
			cluster.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
				if size := len(r.AppendTo(nil)); size > limit {
					t.Errorf("a request has %d bytes", size)
				}
				return nil, nil, false
			})
			port := (&queuetest.Kafka{Cluster: cluster}).Port(t, map[string]any{"compression": "none"})
			send := func(size int) {
				if err := port.Send(t.Context(), queuetest.Message(queuetest.NewID(t), strings.Repeat("x", size))); err != nil {
					t.Error(err)
				}
			}
			var wg sync.WaitGroup
			for range 40 {
				wg.Go(func() { send(200_000) })
			}
			wg.Wait()
			send(limit - 1000)
		})
	}
}
