package main

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// jetStream is the driver for NATS with JetStream.
type jetStream struct{}

var _ driver = jetStream{}

// openSource implements driver.
func (jetStream) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	return &source{p: p, env: env, link: newLink(ctx, p.connection, env.Log), deadLetters: newDeadLetterIndex(), dedup: newDeduper()}, nil
}

// openSink implements driver.
func (jetStream) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	return &sink{p: p, env: env, link: newLink(ctx, p.connection, env.Log), checking: make(chan struct{}, 1)}, nil
}

// minDuplicateWindow is the smallest window that the broker accepts.
const minDuplicateWindow = 100 * time.Millisecond

// checkSend implements driver.
func (jetStream) checkSend(p *sendProperties) []error {
	errs := append(p.streamProblems(), unsupported(p.Broker, map[string]string{"exchange": p.Exchange, "routing_key": p.RoutingKey})...)
	if p.Subject == "" {
		errs = append(errs, problem("subject", "is required"))
	} else {
		errs = append(errs, checkSubject("subject", p.Subject, false))
	}
	if p.DuplicateWindow.D() < minDuplicateWindow {
		errs = append(errs, problem("duplicate_window", "is %s; the minimum is %s", p.DuplicateWindow, minDuplicateWindow))
	}
	return errs
}

// checkReceive implements driver.
func (jetStream) checkReceive(p *receiveProperties) []error {
	errs := append(p.streamProblems(), unsupported(p.Broker, map[string]string{"dead_letter_queue": p.DeadLetterQueue, "message_id_header": p.MessageIDHeader})...)
	if p.Consumer == "" {
		errs = append(errs, problem("consumer", "is required"))
	}
	errs = append(errs, checkName("consumer", p.Consumer))
	if p.Subject != "" {
		errs = append(errs, checkSubject("subject", p.Subject, true))
	}
	if p.DeadLetterSubject != "" {
		errs = append(errs, checkSubject("dead_letter_subject", p.DeadLetterSubject, false))
	}
	if p.AckWait.D() < minAckWait {
		errs = append(errs, problem("ack_wait", "is %s; the minimum is %s", p.AckWait, minAckWait))
	}
	return errs
}

// streamProblems validates the JetStream properties common to send ports and receive locations.
func (c connection) streamProblems() []error {
	errs := append(unsupported(c.Broker, map[string]string{"queue": c.Queue, "topic": c.Topic, "virtual_host": c.VirtualHost}), checkName("stream", c.Stream))
	if c.Stream == "" {
		errs = append(errs, problem("stream", "is required"))
	}
	ways := 0
	for _, used := range []bool{c.User != "", c.Token != "", c.CredentialsFile != ""} {
		if used {
			ways++
		}
	}
	if ways > 1 {
		errs = append(errs, problem("", "user, token and credentials_file are mutually exclusive; set only one"))
	}
	return errs
}
