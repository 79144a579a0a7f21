package adapter

import (
	"context"
	"regexp"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/natsjs"
	"github.com/fairlead-io/fairlead/sdk"
)

// embedded is the driver for the embedded queue server, which speaks JetStream. It creates
// missing queues.
type embedded struct{}

var _ driver = embedded{}

// embeddedConsumer is the default consumer name.
const embeddedConsumer = "fairlead"

const (
	// defaultAckWait is the default of ack_wait, chosen for remote brokers.
	defaultAckWait = time.Minute
	// embeddedAckWait is longer than the queue servers need to elect a new leader for a queue.
	embeddedAckWait = 15 * time.Second
)

// openSource implements driver.
func (embedded) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	p.Stream, p.DeadLetterSubject, p.Create = p.Queue, natsjs.DeadSubject(p.Queue), true
	p.AckWait = sdk.Duration(embeddedAckWait)
	if p.Consumer == "" {
		p.Consumer = embeddedConsumer
	}
	return jetStream{}.openSource(ctx, p, env)
}

// openSink implements driver.
func (embedded) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	p.Stream, p.Subject = p.Queue, natsjs.QueueSubject(p.Queue)
	return jetStream{}.openSink(ctx, p, env)
}

// checkSend implements driver.
func (embedded) checkSend(p *sendProperties) []error {
	return append(p.queueProblems(), unsupported(p.Broker, map[string]string{"exchange": p.Exchange, "routing_key": p.RoutingKey, "subject": p.Subject})...)
}

// checkReceive implements driver.
func (embedded) checkReceive(p *receiveProperties) []error {
	errs := append(p.queueProblems(), unsupported(p.Broker, map[string]string{
		"subject": p.Subject, "dead_letter_queue": p.DeadLetterQueue, "dead_letter_subject": p.DeadLetterSubject, "message_id_header": p.MessageIDHeader,
	})...)
	if p.AckWait.D() != defaultAckWait {
		errs = append(errs, sdk.PropertyErrorf("ack_wait", "is not supported by %s, which always uses %s; remove it", p.Broker, embeddedAckWait))
	}
	return append(errs, checkName("consumer", p.Consumer))
}

var validQueue = regexp.MustCompile(`^[A-Za-z0-9_-]{1,100}$`)

func (c connection) queueProblems() []error {
	errs := unsupported(c.Broker, map[string]string{
		"stream": c.Stream, "topic": c.Topic, "virtual_host": c.VirtualHost, "user": c.User, "password": c.Password.Reveal(),
		"token": c.Token.Reveal(), "credentials_file": c.CredentialsFile, "tls": c.TLS, "proxy": c.Proxy.Proxy,
	})
	for _, name := range c.TLSProperties() {
		errs = append(errs, unsupported(c.Broker, map[string]string{name: "set"})...)
	}
	switch {
	case c.Queue == "":
		errs = append(errs, sdk.PropertyErrorf("queue", "is required"))
	case !validQueue.MatchString(c.Queue):
		errs = append(errs, sdk.PropertyErrorf("queue", "%q is invalid: use up to 100 letters, digits, dashes and underscores", c.Queue))
	}
	return errs
}
