package natsjs

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// alertsOf returns the texts to which a broker sets its alert.
func alertsOf(b *Broker) <-chan string {
	alerts := make(chan string, 16)
	b.cfg.Warn = func(text string) { alerts <- text }
	return alerts
}

func nextAlert(t *testing.T, alerts <-chan string) string {
	t.Helper()
	select {
	case text := <-alerts:
		return text
	case <-time.After(waitTimeout):
		t.Fatal("the alert did not change")
		return ""
	}
}

func (s *server) configure(t *testing.T, cfg jetstream.StreamConfig) jetstream.Stream {
	t.Helper()
	if cfg.Name == "" {
		cfg.Name = "ORDERS"
	}
	cfg.Subjects = []string{strings.ToLower(cfg.Name) + ".>"}
	stream, err := s.js.CreateOrUpdateStream(t.Context(), cfg)
	noError(t, err)
	return stream
}

func TestLossWarningAgreesWithTheBroker(t *testing.T) {
	t.Parallel()
	s := newServer(t, jetstream.LimitsPolicy)
	const reject = jetstream.DiscardNew
	for name, cfg := range map[string]jetstream.StreamConfig{
		"unlimited":             {},
		"count":                 {MaxMsgs: 2},
		"count_rejecting":       {MaxMsgs: 2, Discard: reject},
		"count_work_queue":      {MaxMsgs: 2, Retention: jetstream.WorkQueuePolicy},
		"bytes":                 {MaxBytes: 300},
		"bytes_rejecting":       {MaxBytes: 300, Discard: reject},
		"subject":               {MaxMsgsPerSubject: 2},
		"subject_discard_new":   {MaxMsgsPerSubject: 2, Discard: reject},
		"subject_rejecting":     {MaxMsgsPerSubject: 2, Discard: reject, DiscardNewPerSubject: true},
		"publishers_may_delete": {AllowMsgTTL: true, AllowRollup: true},
	} {
		cfg.Name = name
		stream := s.configure(t, cfg)
		var confirmed uint64
		for range 5 {
			if _, err := s.js.Publish(t.Context(), name+".in", make([]byte, 80)); err == nil {
				confirmed++
			}
		}
		info, err := stream.Info(t.Context())
		noError(t, err)
		if warning := lossWarning(info.Config); (warning != "") != (info.State.Msgs < confirmed) {
			t.Errorf("%s: the stream kept %d of %d confirmed messages, and the warning is %q", name, info.State.Msgs, confirmed, warning)
		}
	}
}

func TestLossWarningNamesSettingsThatActLater(t *testing.T) {
	idle := jetstream.StreamConsumerLimits{InactiveThreshold: time.Hour}
	for want, cfg := range map[string]jetstream.StreamConfig{
		"max_age=1h":            {MaxAge: time.Hour, Discard: jetstream.DiscardNew},
		"inactive_threshold=1h": {ConsumerLimits: idle, Retention: jetstream.InterestPolicy},
		"memory storage":        {Storage: jetstream.MemoryStorage},
		"":                      {ConsumerLimits: idle, Retention: jetstream.WorkQueuePolicy},
	} {
		if got := lossWarning(cfg); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPortWaitsWhileItsStreamDiscards(t *testing.T) {
	t.Parallel()
	s := newServer(t, jetstream.LimitsPolicy)
	s.configure(t, jetstream.StreamConfig{MaxMsgs: 10})
	b := s.broker(t)
	alerts := alertsOf(b)
	b.MonitorLosses()
	if got := nextAlert(t, alerts); !strings.Contains(got, "max_msgs=10") {
		t.Errorf("the alert is %q", got)
	}
	sink := mq.NewSink(b, mq.SinkConfig{To: mq.Target{Queue: "orders.in"}, Takes: all, Timeout: waitTimeout})
	if err := sink.Send(t.Context(), message("1", "x")); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "max_msgs=10") {
		t.Errorf("send: %v; want the port to wait", err)
	}
	s.configure(t, jetstream.StreamConfig{MaxMsgs: 10, Discard: jetstream.DiscardNew})
	noError(t, sink.Send(t.Context(), message("1", "x")))

	s.configure(t, jetstream.StreamConfig{MaxMsgs: 10})
	telemetry := s.broker(t)
	telemetry.cfg.AllowLoss = true
	sink = mq.NewSink(telemetry, mq.SinkConfig{To: mq.Target{Queue: "orders.in"}, Takes: all, Timeout: waitTimeout})
	noError(t, sink.Send(t.Context(), message("2", "x")))
}

func TestLocationRaisesAnAlertForItsDeadLetterStream(t *testing.T) {
	t.Parallel()
	s := newServer(t, jetstream.LimitsPolicy)
	s.configure(t, jetstream.StreamConfig{Name: "DEAD", MaxAge: time.Hour})
	b := s.broker(t)
	b.cfg.DeadLetterSubject = "dead.orders"
	alerts := alertsOf(b)
	r, err := b.Receive(t.Context(), 1, false)
	noError(t, err)
	defer r.Close()
	defer r.Stop(t.Context())
	if got := nextAlert(t, alerts); !strings.Contains(got, `stream "DEAD" can discard`) {
		t.Errorf("the alert is %q", got)
	}
}

func TestAlertFollowsTheSettingsOfAnIdleStream(t *testing.T) {
	t.Parallel()
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.broker(t)
	alerts := alertsOf(b)
	b.monitorLosses(5 * time.Millisecond)
	s.configure(t, jetstream.StreamConfig{MaxMsgs: 10})
	if got := nextAlert(t, alerts); !strings.Contains(got, "max_msgs=10") {
		t.Errorf("the alert is %q", got)
	}
	s.configure(t, jetstream.StreamConfig{MaxMsgs: 10, Discard: jetstream.DiscardNew})
	if got := nextAlert(t, alerts); got != "" {
		t.Errorf("after the fix, the alert is %q", got)
	}
}
