package alertlog

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const (
	// notifyWithin is the timeout for one notification. notifyAgain is the delay before a retry.
	notifyWithin = 30 * time.Second
	notifyAgain  = time.Minute
	// rejectedFor is how long a rejected email address is reported, unless a later email reaches it.
	rejectedFor = 24 * time.Hour
	// certificatesEvery is the time between two checks of the section's certificates.
	certificatesEvery = time.Minute
)

// notify sends notifications until ctx is done. Nodes claim each notification through the
// ledger, so that only one of them sends it.
func (w *Watch) notify(ctx context.Context) {
	defer w.channels.sending.Wait()
	var section config.NotifySection
	var checked time.Time
	var quorum quorumState
	tick := time.NewTicker(w.cfg.Patience.Look)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-w.recorded:
		}
		if current, _ := w.notifySection(); !reflect.DeepEqual(current, section) || time.Since(checked) >= certificatesEvery {
			section = current
			checked = time.Now()
			w.expiry.Store(w.checkCertificates(ctx))
		}
		quorum = w.checkQuorum(ctx, quorum)
		current := sync.OnceValue(func() map[string]apitypes.Attention { return w.currentAlerts(ctx) })
		w.channels.run(ctx, w.destinations(), round{at: time.Now(), known: w.Known(), current: current, turn: w.turn(), quorum: quorum})
	}
}

// channelSet runs each destination's channel in its own goroutine, so that a slow server delays no
// other destination.
type channelSet struct {
	newChannel func() *channel
	sending    sync.WaitGroup

	mu           sync.Mutex
	destinations []destination
	byWay        map[string]*channel
}

// run starts the channels that are idle, and forgets those whose destination was removed.
func (s *channelSet) run(ctx context.Context, destinations []destination, r round) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byWay := make(map[string]*channel, len(destinations))
	for _, d := range destinations {
		c := s.byWay[d.way()]
		if c == nil {
			c = s.newChannel()
		}
		byWay[d.way()] = c
		if !d.lacksMailServer() && c.busy.CompareAndSwap(false, true) {
			s.sending.Go(func() {
				defer c.busy.Store(false)
				c.run(ctx, d, r)
			})
		}
	}
	s.destinations = destinations
	s.byWay = byWay
}

// clearFailure records that a test has reached the destination.
func (s *channelSet) clearFailure(d destination) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.byWay[d.way()]; c != nil {
		c.failure.Store(nil)
	}
}

// failures returns the destinations that this node cannot send to.
func (s *channelSet) failures() (all []apitypes.NotifyFailure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.destinations {
		f := apitypes.NotifyFailure{Application: d.application, Channel: d.method, NoMailServer: d.lacksMailServer()}
		switch why := s.byWay[d.way()].failure.Load(); {
		case f.NoMailServer:
			f.Error = errNoMailServer.Error()
		case why != nil:
			f.Error = why.text
		default:
			continue
		}
		all = append(all, f)
	}
	return all
}

// Failure returns the error that keeps this node from notifying the cluster's recipients, or "".
func (w *Watch) Failure() string {
	for _, f := range w.channels.failures() {
		if f.Application == "" {
			return f.Error
		}
	}
	return ""
}

// ApplicationFailures is like Failure for the recipients of applications.
func (w *Watch) ApplicationFailures() []apitypes.NotifyFailure {
	return slices.DeleteFunc(w.channels.failures(), func(f apitypes.NotifyFailure) bool { return f.Application == "" })
}

// MailsApplications reports whether this node has a mail server for the recipients of applications.
func (w *Watch) MailsApplications() bool {
	section, _ := w.notifySection()
	return section.SMTP != "" && w.cfg.Applications != nil
}

// checkCertificates returns a warning if a certificate of the section expires soon.
func (w *Watch) checkCertificates(ctx context.Context) string {
	n, resolve := w.notifySection()
	if n.ClientCertificate != "" {
		var err error
		if n, err = resolve(ctx); err != nil {
			return err.Error()
		}
	}
	return n.MailConnection().Client.ExpiryWarning(time.Now())
}

// CertificateWarning describes a certificate for notifications that expires soon, or returns "".
func (w *Watch) CertificateWarning() string {
	text, _ := w.expiry.Load().(string)
	return text
}

// turn is how long this node leaves a notification to the leader.
func (w *Watch) turn() time.Duration {
	if w.cfg.Ledger.Leading() {
		return 0
	}
	return w.cfg.Patience.Turn
}
