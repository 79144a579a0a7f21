package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// idleTimeout is how long an idle session stays open. It is short because the session's lock
// blocks other clients and the next owner.
const idleTimeout = 2 * time.Second

// closeTime limits the time to end a session that has no pending work.
const closeTime = 2 * time.Second

// source reads one maildrop, with at most one session at a time. It opens a session on demand,
// and ends it for a new listing, for a flush, or when idle.
type source struct {
	props       receiveProperties
	log         *slog.Logger
	note        func(text string) // shown in the status
	changed     func()            // makes the SDK list immediately
	idleTimeout time.Duration

	// busyCh is a semaphore that guards session and the fields after it.
	busyCh chan struct{}
	// session is nil if not connected.
	session *session
	// settled holds the UIDLs that the next Flush deletes. They are not marked with DELE yet,
	// because a session in which other emails were read may have to end without QUIT.
	settled map[string]bool
	// postponed is true if some deletions are waiting for the session to end.
	postponed atomic.Bool
	// unreported is a deletion error that Flush has not returned yet.
	unreported error
	// refused holds each email's deletion error until its next Settle returns it.
	refused map[string]error
	// known holds the UIDLs from the latest listing.
	known map[string]bool
	// warned is set once the warning about server-side expiry was logged.
	warned  bool
	logins  loginLimiter
	lockout lockout
	// dates holds the arrival times fetched so far. Zero means that the header has no date.
	dates map[string]time.Time
	// copies is the last reported number of duplicate UIDLs.
	copies int
	ids    identities

	mu sync.Mutex
	// view is the session's listing, or nil without a session.
	view []sdk.Item
	// opens counts the reads that are running or waiting.
	opens int
	// wanted holds the emails that are waiting to be read.
	wanted map[string]int

	touchCh chan struct{} // the session was used
	endCh   chan struct{} // closed by Close
	running sync.WaitGroup
}

var _ sdk.Batcher = (*source)(nil)

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	if err := p.Prepare(ctx, p.User, &p.Tokens); err != nil {
		return nil, err
	}
	p.Deletes = p.AfterDelivery == afterDelete || p.KeepDays > 0 || p.KeepLatest > 0
	s := newSource(p, env, idleTimeout)
	return p.Source(s, s, env), nil
}

func newSource(p receiveProperties, env sdk.Env, idle time.Duration) *source {
	s := &source{
		props: p, log: env.Log, note: env.Note, changed: env.Changed, idleTimeout: idle,
		settled: map[string]bool{}, refused: map[string]error{}, wanted: map[string]int{},
		ids:     identities{byKey: map[string]identity{}, store: env},
		busyCh:  make(chan struct{}, 1),
		touchCh: make(chan struct{}, 1),
		endCh:   make(chan struct{}),
	}
	s.running.Go(s.watchIdle)
	return s
}

// acquire waits for the session to be free.
func (s *source) acquire(ctx context.Context) error {
	select {
	case s.busyCh <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// free releases the session.
func (s *source) free() {
	<-s.busyCh
	select {
	case s.touchCh <- struct{}{}:
	default:
	}
}

// List opens a new session, since an existing one does not see new emails. While emails are
// being read, it returns the current session's listing instead.
func (s *source) List(ctx context.Context) ([]sdk.Item, error) {
	if items, err := s.viewWhileReading(); items != nil || err != nil {
		return items, err
	}
	if err := s.acquire(ctx); err != nil {
		return nil, mail.Waited(err)
	}
	defer s.free()
	if items, err := s.viewWhileReading(); items != nil || err != nil {
		return items, err
	}
	if s.isHeld() {
		return nil, errHeld
	}
	s.finish(ctx)
	s.catchUp(ctx)
	if s.logins.until() > 0 {
		return nil, sdk.Busy(s.notYet())
	}
	if err := s.beginInTurn(ctx); err != nil {
		return nil, err
	}
	items := s.session.items(s.props)
	s.expire(ctx, items)
	s.mu.Lock()
	if s.session != nil {
		s.view = items
	}
	s.mu.Unlock()
	s.reportCopies()
	if !s.learn(items) {
		s.finish(ctx)
	}
	return items, nil
}

// viewWhileReading returns the current listing if an email is being read, and nil otherwise.
func (s *source) viewWhileReading() ([]sdk.Item, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.opens == 0:
		return nil, nil
	case s.postponed.Load():
		return nil, errHeld // the listing would cause postponed emails to be settled again
	}
	return s.view, nil
}

// learn records a listing and reports whether it contains new emails.
func (s *source) learn(items []sdk.Item) (news bool) {
	known := make(map[string]bool, len(items))
	for _, item := range items {
		known[item.Key] = true
		news = news || !s.known[item.Key]
	}
	s.known = known
	maps.DeleteFunc(s.refused, func(uidl string, _ error) bool { return !known[uidl] })
	maps.DeleteFunc(s.ids.byKey, func(key string, _ identity) bool { return !known[key] })
	return news
}

// begin opens a session if necessary.
func (s *source) begin(ctx context.Context) error {
	if s.session != nil {
		return nil
	}
	return s.login(ctx, s.identify)
}

// login opens a session. assignKeys may replace its UIDLs with other keys.
func (s *source) login(ctx context.Context, assignKeys func(context.Context, *session) error) error {
	if err := s.awaitLogin(ctx); err != nil {
		return err
	}
	se, err := s.openSession(ctx)
	s.logins.note(se, err)
	if err != nil {
		return err
	}
	if err := assignKeys(ctx, se); err != nil {
		se.close()
		return mail.Unavailable(fmt.Errorf("identify emails: %w", mail.Ended(ctx, err)))
	}
	s.session, s.lockout = se, lockout{}
	s.warnOfExpiry(se)
	s.mu.Lock()
	s.view = se.items(s.props)
	s.mu.Unlock()
	return nil
}

// warnOfExpiry logs a warning, once, if the server expires emails.
func (s *source) warnOfExpiry(se *session) {
	days := se.retention()
	announced := len(se.caps["EXPIRE"]) > 0 && days < forever
	if s.warned || !announced || days == 0 && s.props.AfterDelivery == afterDelete {
		return
	}
	s.warned = true
	s.log.Warn("the server deletes emails after a retention period; emails not delivered by then are lost", "days", days)
}

// reportCopies reports emails with duplicate UIDLs and updates the status note.
func (s *source) reportCopies() {
	if s.session != nil && s.session.copies != s.copies {
		if s.copies = s.session.copies; s.copies > 0 {
			s.log.Warn("several emails have the same UIDL; each is delivered after the previous one is deleted", "mails", s.copies)
		}
	}
	s.note(s.notes())
}

// notes returns the status note for a working maildrop.
func (s *source) notes() string {
	var all []string
	if s.copies > 0 && s.props.AfterDelivery == afterDelete {
		all = append(all, fmt.Sprintf("%d emails have a duplicate UIDL and are waiting for the first one to be deleted", s.copies))
	}
	if s.ids.reused {
		all = append(all, "the server reuses UIDLs, so every session reads all emails to identify them")
	}
	if s.logins.delay > 0 {
		all = append(all, fmt.Sprintf("the server requires %v between logins", s.logins.delay.Round(time.Second)))
	}
	return strings.Join(all, "; ")
}

// end ends the session, if any, without deleting anything. It sends QUIT unless that would
// delete emails that were read.
func (s *source) end(ctx context.Context) {
	if s.session == nil {
		return
	}
	se := s.forget()
	release := se.bind(ctx)
	defer release()
	if !se.mayQuit(nil) {
		se.leave()
	} else if err := se.quit(); err != nil {
		s.log.Debug("cannot cleanly end a session that had no deletions", "error", err)
	}
}

// drop closes a broken session.
func (s *source) drop() { s.forget().close() }

func (s *source) forget() *session {
	se := s.session
	s.session = nil
	s.mu.Lock()
	s.view = nil
	s.mu.Unlock()
	return se
}

// retrieve sends RETR for an email. If that fails on an existing session, it retries once on a
// new one, because the server may have closed the old session or another client may have deleted
// the email.
func (s *source) retrieve(ctx context.Context, uidl string) error {
	for {
		fresh := s.session == nil
		if err := s.beginInTurn(ctx); err != nil {
			return err
		}
		number, ok := s.session.numbers[uidl]
		if !ok || s.settled[uidl] {
			return s.gone(uidl)
		}
		release := s.session.bind(ctx)
		_, err := s.session.command(fmt.Sprintf("RETR %d", number))
		release()
		if err == nil {
			s.session.read[uidl] = true
			return nil
		}
		again := !fresh && ctx.Err() == nil && !mail.IsOverload(err.Error()) // another login would add to the load
		if !isRefusal(err) {
			s.drop()
		} else if again {
			s.end(ctx)
		}
		if !again {
			return markTemporary(fmt.Errorf("RETR %d (UIDL %s): %w", number, uidl, mail.Ended(ctx, err)))
		}
	}
}

func (s *source) gone(uidl string) error {
	return sdk.Gone(fmt.Errorf("email with UIDL %s is no longer in the mailbox", uidl))
}

// Open converts an email to a message. It holds the session until the content is closed.
func (s *source) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	r, err := s.Read(ctx, item)
	if err != nil {
		return nil, err
	}
	if r, err = mail.RejectSubstitute(r, item.Size); err != nil {
		return nil, err
	}
	return s.props.Open(r, s.props.Content, item.Key)
}

// Read implements [mail.Mailbox].
func (s *source) Read(ctx context.Context, item sdk.Item) (io.ReadCloser, error) {
	s.reading(+1)
	arrived := s.want(item.Key)
	err := s.acquire(ctx)
	arrived()
	if err != nil {
		s.reading(-1)
		return nil, mail.Waited(err)
	}
	if mail := s.takeAhead(ctx, item.Key); mail != nil {
		s.reading(-1)
		s.free()
		return mail, nil
	}
	if err := s.retrieve(ctx, item.Key); err != nil {
		s.reading(-1)
		s.free()
		return nil, err
	}
	return &retrieval{
		mailReader: mailReader{r: s.session.r},
		s:          s, ctx: ctx, key: item.Key,
		release: s.session.bind(ctx),
	}, nil
}

func (s *source) reading(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opens += n
}

// retrieval reads one email. It holds the session until Close.
type retrieval struct {
	mailReader
	s       *source
	ctx     context.Context // context of the read
	release func()
	failed  error
	once    sync.Once
	key     string
	content fingerprinter
}

func (r *retrieval) Read(p []byte) (int, error) {
	n, err := r.mailReader.Read(p)
	if n > 0 {
		_, _ = r.content.Write(p[:n]) // never fails
		sdk.Progressed(r.ctx)         // the email may be read in full before any part is produced
	}
	if err != nil && !r.done {
		r.failed = fmt.Errorf("email transfer interrupted: %w", mail.Ended(r.ctx, err))
		return n, r.failed
	}
	return n, err
}

// Close returns an error if the email was not read to the end. In that case it drops the
// session, because unread data is still pending.
func (r *retrieval) Close() error {
	r.once.Do(func() {
		r.release()
		if r.done {
			r.s.ids.remember(r.s.session, r.key, &r.content)
		} else {
			if r.failed == nil {
				r.failed = errors.New("email was not read to the end")
			}
			r.s.drop()
		}
		r.s.reading(-1)
		r.s.free()
	})
	return r.failed
}

// watchIdle ends sessions that have no work.
func (s *source) watchIdle() {
	timer := time.NewTimer(s.idleTimeout)
	defer timer.Stop()
	for {
		select {
		case <-s.endCh:
			return
		case <-s.touchCh:
			timer.Reset(s.idleTimeout)
		case <-timer.C:
			s.endIdle()
		}
	}
}

func (s *source) endIdle() {
	select {
	case s.busyCh <- struct{}{}:
	default:
		return // in use; free will signal touchCh
	}
	if s.props.SessionLock && s.awaitsOthers() && s.isHeld() {
		s.free() // restarts the idle timer
		return
	}
	defer func() { <-s.busyCh }()
	limit := closeTime
	if len(s.settled) > 0 {
		limit = markTime
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	s.finish(ctx)
}

// Close ends the session. Emails that Flush has not deleted stay on the server.
func (s *source) Close() error {
	close(s.endCh)
	s.running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	s.end(ctx)
	return nil
}
