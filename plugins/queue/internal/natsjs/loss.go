package natsjs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// lossCheckInterval is how often an endpoint rereads the settings of its streams. A check before each
// send would miss a change that is followed by a short burst, and would never clear an idle port's alert.
const lossCheckInterval = 30 * time.Second

// lossWarning describes the settings that make a stream lose unread messages, or returns "". They stop
// a port, but not a location, which would only lose more.
//
// allow_msg_ttl and allow_rollup_hdrs do not count. Like a RabbitMQ message's own expiration, they have
// an effect only if a publisher asks for it, and a port never does.
func lossWarning(cfg jetstream.StreamConfig) string {
	if err := checkDurability(cfg, false); err != nil && !cfg.NoAck {
		return err.Error()
	}
	var settings []string
	remedy := "remove the setting"
	if cfg.Discard == jetstream.DiscardOld {
		if cfg.MaxMsgs > 0 {
			settings = append(settings, fmt.Sprintf("max_msgs=%d", cfg.MaxMsgs))
		}
		if cfg.MaxBytes > 0 {
			settings = append(settings, fmt.Sprintf("max_bytes=%d", cfg.MaxBytes))
		}
		if len(settings) > 0 {
			remedy += ", set discard: new to reject messages when the stream is full"
		}
	}
	// With discard: new alone, the broker still drops a subject's oldest message.
	if cfg.MaxMsgsPerSubject > 0 && !cfg.DiscardNewPerSubject {
		settings = append(settings, fmt.Sprintf("max_msgs_per_subject=%d without discard_new_per_subject", cfg.MaxMsgsPerSubject))
	}
	if cfg.MaxAge > 0 {
		settings = append(settings, fmt.Sprintf("max_age=%s", cfg.MaxAge))
	}
	// The broker deletes an inactive consumer, and with it the messages that only it needs.
	if limit := cfg.ConsumerLimits.InactiveThreshold; limit > 0 && cfg.Retention == jetstream.InterestPolicy {
		settings = append(settings, fmt.Sprintf("consumer_limits.inactive_threshold=%s with interest retention", limit))
	}
	if len(settings) == 0 {
		return ""
	}
	return fmt.Sprintf("stream %q can discard messages because of %s; %s, or set allow_loss: true", cfg.Name, strings.Join(settings, " and "), remedy)
}

// checkRetention returns an error if a port must not send to the stream.
func (c *Config) checkRetention(stream jetstream.StreamConfig) error {
	if text := lossWarning(stream); text != "" && c.checksLosses() {
		return errors.New(text)
	}
	return checkDurability(stream, true)
}

// checksLosses reports whether the endpoint's streams need checking. Embedded queues have no limits.
func (c *Config) checksLosses() bool { return !c.AllowLoss && !c.Embedded }

// lossWarnings returns the warnings about the endpoint's stream and its dead-letter stream. After an
// error, it returns those that it has found so far.
func (b *Broker) lossWarnings(ctx context.Context, c *conn) (warnings []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.Timeout)
	defer cancel()
	check := func(name string) error {
		stream, err := c.js.Stream(ctx, name)
		if err != nil {
			return streamError(name, err)
		}
		if text := lossWarning(stream.CachedInfo().Config); text != "" {
			warnings = append(warnings, text)
		}
		return nil
	}
	err := check(b.cfg.Stream)
	if err != nil || b.cfg.DeadLetterSubject == "" {
		return warnings, err
	}
	dead, err := c.js.StreamNameBySubject(ctx, b.cfg.DeadLetterSubject)
	if err == nil && dead != b.cfg.Stream {
		err = check(dead)
	}
	return warnings, err
}

// examineLosses adds the warnings to an examination.
func (b *Broker) examineLosses(ctx context.Context, c *conn, x *sdk.Examination) {
	if !b.cfg.checksLosses() {
		return
	}
	warnings, err := b.lossWarnings(ctx, c)
	for _, text := range warnings {
		x.Warn("%s", text)
	}
	if err != nil {
		x.Warn("cannot check whether the broker discards messages: %v", err)
	}
}

// lossMonitor owns the goroutine that keeps an endpoint's alert up to date.
type lossMonitor struct {
	mu      sync.Mutex
	cancel  context.CancelFunc // nil until the goroutine has started
	stopped bool

	running sync.WaitGroup
}

// MonitorLosses checks the endpoint's streams in the background, until the broker is closed. It
// connects by itself, because the messages in a stream can expire while a port is idle.
func (b *Broker) MonitorLosses() { b.monitorLosses(lossCheckInterval) }

func (b *Broker) monitorLosses(interval time.Duration) {
	if !b.cfg.checksLosses() || b.cfg.Warn == nil {
		return
	}
	m := &b.losses
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cancel != nil || m.stopped {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.running.Go(func() { b.reportLosses(ctx, interval) })
}

func (b *Broker) reportLosses(ctx context.Context, interval time.Duration) {
	shown := ""
	for ; ctx.Err() == nil; pause(ctx, interval) {
		var warnings []string
		c, err := b.link.connect(ctx)
		if err == nil {
			warnings, err = b.lossWarnings(ctx, c)
		}
		if err != nil {
			b.env.Log.Debug("cannot check whether the broker discards messages", "error", err)
		}
		text := strings.Join(warnings, ". Also, ")
		known := err == nil || shown == "" // a failed check may raise the alert, but never changes it
		if known && text != shown {
			shown = text
			b.forgetStream() // a port stops sending
			b.cfg.Warn(text)
		}
	}
}

func (m *lossMonitor) stop() {
	m.mu.Lock()
	m.stopped = true
	if m.cancel != nil {
		m.cancel()
	}
	m.mu.Unlock()
	m.running.Wait()
}
