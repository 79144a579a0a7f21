package guardian

import (
	"log/slog"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// systemdNotifier reports the node's state to systemd. A separate goroutine sends the messages,
// because systemd may be slow to receive them.
type systemdNotifier struct {
	log *slog.Logger
	// every is the interval at which the watchdog must be fed; 0 without a watchdog.
	every    time.Duration
	fed      time.Time
	messages chan string
	task     sync.WaitGroup
}

func newSystemdNotifier(log *slog.Logger) *systemdNotifier {
	m := &systemdNotifier{log: log, messages: make(chan string, 16)}
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("cannot use the systemd watchdog", "error", err)
	}
	m.every = interval / 4
	m.task.Go(m.sendLoop)
	return m
}

func (m *systemdNotifier) sendLoop() {
	failed := false
	for message := range m.messages {
		if _, err := daemon.SdNotify(false, message); err != nil && !failed {
			failed = true // log the error only once
			m.log.Warn("cannot send status to systemd", "error", err)
		}
	}
}

// send queues a message, or drops it if the queue is full.
func (m *systemdNotifier) send(message string) {
	select {
	case m.messages <- message:
	default:
	}
}

func (m *systemdNotifier) ready()             { m.send(daemon.SdNotifyReady + "\nSTATUS=running") }
func (m *systemdNotifier) stopping()          { m.send(daemon.SdNotifyStopping + "\nSTATUS=stopping") }
func (m *systemdNotifier) status(text string) { m.send("STATUS=" + text) }

// feed resets systemd's watchdog, at most once per interval.
func (m *systemdNotifier) feed(now time.Time) {
	if m.every > 0 && now.Sub(m.fed) >= m.every {
		m.fed = now
		m.send(daemon.SdNotifyWatchdog)
	}
}

// close waits a limited time for the last messages.
func (m *systemdNotifier) close() {
	close(m.messages)
	done := make(chan struct{})
	go func() { // ends with sendLoop, or with the process
		m.task.Wait()
		close(done)
	}()
	timer := time.NewTimer(linkTimeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
	}
}
