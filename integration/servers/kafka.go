package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// Kafka is a cluster with a Java application beside it. Every topic has a replica on each broker.
type Kafka struct {
	Brokers []*Server

	application *Server
	caFile      string
}

// KafkaRecord is a record as the Java client sees it. An empty key is null.
type KafkaRecord struct {
	Key     string `json:",omitempty"`
	Value   string
	Headers map[string]string
}

// RawKafkaRecord is a record of any bytes, in which nil is null. Only ReadRaw sets Partition.
type RawKafkaRecord struct {
	Key, Value []byte
	Headers    []RawKafkaHeader
	Partition  int
}

// RawKafkaHeader is a header of a RawKafkaRecord.
type RawKafkaHeader struct {
	Name  string
	Value []byte
}

type kafkaCall struct {
	Topic, Group string
	Count        int
	Settings     map[string]string
	Records      []KafkaRecord
	Raw          []RawKafkaRecord
}

// StartKafka starts brokers with the settings of start-kafka.
func StartKafka(t testing.TB, brokers int, settings ...string) *Kafka {
	t.Helper()
	var ports []int
	cluster := "CLUSTER="
	for range brokers {
		port := reservePorts(t, "kafka")
		ports = append(ports, port)
		cluster += " " + strconv.Itoa(port)
	}
	k := &Kafka{caFile: filepath.Join(t.TempDir(), "ca.pem")}
	var certificates []byte
	for _, port := range ports {
		b := StartAt(t, "kafka", port, append([]string{cluster}, settings...)...)
		t.Cleanup(func() { b.Kill(t) }) // a clean shutdown would wait for a majority
		k.Brokers = append(k.Brokers, b)
		certificate, err := os.ReadFile(b.Info["cert"])
		if err != nil {
			t.Fatal(err)
		}
		certificates = append(certificates, certificate...)
	}
	if err := os.WriteFile(k.caFile, certificates, 0o644); err != nil {
		t.Fatal(err)
	}
	k.application = Start(t, "kafka-client", "BROKERS="+k.addresses("", 0))
	k.AwaitInSync(t)
	k.Committed(t, "first") // makes the brokers create their offsets topic, which takes seconds
	return k
}

// Properties returns the queue adapter's properties for connecting with TLS and SCRAM.
func (k *Kafka) Properties() map[string]any {
	login := k.Brokers[0].Info
	return map[string]any{"broker": k.addresses("kafkas://", 1), "ca_file": k.caFile, "user": login["user"], "password": login["password"]}
}

func (k *Kafka) addresses(scheme string, offset int) string {
	var all []string
	for _, b := range k.Brokers {
		all = append(all, scheme+b.Address(offset))
	}
	return strings.Join(all, ",")
}

// CreateTopic creates a topic. The settings, such as cleanup.policy, may be nil.
func (k *Kafka) CreateTopic(t testing.TB, topic string, partitions int, settings map[string]string) {
	t.Helper()
	k.application.command(t, "create", kafkaCall{Topic: topic, Count: partitions, Settings: settings}, nil)
}

// Send returns when the brokers have confirmed all records.
func (k *Kafka) Send(t testing.TB, topic string, records ...KafkaRecord) {
	t.Helper()
	k.application.command(t, "send", kafkaCall{Topic: topic, Records: records}, nil)
}

// Read returns a topic's committed records. Those of each partition are in order.
func (k *Kafka) Read(t testing.TB, topic string) (records []KafkaRecord) {
	t.Helper()
	k.application.command(t, "read", kafkaCall{Topic: topic}, &records)
	return records
}

// SendRaw is Send for any bytes.
func (k *Kafka) SendRaw(t testing.TB, topic string, records ...RawKafkaRecord) {
	t.Helper()
	k.application.command(t, "send-raw", kafkaCall{Topic: topic, Raw: records}, nil)
}

// ReadRaw is Read for any bytes.
func (k *Kafka) ReadRaw(t testing.TB, topic string) (records []RawKafkaRecord) {
	t.Helper()
	k.application.command(t, "read-raw", kafkaCall{Topic: topic}, &records)
	return records
}

// Committed returns the sum of a group's offsets.
func (k *Kafka) Committed(t testing.TB, group string) (sum int) {
	t.Helper()
	k.application.command(t, "committed", kafkaCall{Group: group}, &sum)
	return sum
}

// Rewind waits until a group has no members, and resets its offsets to zero.
func (k *Kafka) Rewind(t testing.TB, topic, group string) {
	t.Helper()
	k.repeat(t, "rewind", kafkaCall{Topic: topic, Group: group})
}

// Leader returns the broker that leads a topic's first partition.
func (k *Kafka) Leader(t testing.TB, topic string) *Server {
	t.Helper()
	var id int
	k.application.command(t, "leader", kafkaCall{Topic: topic}, &id)
	return k.Brokers[slices.IndexFunc(k.Brokers, func(b *Server) bool { return b.Port == id })]
}

// AwaitInSync waits until all brokers run and have caught up.
func (k *Kafka) AwaitInSync(t testing.TB) {
	t.Helper()
	k.repeat(t, "in-sync", kafkaCall{Count: len(k.Brokers)})
}

// repeat repeats a command until it returns true.
func (k *Kafka) repeat(t testing.TB, name string, call kafkaCall) {
	t.Helper()
	await.OrRetry(t, startTimeout, func() error {
		var done bool
		k.application.command(t, name, call, &done)
		if !done {
			return fmt.Errorf("the Kafka client's command %s still returns false", name)
		}
		return nil
	})
}
