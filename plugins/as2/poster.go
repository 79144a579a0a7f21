package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	maxPendingMDNs = 1000
	maxPosting     = 4
	// firstPostDelay lets the partner record its message before the MDN arrives. The delay doubles with
	// each attempt, so the last one comes after about an hour.
	firstPostDelay  = time.Second
	maxPostAttempts = 12
	// lastPostTime is how long the pending MDNs may take when the location closes.
	lastPostTime = 3 * time.Second
)

// mdnClient is the connection to a partner's mdn_url.
type mdnClient interface {
	Post(ctx context.Context, header http.Header, body *io.SectionReader) (*client.Reply, error)
	sdk.Examiner
	io.Closer
}

// pendingMDN is an asynchronous MDN that has not been posted yet.
type pendingMDN struct {
	packedMDN
	partner, originalID string
}

// abandon raises the alert for an MDN that will never be posted.
func (m pendingMDN) abandon(a *alerts, cause error) {
	const format = "gave up posting the MDN for message %.100q to %s: %v; check mdn_url, and ask the partner to resend with the same Message-ID"
	a.clear(alertKey{delayedMDN, m.partner})
	a.raise(alertKey{lostMDN, m.partner}, alertLifetime, fmt.Sprintf(format, m.originalID, m.partner, cause))
}

// poster sends the asynchronous MDNs of one partner. They are only in memory: a partner that misses
// one sends its message again, and gets a new MDN.
type poster struct {
	partner string
	client  mdnClient
	alerts  *alerts
	pending *semaphore.Weighted
	posting *semaphore.Weighted

	// retrying ends when close is called, and running lastPostTime later.
	retrying, running         context.Context
	stopRetrying, stopRunning context.CancelFunc

	mu       sync.Mutex // also orders enqueue and close
	unposted []pendingMDN
	tasks    sync.WaitGroup
}

func newPoster(partner string, c mdnClient, a *alerts) *poster {
	p := &poster{partner: partner, client: c, alerts: a, pending: semaphore.NewWeighted(maxPendingMDNs), posting: semaphore.NewWeighted(maxPosting)}
	p.running, p.stopRunning = context.WithCancel(context.Background())
	p.retrying, p.stopRetrying = context.WithCancel(p.running)
	return p
}

// enqueue returns false if the poster is full or closed.
func (p *poster) enqueue(originalID string, receipt packedMDN) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.retrying.Err() != nil || !p.pending.TryAcquire(1) {
		return false
	}
	p.tasks.Go(func() {
		defer p.pending.Release(1)
		p.deliver(pendingMDN{receipt, p.partner, originalID})
	})
	return true
}

func (p *poster) deliver(m pendingMDN) {
	delayed := alertKey{delayedMDN, p.partner}
	for attempt := 1; ; attempt++ {
		closing := !pause.For(p.retrying, firstPostDelay<<(attempt-1))
		switch err := p.post(m.packedMDN); {
		case err == nil:
			p.alerts.clear(delayed)
			m.archived.confirm(p.alerts)
			return
		case closing:
			p.alerts.log.Warn("MDN not posted; it is lost unless this process reopens the location", "partner", p.partner, "message_id", m.originalID, "error", err)
			p.mu.Lock()
			p.unposted = append(p.unposted, m)
			p.mu.Unlock()
			return
		case attempt == maxPostAttempts:
			m.abandon(p.alerts, err)
			return
		default:
			p.alerts.raise(delayed, alertLifetime, fmt.Sprintf("cannot post an MDN to %s, retrying automatically: %v; check mdn_url", p.partner, err))
		}
	}
}

func (p *poster) post(receipt packedMDN) error {
	if err := p.posting.Acquire(p.running, 1); err != nil {
		return err
	}
	defer p.posting.Release(1)
	_, err := p.client.Post(p.running, receipt.header, receipt.body)
	return err
}

// close makes a last attempt for each pending MDN, and leaves those that fail in unposted.
func (p *poster) close() {
	p.mu.Lock()
	p.stopRetrying()
	p.mu.Unlock()
	deadline := time.AfterFunc(lastPostTime, p.stopRunning)
	p.tasks.Wait()
	deadline.Stop()
	p.stopRunning()
	_ = p.client.Close() // it has only idle connections
}
