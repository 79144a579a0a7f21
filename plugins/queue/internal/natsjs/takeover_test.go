package natsjs

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// embedded returns a clustered sole reader that uses the server as its embedded queue server.
func (s *server) embedded(t *testing.T) *Broker {
	access := filepath.Join(t.TempDir(), "access.json")
	t.Setenv(protocol.QueueServerEnv, access)
	for path, value := range map[string]any{
		access:                             protocol.QueueAccess{Address: s.Addr(), Replicas: 1},
		queuestore.SoleReadersFile(access): []queuestore.SoleReader{{Location: "in", Queue: "ORDERS", Reader: "fairlead"}},
	} {
		data, err := json.Marshal(value)
		noError(t, errors.Join(err, os.WriteFile(path, data, 0o600)))
	}
	b := New(t.Context(), Config{Embedded: true, Stream: "ORDERS", Subject: "orders.in", Consumer: "fairlead", Create: true, Timeout: waitTimeout, AckWait: time.Hour},
		sdk.Env{Endpoint: "in", Epoch: 2, Log: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { b.Close() })
	return b
}

// formerOwner requests three messages and returns the inbox that gets them.
func (s *server) formerOwner(t *testing.T, b *Broker) *nats.Subscription {
	consumer, err := s.js.CreateConsumer(t.Context(), "ORDERS", b.consumerConfig())
	noError(t, err)
	inbox, err := s.nc.SubscribeSync(nats.NewInbox())
	noError(t, err)
	noError(t, s.nc.PublishRequest("$JS.API.CONSUMER.MSG.NEXT.ORDERS.fairlead", inbox.Subject, []byte("3")))
	await.Until(t, "the broker to register the pull request", func() bool {
		info, err := consumer.Info(t.Context())
		return err == nil && info.NumWaiting+info.NumAckPending > 0
	})
	return inbox
}

func (s *server) putAll(t *testing.T, bodies ...string) {
	for _, body := range bodies {
		_, err := s.js.Publish(t.Context(), "orders.in", []byte(body))
		noError(t, err)
	}
}

func startReceiver(t *testing.T, b *Broker) *receiver {
	r, err := b.Receive(t.Context(), 8, false)
	noError(t, err)
	t.Cleanup(func() { r.Stop(context.Background()); r.Close() })
	return r.(*receiver)
}

func wantBodies(t *testing.T, r *receiver, bodies ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	for _, want := range bodies {
		m, err := r.Next(ctx)
		noError(t, err)
		if err := r.Accept(ctx, m); err != nil || string(m.Body) != want {
			t.Errorf("got %q (%v), want %q", m.Body, err, want)
		}
		r.Release(m)
	}
}

func TestNewOwnerGetsOnlyOpenMessages(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.embedded(t)
	inbox := s.formerOwner(t, b)
	s.putAll(t, "first", "settled", "third")
	for range 3 {
		m, err := inbox.NextMsg(waitTimeout)
		if noError(t, err); string(m.Data) == "settled" {
			noError(t, m.AckSync(nats.AckWait(waitTimeout)))
		}
	}
	r := startReceiver(t, b)
	wantBodies(t, r, "first", "third")
	s.putAll(t, "new")
	wantBodies(t, r, "new")
}

func TestNewOwnerGetsMessagesThatFrozenOwnerPullsLater(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.embedded(t)
	b.env.Ordered = true
	s.formerOwner(t, b)
	r := startReceiver(t, b)
	s.putAll(t, "1", "2", "3")
	wantBodies(t, r, "1", "2", "3")
}

func TestSharedReaderIsNotReclaimed(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	for name, change := range map[string]func(*Broker){
		"on every node":    func(b *Broker) { b.env.Epoch = 0 },
		"not listed":       func(b *Broker) { b.env.Endpoint = "other" },
		"foreign consumer": func(b *Broker) { b.cfg.Embedded = false },
	} {
		b := s.embedded(t)
		if change(b); b.isSoleReader(jetstream.ConsumerConfig{}) {
			t.Errorf("%s: the location would take other clients' messages", name)
		}
	}
}

func TestPublishIsRepeatedAfterElection(t *testing.T) {
	const stored, full = `{"stream":"ORDERS","seq":1}`, `{"error":{"code":400,"err_code":10002}}`
	s := newServer(t, jetstream.LimitsPolicy)
	leader, err := s.nc.SubscribeSync("leader")
	noError(t, errors.Join(err, s.nc.Flush()))
	for _, async := range []bool{false, true} {
		// A refusal by the new leader does not prove that the former one stored nothing.
		for reply, want := range map[string]error{stored: nil, full: errInDoubt} {
			b := s.embedded(t)
			out, err := b.Send(t.Context(), mq.Target{Queue: "orders.in"})
			noError(t, err)
			noError(t, out.(*sender).Ping(t.Context()))
			m := &mq.Message{Raw: &outgoing{msg: nats.Msg{Subject: leader.Subject}}}
			result := make(chan error, 1)
			if !async {
				go func() { result <- out.Publish(t.Context(), m) }()
			} else if !out.(*sender).Start(m, func(err error) { result <- err }) {
				t.Fatal("not started")
			}
			_, err = leader.NextMsg(waitTimeout) // dropped
			noError(t, errors.Join(err, leader.Unsubscribe()))
			next, err := s.nc.Subscribe(leader.Subject, func(m *nats.Msg) { m.Respond([]byte(reply)) })
			noError(t, errors.Join(err, s.nc.Publish("$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.ORDERS", nil)))
			if got := <-result; !errors.Is(got, want) {
				t.Errorf("async %v, reply %s: got %v, want %v", async, reply, got, want)
			}
			leader, err = s.nc.SubscribeSync(leader.Subject)
			noError(t, errors.Join(err, next.Unsubscribe(), s.nc.Flush()))
		}
	}
}

func TestAcknowledgmentIsRepeatedOnlyToSameConsumer(t *testing.T) {
	for _, want := range []error{nil, errRecreated} {
		s := newServer(t, jetstream.LimitsPolicy)
		b := s.embedded(t)
		r := startReceiver(t, b)
		s.putAll(t, "order")
		m, err := r.Next(t.Context())
		noError(t, err)
		t.Cleanup(func() { r.Release(m) })
		r.stopPulling() // or the puller would notice the deletion first
		<-r.pulledCh
		leader, err := s.nc.SubscribeSync("leader")
		noError(t, errors.Join(err, s.nc.Flush()))
		m.Raw.(*delivery).msg.Reply = leader.Subject
		result := make(chan error, 1)
		for !r.StartAccept(m, func(err error) { result <- err }) {
			noError(t, r.ses.verify(t.Context()))
		}
		_, err = leader.NextMsg(waitTimeout) // dropped
		if noError(t, err); want != nil {
			noError(t, s.js.DeleteConsumer(t.Context(), "ORDERS", "fairlead"))
			_, err = s.js.CreateConsumer(t.Context(), "ORDERS", b.consumerConfig())
			noError(t, err)
		}
		_, err = s.nc.Subscribe(leader.Subject, func(m *nats.Msg) { m.Respond(nil) })
		noError(t, errors.Join(err, s.nc.Publish("$JS.EVENT.ADVISORY.CONSUMER.LEADER_ELECTED.ORDERS.fairlead", nil)))
		if got := <-result; !errors.Is(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
