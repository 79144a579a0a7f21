package kafka_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// userFor returns a user with the guide's ACLs for the tasks.
func userFor(t *testing.T, name string, tasks ...string) kfake.Opt {
	var acls []kfake.ACL
	for _, task := range tasks {
		for _, text := range guide.Row(t, "queue", task) {
			words := strings.Fields(text) // OPERATION on RESOURCE NAME
			acl := kfake.ACL{Name: strings.TrimSuffix(words[3], "*"), Pattern: kmsg.ACLResourcePatternTypeLiteral, Allow: true}
			if acl.Name != words[3] {
				acl.Pattern = kmsg.ACLResourcePatternTypePrefixed
			}
			if err := errors.Join(acl.Operation.UnmarshalText([]byte(words[0])), acl.Resource.UnmarshalText([]byte(words[2]))); err != nil {
				t.Fatal(err)
			}
			acls = append(acls, acl)
		}
	}
	return kfake.User("PLAIN", name, "secret", acls...)
}

func TestKafkaWithTheGuidesACLs(t *testing.T) {
	t.Parallel()
	describe := kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationDescribe, Allow: true}
	cluster := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders", "orders.dead"), kfake.EnableSASL(), kfake.EnableACLs(),
		userFor(t, "receiver", "Receive", "Keep dead letters"), userFor(t, "sender", "Send"), userFor(t, "splitter", "Send", "Split"),
		kfake.User("PLAIN", "viewer", "secret", describe))
	t.Cleanup(cluster.Close)
	k := &queuetest.Kafka{Cluster: cluster}
	as := func(user string, more map[string]any) map[string]any {
		return queuetest.With(k.Properties(more), map[string]any{"user": user, "password": "secret", "sasl_mechanism": "PLAIN", "timeout": "20s"})
	}
	group := map[string]any{"consumer": "fairlead", "dead_letter_queue": "orders.dead"}
	port, location := as("sender", nil), as("receiver", group)

	queuetest.WantProblem(t, true, as("viewer", group), `read topic "orders"`)
	queuetest.WantProblem(t, true, as("sender", group), "Read on the consumer group")
	queuetest.WantProblem(t, true, queuetest.With(location, map[string]any{"create": false}), "has no offsets")
	queuetest.WantProblem(t, false, as("viewer", nil), "grant the user Write")

	queuetest.CheckBacklog(t, location)
	queuetest.RoundTrip(t, port, location)
	queuetest.CheckResume(t, as("splitter", map[string]any{"split": map[string]any{}}), location)
}

func TestKafkaPortThatCannotReadGetsAWarning(t *testing.T) {
	t.Parallel()
	write := kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationWrite, Allow: true}
	cluster := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"), kfake.EnableSASL(), kfake.EnableACLs(),
		userFor(t, "sender", "Send"), kfake.User("PLAIN", "writer", "secret", write))
	t.Cleanup(cluster.Close)
	k := &queuetest.Kafka{Cluster: cluster}
	for user, want := range map[string]bool{"sender": false, "writer": true} {
		properties := k.Properties(map[string]any{"user": user, "password": "secret", "sasl_mechanism": "PLAIN", "timeout": "20s"})
		found := adaptertest.Examine(t, queuetest.Adapter(), false, properties)
		warned := strings.Contains(strings.Join(found.GetWarnings(), " "), "grant Read")
		if warned != want || queuetest.ProblemOf(found) != "" {
			t.Errorf("%s: got %v", user, found)
		}
	}
}
