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
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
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
	// saveDelay keeps an MDN whose first attempt succeeds out of the ledger.
	saveDelay = 2 * firstPostDelay
)

// mdnClient is the connection to a partner's mdn_url.
type mdnClient interface {
	Post(ctx context.Context, header http.Header, body *io.SectionReader) (*client.Reply, error)
	sdk.Examiner
	io.Closer
}

// abandon raises the alert for an MDN that will never be posted.
func (m *outgoingMDN) abandon(a *alerts, cause error) {
	const format = "gave up posting the MDN for message %.100q to %s: %v; check mdn_url, and ask the partner to resend with the same Message-ID"
	a.clear(alertKey{delayedMDN, m.Partner})
	a.raise(alertKey{lostMDN, m.Partner}, alertLifetime, fmt.Sprintf(format, m.OriginalID, m.Partner, cause))
}

// poster sends the asynchronous MDNs of one partner.
type poster struct {
	client  mdnClient
	store   *mdnStore
	alerts  *alerts
	sent    func(*outgoingMDN)
	pending *semaphore.Weighted
	posting *semaphore.Weighted

	running context.Context
	stop    context.CancelFunc

	mu    sync.Mutex // orders enqueue and close
	tasks sync.WaitGroup
	// unposted has the MDNs that close has interrupted.
	unposted []*outgoingMDN
}

func newPoster(c mdnClient, store *mdnStore, a *alerts, sent func(*outgoingMDN)) *poster {
	p := &poster{client: c, store: store, alerts: a, sent: sent, pending: semaphore.NewWeighted(maxPendingMDNs), posting: semaphore.NewWeighted(maxPosting)}
	p.running, p.stop = context.WithCancel(context.Background())
	return p
}

// enqueue returns false if the poster is full or closed. Otherwise it calls safe once the MDN is posted
// or saved, so that the location can stop.
func (p *poster) enqueue(m *outgoingMDN, safe func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running.Err() != nil || !p.pending.TryAcquire(1) {
		return false
	}
	delivering, finish := context.WithCancel(p.running)
	p.tasks.Go(func() {
		defer finish()
		p.deliver(m)
	})
	p.tasks.Go(func() {
		defer p.pending.Release(1)
		if pause.For(delivering, saveDelay) {
			p.store.add(m)
			p.store.save(p.running)
		}
		safe()
		<-delivering.Done()
		if p.running.Err() == nil {
			p.store.remove(m)
			p.store.save(p.running)
		}
	})
	return true
}

func (p *poster) deliver(m *outgoingMDN) {
	delayed := alertKey{delayedMDN, m.Partner}
	for attempt := 1; pause.For(p.running, firstPostDelay<<(attempt-1)); attempt++ {
		switch err := p.post(m); {
		case err == nil:
			p.alerts.clear(delayed)
			p.sent(m)
			return
		case attempt == maxPostAttempts:
			m.abandon(p.alerts, err)
			return
		default:
			p.alerts.raise(delayed, alertLifetime, fmt.Sprintf("cannot post an MDN to %s, retrying automatically: %v; check mdn_url", m.Partner, err))
			p.store.save(p.running) // in case an earlier save has failed
		}
	}
	p.alerts.log.Warn("location closed before an MDN was posted", "partner", m.Partner, "message_id", m.OriginalID)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unposted = append(p.unposted, m)
}

func (p *poster) post(m *outgoingMDN) error {
	if err := p.posting.Acquire(p.running, 1); err != nil {
		return err
	}
	defer p.posting.Release(1)
	_, err := p.client.Post(p.running, m.Header.Clone(), smime.Text(m.Body))
	return err
}

func (p *poster) close() {
	p.mu.Lock()
	p.stop()
	p.mu.Unlock()
	p.tasks.Wait()
	_ = p.client.Close() // it has only idle connections
}
