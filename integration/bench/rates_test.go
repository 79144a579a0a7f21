package bench

import (
	"bytes"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
)

// contender is one way to move messages into a stream.
type contender struct {
	name string
	// round moves one round of messages, and returns the rate per second.
	round func() float64
}

// metricPrefix returns the prefix of a contender's metrics. Fairlead's have none.
func metricPrefix(name string) string { return strings.TrimPrefix(name+"-", "fairlead-") }

// compareRates runs the contenders in rotating order, and reports their median rates. Fairlead must be
// the first. It returns the number of rounds that each has run.
func compareRates(b *testing.B, spent costs, unit string, rounds int, all []contender) int {
	rates := make([][]float64, len(all))
	for b.Loop() {
		for round := range benchRounds(b, rounds) {
			for i := range all {
				turn := (i + round) % len(all)
				c := all[turn]
				spent.count(metricPrefix(c.name), func() { rates[turn] = append(rates[turn], c.round()) })
			}
		}
	}
	for i, c := range all {
		b.ReportMetric(medianOf(rates[i]), metricPrefix(c.name)+unit)
		if i > 0 {
			b.ReportMetric(medianOf(rates[0])/medianOf(rates[i]), "ratio-to-"+c.name)
		}
	}
	b.ReportMetric(0, "ns/op")
	return len(rates[0])
}

// verifyStream checks the number of messages in a stream, and the content of each.
func verifyStream(b *testing.B, stream jetstream.Stream, want int, content []byte) {
	b.Helper()
	info, err := stream.Info(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	if got := int(info.State.Msgs); got != want {
		b.Fatalf("stream %s has %d messages, want %d", info.Config.Name, got, want)
	}
	consumer, err := stream.OrderedConsumer(b.Context(), jetstream.OrderedConsumerConfig{})
	if err != nil {
		b.Fatal(err)
	}
	messages, err := consumer.Messages()
	if err != nil {
		b.Fatal(err)
	}
	defer messages.Stop()
	for i := range want {
		m, err := messages.Next(jetstream.NextMaxWait(toolLimit))
		if err != nil {
			b.Fatal(err)
		}
		if !bytes.Equal(m.Data(), content) {
			b.Fatalf("message %d of stream %s differs from what was sent", i+1, info.Config.Name)
		}
	}
}
