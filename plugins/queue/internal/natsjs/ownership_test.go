package natsjs

import (
	"context"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// releasedConsumer is what releases up to 0.5.0 created for server.location.
var releasedConsumer = jetstream.ConsumerConfig{Durable: "fairlead", FilterSubject: "orders.in", AckWait: time.Minute, MaxDeliver: -1}

// location returns a location of a clustered host.
func (s *server) location(t *testing.T, name string) *Broker {
	b := s.broker(t)
	b.env.Endpoint = name
	b.env.Epoch = 2
	return b
}

func (s *server) create(t *testing.T, cfg jetstream.ConsumerConfig) jetstream.Consumer {
	c, err := s.js.CreateConsumer(t.Context(), "ORDERS", cfg)
	noError(t, err)
	return c
}

func (s *server) info(t *testing.T) *jetstream.ConsumerInfo {
	c, err := s.js.Consumer(t.Context(), "ORDERS", "fairlead")
	noError(t, err)
	return c.CachedInfo()
}

// takeOne publishes a message, and receives it without acknowledging it.
func (s *server) takeOne(t *testing.T, body string) *nats.Msg {
	s.putAll(t, body)
	m, err := s.nc.Request("$JS.API.CONSUMER.MSG.NEXT.ORDERS.fairlead", nil, waitTimeout)
	noError(t, err)
	return m
}

func TestOrderedTakeoverOnAnExternalBroker(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.location(t, "old")
	b.env.Ordered = true
	s.create(t, b.consumerConfig())
	s.takeOne(t, "1")
	s.putAll(t, "2")
	b.env.Endpoint, b.env.FormerNames = "new", []string{"old"}
	wantBodies(t, startReceiver(t, b), "1", "2")
}

func TestMessageIsReclaimedAfterItsAcknowledgmentFailed(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	r := startReceiver(t, s.location(t, "in"))
	s.putAll(t, "1")
	m, err := r.Next(t.Context())
	noError(t, err)
	m.Raw.(*delivery).msg.Reply = "nowhere"
	if r.Accept(t.Context(), m) == nil {
		t.Error("the acknowledgment succeeded")
	}
	r.Release(m)
	wantBodies(t, r, "1")
}

func TestMessagesOfOtherClientsAreNotReclaimed(t *testing.T) {
	for name, share := range map[string]func(*testing.T, *server){
		"foreign consumer": func(t *testing.T, s *server) {
			s.create(t, jetstream.ConsumerConfig{Durable: "fairlead", FilterSubject: "orders.in"})
			s.takeOne(t, "theirs")
		},
		"another location": func(t *testing.T, s *server) {
			s.create(t, s.location(t, "other").consumerConfig())
			s.takeOne(t, "theirs")
		},
		"a program that was seen earlier": func(t *testing.T, s *server) {
			r, err := s.location(t, "in").Receive(t.Context(), 1, false)
			noError(t, err)
			defer r.Close()
			defer r.Stop(context.Background())
			s.putAll(t, "first")
			await.Until(t, "the location is full", r.(*receiver).IsFull)
			s.takeOne(t, "theirs")
			s.putAll(t, "third")
			wantBodies(t, r.(*receiver), "first", "third")
			await.Until(t, "the consumer is marked", func() bool { return wasSharedWithin(s.info(t).Config, sharedFor) })
		},
		"a program that is pulling": func(t *testing.T, s *server) {
			s.formerOwner(t, s.location(t, "in"))
			s.putAll(t, "theirs")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t, jetstream.LimitsPolicy)
			share(t, s)
			r := startReceiver(t, s.location(t, "in"))
			r.broker.register(t.Context(), r.ses, false)
			await.Until(t, "the location pulls", func() bool { return r.puller.pendingRequests() > 0 })
			if r.reclaimUpTo(t.Context(), 3) != 0 || s.info(t).NumRedelivered > 0 {
				t.Error("the location reclaims messages")
			}
		})
	}
}

func TestOnlyAConsumerFromAReleaseIsAdopted(t *testing.T) {
	described := releasedConsumer
	described.Description = "billing"
	for want, cfg := range map[bool]jetstream.ConsumerConfig{true: releasedConsumer, false: described} {
		s := newServer(t, jetstream.LimitsPolicy)
		before := s.create(t, cfg).CachedInfo().Config
		r := startReceiver(t, s.location(t, "in"))
		r.broker.register(t.Context(), r.ses, false)
		after := s.info(t).Config
		if r.broker.isSoleReader(after) != want || reflect.DeepEqual(before, after) == want {
			t.Errorf("consumer is %+v, want adopted: %t", after, want)
		}
	}
}

func TestChangedSubjectKeepsThePosition(t *testing.T) {
	for name, subject := range map[string]string{"wider": "orders.*", "removed": "", "from a release": "orders.*"} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t, jetstream.LimitsPolicy)
			b := s.location(t, "in")
			cfg := b.consumerConfig()
			if name == "from a release" {
				cfg = releasedConsumer
			}
			s.create(t, cfg)
			open := s.takeOne(t, "open")
			noError(t, s.takeOne(t, "settled").AckSync())
			_, err := s.nc.Request(open.Reply, []byte(ackNak), waitTimeout)
			noError(t, err)
			s.putAll(t, "backlog")
			_, err = s.js.Publish(t.Context(), "orders.us", []byte("new"))
			noError(t, err)
			b.cfg.Subject = subject
			wantBodies(t, startReceiver(t, b), "open", "backlog", "new")
		})
	}
}

func TestChangedSubjectIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ creator, want string }{
		"foreign consumer":       {"", "change one of them"},
		"another location's":     {"other", "change one of them"},
		"it would lose messages": {"in", "would be skipped"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t, jetstream.InterestPolicy)
			cfg := jetstream.ConsumerConfig{Durable: "fairlead", FilterSubject: "orders.in"}
			if c.creator != "" {
				cfg = s.location(t, c.creator).consumerConfig()
			}
			before := s.create(t, cfg).CachedInfo().Config
			s.putAll(t, "backlog")
			b := s.location(t, "in")
			b.cfg.Subject, b.cfg.DeadLetterSubject = "orders.us", "orders.dead"
			if _, err := b.Receive(t.Context(), 1, false); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if after := s.info(t).Config; !reflect.DeepEqual(before, after) {
				t.Errorf("the consumer was changed to %+v", after)
			}
		})
	}
}

func TestAMistypedSubjectSkipsNothing(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	s.create(t, s.location(t, "in").consumerConfig())
	mistyped := s.location(t, "in")
	mistyped.cfg.Subject, mistyped.cfg.DeadLetterSubject = "orders.ni", "orders.dead"
	if _, err := mistyped.Receive(t.Context(), 1, false); err == nil || !strings.Contains(err.Error(), "allow_loss") {
		t.Fatalf("got %v, want a refusal", err)
	}
	s.putAll(t, "meanwhile")
	wantBodies(t, startReceiver(t, s.location(t, "in")), "meanwhile")
}
