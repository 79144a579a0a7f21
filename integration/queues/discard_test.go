package queues

import (
	"fmt"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestQueueThatDiscardsMessagesRaisesAnAlert(t *testing.T) {
	t.Parallel()
	rabbit := servers.Start(t, "rabbitmq", "START_TIMEOUT=300", "RABBITMQ=4")
	t.Cleanup(func() { rabbit.Kill(t) }) // faster than a shutdown
	conn, err := amqp.Dial("amqp://tester:secret@" + rabbit.Address(0))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ch, err := conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	for name, arguments := range map[string]amqp.Table{"short": {"x-max-length": 3}, "aging": {"x-message-ttl": 600_000}, "dead": nil} {
		if _, err := ch.QueueDeclare(name, true, false, false, false, arguments); err != nil {
			t.Fatal(err)
		}
	}
	// A message without an ID causes a notice, which must not hide the alert.
	if err := ch.PublishWithContext(t.Context(), "", "aging", false, false, amqp.Publishing{Body: []byte("x")}); err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "queue"))
	for _, allowed := range []bool{false, true} {
		c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: queue, endpoint: {broker: "amqp://%[1]s", %[2]s, queue: aging, dead_letter_queue: dead}, to: [a, b]}
send_ports:
  a: {host: h, adapter: queue, endpoint: {broker: "amqp://%[1]s", %[2]s, queue: short}}
  b: {host: h, adapter: queue, endpoint: {broker: "amqp1://%[1]s", %[2]s, queue: short}}
`, rabbit.Address(0), fmt.Sprint("user: tester, password: secret, allow_loss: ", allowed)), "h")
		c.AwaitStatus(t, fmt.Sprint("the alerts with allow_loss: ", allowed), func(s *api.Status) bool {
			alerts := fmt.Sprint(s.Attention)
			reported := strings.Contains(alerts, "x-message-ttl=600000") && strings.Contains(alerts, "x-max-length=3")
			return reported && !allowed || allowed && !strings.Contains(alerts, "can discard messages")
		})
	}
}
