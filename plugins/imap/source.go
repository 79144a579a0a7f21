package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// fetchMax is the maximum number of emails per command, which keeps the command short enough
	// for every server.
	fetchMax = 500
	// closeTime limits the logout.
	closeTime = 2 * time.Second
)

// source reads mailboxes over at most one connection. The connection stays open between polls,
// unless another location of the account needs its place.
type source struct {
	props receiveProperties
	log   *slog.Logger

	settles settleQueue

	// busyCh is a semaphore that guards session and the fields after it.
	busyCh  chan struct{}
	session *session // nil if not connected
	// sizes holds the sizes from the latest listing. The size for a UID never changes.
	sizes map[ref]int64
	// matches records whether an email's header matches the search. It never changes either.
	matches map[ref]bool
	// unmatchable is set if the latest listing had to omit an email without a header.
	unmatchable error
	// sizeBatch is the number of sizes to fetch per command.
	sizeBatch int
	// copied holds the emails that have been copied but not yet marked or deleted.
	copied   map[ref]bool
	progress *progress // nil unless after_delivery is mark

	turns       turns
	watch       *watch
	onNewMail   func()
	reportError func(error)
	ctx         context.Context // for the watch goroutine; canceled by Close
	stop        context.CancelFunc
}

// ref permanently identifies an email (RFC 3501, 2.3.1.1).
type ref struct {
	mailbox  string
	validity uint32
	uid      imap.UID
}

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	return openWithStore(ctx, p, env, env)
}

func openWithStore(ctx context.Context, p receiveProperties, env sdk.Env, store mail.Checkpointer) (sdk.PolledSource, error) {
	if env.Examining {
		store = nil
	}
	if err := p.Prepare(ctx, p.User, &p.Tokens); err != nil {
		return nil, err
	}
	p.Deletes = p.AfterDelivery == afterDelete && p.CopyTo == ""
	s := &source{
		props: p, log: env.Log, onNewMail: env.Changed, reportError: env.ReportError,
		busyCh: make(chan struct{}, 1), sizeBatch: fetchMax, copied: map[ref]bool{}, matches: map[ref]bool{},
		turns: newTurns(p), watch: newWatch(),
	}
	if p.AfterDelivery == afterMark {
		s.progress = &progress{store: store, warn: env.WarnAbout}
	}
	s.ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	s.watch.running.Go(s.watchIdle)
	if env.Examining {
		return examinedSource{p.Source(s, env, env), s}, nil
	}
	return p.Source(s, env, env), nil
}

// acquire waits for the connection to be free.
func (s *source) acquire(ctx context.Context) error {
	select {
	case s.busyCh <- struct{}{}:
		return nil
	default:
	}
	notify(s.watch.wantCh)
	select {
	case s.busyCh <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// free releases the connection.
func (s *source) free() {
	<-s.busyCh
	notify(s.watch.usedCh)
}

// begin connects if necessary. Its errors are marked as [sdk.Disconnected].
func (s *source) begin(ctx context.Context) error {
	if s.session != nil {
		select {
		case <-s.session.client.Closed(): // closed by the server
			s.drop()
		default:
			return nil
		}
	}
	se, err := s.connectInTurn(ctx)
	if err != nil {
		return err
	}
	s.session = se
	return nil
}

func (s *source) drop() {
	s.session.close()
	s.session = nil
}

// attempt runs idempotent commands. If they fail on an existing session, it retries once on a
// new one. The caller must hold the connection.
func (s *source) attempt(ctx context.Context, do func(*session) error) error {
	for {
		before := s.session
		if err := s.begin(ctx); err != nil {
			return err
		}
		fresh := s.session != before
		err := s.session.during(ctx, func() error { return do(s.session) })
		if err == nil || isServerReply(err) && !isLostLogin(err) || sdk.IsGone(err) {
			return sanitize(s.props, err)
		}
		s.drop()
		if fresh || ctx.Err() != nil {
			return sanitize(s.props, mail.Ended(ctx, err))
		}
	}
}

// List searches the mailbox.
func (s *source) List(ctx context.Context) ([]sdk.Item, error) {
	if err := s.acquire(ctx); err != nil {
		return nil, mail.Waited(err)
	}
	defer s.free()
	if err := s.progress.load(ctx); err != nil {
		return nil, err
	}
	var items []sdk.Item
	err := s.attempt(ctx, func(se *session) (err error) {
		items, err = s.list(se)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list mailbox %s: %w", strings.Join(s.props.mailboxes(), ", "), err)
	}
	if err := s.progress.save(ctx); err != nil {
		return nil, err
	}
	return items, nil
}

func (s *source) list(se *session) ([]sdk.Item, error) {
	var items []sdk.Item
	sizes, matches := map[ref]int64{}, map[ref]bool{}
	s.unmatchable = nil
	for _, mailbox := range s.props.mailboxes() {
		if err := se.open(s.props, mailbox); err != nil {
			return nil, err
		}
		refs, err := s.search(se, matches)
		if err != nil {
			return nil, err
		}
		if err := s.measure(se, refs, sizes); err != nil {
			return nil, err
		}
		for _, r := range refs {
			items = append(items, s.item(r, sizes))
		}
	}
	s.sizes, s.matches = sizes, matches
	s.reportError(s.unmatchable)
	return items, nil
}

func (s *source) item(r ref, sizes map[ref]int64) sdk.Item {
	size, ok := sizes[r]
	if !ok || size == 0 {
		size = -1
	}
	uid := strconv.FormatUint(uint64(r.uid), 10)
	return sdk.Item{
		Key:     fmt.Sprintf("%d:%s:%s", r.validity, uid, r.mailbox),
		Context: map[string]string{"mail.uid": uid},
		Size:    size,
		SizeIs:  sdk.Estimated, // some servers guess them
		Kept:    s.props.AfterDelivery == afterKeep,
		Handle:  r,
	}
}

// gone returns the error for an email that no longer exists under its UIDVALIDITY.
func (s *source) gone(r ref) error {
	return sdk.Gone(fmt.Errorf("email with UID %d is no longer in mailbox %s", r.uid, r.mailbox))
}

// Open converts an email to a message. It holds the connection until the content is closed.
func (s *source) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	r, err := s.Read(ctx, item)
	if err != nil {
		return nil, err
	}
	if r, err = mail.RejectSubstitute(r, item.Size); err != nil {
		return nil, err
	}
	return s.props.Open(r, s.props.Content, item.Context["mail.uid"])
}

// Read implements [mail.Mailbox].
func (s *source) Read(ctx context.Context, item sdk.Item) (io.ReadCloser, error) {
	r := item.Handle.(ref)
	if err := s.acquire(ctx); err != nil {
		return nil, mail.Waited(err)
	}
	s.settleOverdue(ctx)
	var f *fetchReader
	err := s.attempt(ctx, func(se *session) (err error) {
		f, err = s.fetch(ctx, se, r)
		return err
	})
	if err != nil {
		s.free()
		return nil, err
	}
	f.release = s.session.bind(ctx)
	return f, nil
}

// Close logs out.
func (s *source) Close() error {
	s.stop()
	s.watch.running.Wait()
	s.logOut()
	return nil
}

// logOut ends the session, if any.
func (s *source) logOut() {
	if s.session == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	_ = s.session.during(ctx, func() error { return s.session.client.Logout().Wait() }) // best effort
	s.drop()
}
