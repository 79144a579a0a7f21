package receive

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// rememberKeys is how long the ledger recognizes a row that a rollback has returned to its table.
const rememberKeys = 24 * time.Hour

// procedure is the source for a statement that consumes the rows it returns. Like a sender that
// waits for an answer, it submits them and commits only if all were accepted. After a rollback the
// rows come again, and the runtime recognizes their keys.
type procedure struct {
	p             Properties
	env           sdk.Env
	db            *database.DB
	statement     *database.Statement
	notifications *notifications
	wakeCh        chan struct{}
	intake        sdk.Intake

	// nonce is part of the key of a whole result. It changes with each commit, because an identical
	// result is then a new message.
	nonce string
}

func openProcedure(_ context.Context, p Properties, env sdk.Env) (sdk.PushedSource, error) {
	statement, err := database.Parse(p.Driver, p.Procedure)
	if err != nil {
		return nil, err
	}
	db, err := database.Open(p.Connection, 1)
	if err != nil {
		return nil, err
	}
	s := &procedure{p: p, env: env, db: db, statement: statement, wakeCh: make(chan struct{}, 1), nonce: rand.Text()}
	s.notifications = newNotifications(p, env, func() {
		select {
		case s.wakeCh <- struct{}{}:
		default:
		}
	})
	return s, nil
}

// Run implements [sdk.PushedSource].
func (s *procedure) Run(ctx context.Context, deliver sdk.Deliver) error {
	if s.env.PollEvery <= 0 {
		return errors.New("procedure cannot run at fixed times; give the location a poll interval")
	}
	s.notifications.start()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() { _ = s.intake.Run(ctx, deliver) }) // it only waits for ctx
	for !s.intake.Accepting() && ctx.Err() == nil {  // Started signals only the first Run
		time.Sleep(time.Millisecond)
	}
	for ctx.Err() == nil {
		// A drain must not roll back rows that are being delivered.
		found, err := s.poll(context.WithoutCancel(ctx))
		if err != nil {
			return err
		}
		if found && s.p.Repeat {
			continue
		}
		select {
		case <-time.After(s.env.PollEvery):
		case <-s.wakeCh:
		case <-ctx.Done():
		}
	}
	return nil
}

// poll runs the procedure once, and reports whether it returned rows.
func (s *procedure) poll(ctx context.Context) (found bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// The transaction lives as long as ctx, so each database call gets a timer instead of a deadline.
	timer := time.AfterFunc(s.p.Timeout.D(), cancel)
	defer timer.Stop()
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return false, s.db.Mark("begin a transaction", err)
	}
	defer func() { _ = tx.Rollback() }() // if it fails, the server rolls back when the connection closes
	sets, err := s.db.Read(ctx, tx, s.statement.SQL, nil, maxResult)
	if !timer.Stop() {
		err = context.DeadlineExceeded
	}
	if err != nil {
		return false, s.db.Mark("run procedure", err)
	}
	requests, err := s.requests(sets)
	if err == nil {
		err = s.submit(ctx, tx, requests)
	}
	if err != nil {
		return false, fmt.Errorf("procedure was rolled back: %w", err)
	}
	timer.Reset(s.p.Timeout.D())
	if err := s.db.Commit(tx); err != nil {
		return false, s.db.Mark("commit procedure", err)
	}
	s.nonce = rand.Text()
	return len(requests) > 0, nil
}

// requests turns a result into messages.
func (s *procedure) requests(sets []database.Set) (requests []sdk.Request, err error) {
	if s.p.Message == "result" {
		return s.wholeResult(sets)
	}
	columns, seen := s.p.listedColumns(), map[string]bool{}
	for _, set := range sets {
		for _, row := range set.Rows {
			values, err := pick(set, row, columns...)
			if err != nil {
				return nil, err
			}
			it := s.p.item(s.statement.Table, columns, values)
			if seen[it.Key] {
				return nil, fmt.Errorf("several rows have the key %s; add a unique column to key", it.Key)
			}
			seen[it.Key] = true
			b, err := s.p.encodeRow(set, row)
			if err != nil {
				return nil, fmt.Errorf("row %s: %w", it.Key, err)
			}
			requests = append(requests, s.request(it, b))
		}
	}
	return requests, nil
}

// wholeResult returns one message, or none if there are no rows. With column, the content is that
// column of all rows, joined.
func (s *procedure) wholeResult(sets []database.Set) (requests []sdk.Request, err error) {
	var whole body
	rows := 0
	for _, set := range sets {
		if rows += len(set.Rows); s.p.Column == "" {
			continue
		}
		for _, row := range set.Rows {
			b, err := s.p.encodeRow(set, row)
			if err != nil {
				return nil, err
			}
			whole = body{b.contentType, append(whole.data, b.data...)}
		}
	}
	if rows == 0 {
		return nil, nil
	}
	if s.p.Column == "" {
		whole.contentType = s.p.Format.ContentType()
		if whole.data, err = s.p.Format.Encode(sets...); err != nil {
			return nil, err
		}
	}
	sum := sha256.Sum256(whole.data)
	name := fmt.Sprintf("result-%s-%x", s.nonce[:16], sum[:8])
	return []sdk.Request{s.request(sdk.Item{Key: name, Context: map[string]string{nameProperty: name}}, whole)}, nil
}

func (s *procedure) request(it sdk.Item, b body) sdk.Request {
	sum := sha256.Sum256(b.data)
	return sdk.Request{
		Key: it.Key, Remember: rememberKeys, Fingerprint: sum[:], Timeout: s.p.Timeout.D(), Context: it.Context, Size: int64(len(b.data)),
		Open: func(context.Context) (*sdk.Content, error) { return b.content(), nil },
	}
}

// submit returns nil once the runtime has accepted every request. It stops at the first failure.
func (s *procedure) submit(ctx context.Context, tx *sql.Tx, requests []sdk.Request) error {
	defer s.keepAlive(ctx, tx)()
	group, failed := errgroup.WithContext(ctx)
	if group.SetLimit(max(s.env.MaxInFlight, 1)); s.env.Ordered {
		group.SetLimit(1)
	}
	for _, r := range requests {
		group.Go(func() error {
			if err := failed.Err(); err != nil {
				return err
			}
			switch answer := s.intake.Submit(ctx, r); answer.Outcome {
			case sdk.Accepted:
				return nil
			case sdk.Conflict:
				return fmt.Errorf("row %s was already delivered with other content; add a version column to key, or remove values such as the current time from the result", r.Key)
			case sdk.Rejected:
				return fmt.Errorf("%s was rejected, which blocks later rows: %s; correct it, or set keep: cluster so that it is suspended instead", r.Key, answer.Reason)
			default:
				return fmt.Errorf("%s was not delivered: %s", r.Key, answer.Reason)
			}
		})
	}
	return group.Wait()
}

// keepAlive uses the transaction regularly, so that idle_transaction_timeout ends it only if this
// process is frozen.
func (s *procedure) keepAlive(ctx context.Context, tx *sql.Tx) (stop func()) {
	var wg sync.WaitGroup
	stopCh := make(chan struct{})
	wg.Go(func() {
		tick := time.NewTicker(s.p.IdleTransactionTimeout.D() / 4)
		defer tick.Stop()
		for {
			select {
			case <-stopCh:
				return
			case <-tick.C:
				ctx, cancel := s.db.Bound(ctx)
				_, _ = tx.ExecContext(ctx, "SELECT 1") // the commit reports a lost connection
				cancel()
			}
		}
	})
	return func() {
		close(stopCh)
		wg.Wait()
	}
}

// Close implements [sdk.PushedSource].
func (s *procedure) Close() error {
	s.notifications.stop()
	return s.db.Close()
}

// Examine implements [sdk.Examiner]. It does not run the procedure, because a rollback cannot undo
// everything that one can do.
func (s *procedure) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := examineConnection(ctx, s.db, x); err != nil {
		return err
	}
	if err := s.db.Check(ctx, s.statement); err != nil {
		return s.db.Mark("prepare procedure", err)
	}
	x.Step("prepare procedure", "accepted by the server; not run, because it may consume rows")
	if s.p.Message == "result" {
		x.Warn("a whole result has no key, so its rows are delivered again if the node fails between delivery and commit")
	}
	return nil
}
