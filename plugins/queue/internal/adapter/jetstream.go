package adapter

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/natsjs"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// jetStream is the driver for NATS with JetStream.
type jetStream struct{}

var _ driver = jetStream{}

// openSource implements driver.
func (jetStream) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	cfg := p.streamConfig()
	cfg.Warn = func(text string) { env.WarnAbout("stream", text) }
	broker := natsjs.New(ctx, cfg, env)
	return mq.NewSource(broker, p.streamSourceConfig(env), env), nil
}

func (p *receiveProperties) streamConfig() natsjs.Config {
	cfg := p.connection.streamConfig()
	cfg.Subject, cfg.Create, cfg.Consumer, cfg.OneAtATime = p.Subject, p.Create, p.Consumer, p.Prefetch == 1
	cfg.AckWait, cfg.RetryDelay, cfg.DeadLetterSubject = p.AckWait.D(), p.RetryDelay.D(), p.DeadLetterSubject
	return cfg
}

func (p *receiveProperties) streamSourceConfig(env sdk.Env) mq.SourceConfig {
	cfg := p.sourceConfig(env)
	cfg.DeadLetters = p.DeadLetterSubject
	cfg.UnlimitedRedelivery = true // a consumer with max_deliver is refused
	return cfg
}

func (c connection) streamConfig() natsjs.Config {
	return natsjs.Config{
		Servers: c.Broker, Embedded: c.Broker == protocol.EmbeddedQueue, Stream: c.Stream,
		User: c.User, Password: c.Password, Token: c.Token, CredentialsFile: c.CredentialsFile,
		Client: c.Client, RequireTLS: c.requiresTLS() || c.loginRequiresTLS(),
		Timeout: c.Timeout.D(), AllowLoss: c.AllowLoss,
	}
}

// openSink implements driver.
func (jetStream) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	cfg := p.streamConfig()
	cfg.Subject, cfg.Create, cfg.DuplicateWindow = p.Subject, p.Create, p.DuplicateWindow.D()
	cfg.Warn = func(text string) { env.WarnAbout("stream", text) }
	cfg.Templated = len(p.Destinations) > 0
	b := natsjs.New(ctx, cfg, env)
	b.MonitorLosses()
	sink := p.sinkConfig(mq.Target{Queue: p.Subject})
	return &streamSink{mq.NewSink(b, sink), b}, nil
}

// streamSink sends to a stream.
type streamSink struct {
	*mq.Sink
	broker *natsjs.Broker
}

var (
	_ sdk.Prober    = (*streamSink)(nil)
	_ sdk.AsyncSink = (*streamSink)(nil)
)

// Probe implements sdk.Prober.
func (s *streamSink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	made, ok := idTime(m.ID)
	if !ok {
		return sdk.Unknown, nil
	}
	arrival, place, err := s.broker.Find(ctx, m.DeliveryID(), made)
	s.Report(m, place)
	return arrival, err
}

// minDuplicateWindow is the smallest window that the broker accepts.
const minDuplicateWindow = 100 * time.Millisecond

// checkSend implements driver.
func (jetStream) checkSend(p *sendProperties) []error {
	errs := append(p.streamProblems(), unsupported(p.Broker, map[string]string{"exchange": p.Exchange, "routing_key": p.RoutingKey})...)
	if p.Subject == "" {
		errs = append(errs, sdk.PropertyErrorf("subject", "is required"))
	} else if len(p.Destinations) == 0 {
		errs = append(errs, checkSubject("subject", p.Subject, false))
	}
	if p.DuplicateWindow.D() < minDuplicateWindow {
		errs = append(errs, sdk.PropertyErrorf("duplicate_window", "is %s; the minimum is %s", p.DuplicateWindow, minDuplicateWindow))
	}
	return errs
}

// checkReceive implements driver.
func (jetStream) checkReceive(p *receiveProperties) []error {
	errs := append(p.streamProblems(), unsupported(p.Broker, map[string]string{"dead_letter_queue": p.DeadLetterQueue, "message_id_header": p.MessageIDHeader})...)
	if p.Consumer == "" {
		errs = append(errs, sdk.PropertyErrorf("consumer", "is required"))
	}
	errs = append(errs, checkName("consumer", p.Consumer))
	if p.Subject != "" {
		errs = append(errs, checkSubject("subject", p.Subject, true))
	}
	if p.DeadLetterSubject != "" {
		errs = append(errs, checkSubject("dead_letter_subject", p.DeadLetterSubject, false))
	}
	if p.AckWait.D() < minAckWait {
		errs = append(errs, sdk.PropertyErrorf("ack_wait", "is %s; the minimum is %s", p.AckWait, minAckWait))
	}
	return errs
}

// streamProblems validates the JetStream properties common to send ports and receive locations.
func (c connection) streamProblems() []error {
	errs := append(unsupported(c.Broker, map[string]string{"queue": c.Queue, "topic": c.Topic, "virtual_host": c.VirtualHost}), checkName("stream", c.Stream))
	if c.Stream == "" {
		errs = append(errs, sdk.PropertyErrorf("stream", "is required"))
	}
	ways := 0
	for _, used := range []bool{c.User != "", c.Token != "", c.CredentialsFile != ""} {
		if used {
			ways++
		}
	}
	if ways > 1 {
		errs = append(errs, sdk.PropertyErrorf("", "user, token and credentials_file are mutually exclusive; set only one"))
	}
	return errs
}
