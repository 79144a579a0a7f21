package main

import (
	"context"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// addGuideUsers creates the guide's users, with their permissions on every test queue.
func (r *rabbit) addGuideUsers(t testing.TB) {
	commands := strings.NewReplacer("'", "", "orders", "queue-.*").Replace(guide.Block(t, "queue", "rabbitmqctl set_permissions"))
	for line := range strings.Lines(commands) {
		args := strings.Fields(line)[2:]
		r.eval(t, `ok = rabbit_auth_backend_internal:add_user(<<%q>>, <<"secret">>, <<"test">>).`, args[0])
		r.eval(t, `ok = rabbit_auth_backend_internal:set_permissions(<<%q>>, <<"/">>, <<%q>>, <<%q>>, <<%q>>, <<"test">>).`, args[0], args[1], args[2], args[3])
	}
}

// portUser returns the guide's user for a port.
func (r *rabbit) portUser(scheme string) string {
	if r.isNative(scheme) {
		return "sender"
	}
	return "receiver"
}

func (r *rabbit) validatesPermissions(t *testing.T, scheme string) {
	queue, dead := r.queue(t, nil), r.queue(t, nil)
	port := map[string]any{"broker": scheme + "://" + r.s.Address(0), "user": "sender", "password": "secret", "queue": queue}
	as := func(user string) map[string]any {
		return queuetest.With(port, map[string]any{"user": user, "dead_letter_queue": dead})
	}
	if scheme == "amqp" {
		queuetest.CheckBacklog(t, as("receiver"))
	}
	queuetest.RoundTrip(t, port, as("receiver"))
	r.noConsumer(t, queue)
	r.put(t, queue, amqp.Publishing{Body: []byte("x")})
	queuetest.WantProblem(t, true, as("sender"), "refused for user")
	queuetest.WantProblem(t, true, as("receiver"), "")
	if left := r.messages(t, queue); len(left) != 1 || left[0].Redelivered {
		t.Errorf("validation has touched the message: %+v", left)
	}
}

func (r *rabbit) validatesOrder(t *testing.T) {
	queue := r.queue(t, amqp.Table{"x-queue-type": "quorum"})
	ordered := queuetest.Adapter()
	ordered.Receive = sdk.Pushed(func(_ context.Context, _ struct{}, env sdk.Env) (sdk.PushedSource, error) {
		env.Ordered = true
		return queuetest.OpenSourceAs(t, env, map[string]any{"broker": "amqp://" + r.s.Address(0), "user": "receiver", "password": "secret", "queue": queue, "allow_loss": true}), nil
	})
	if got := queuetest.ProblemOf(adaptertest.Examine(t, ordered, true, struct{}{})); !strings.Contains(got, "x-single-active-consumer") {
		t.Errorf("got %q, want the error that a host would report", got)
	}
}
