package receive

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// rememberKeys is how long the ledger recognizes a row that a rollback has returned to its table.
const rememberKeys = 24 * time.Hour

// procedure is the source for a statement that consumes the rows it returns. Like a sender that
// waits for an answer, it submits them and commits only if all were accepted. After a rollback the
// rows come again, and the runtime recognizes their keys; see runLog.
type procedure struct {
	p             Properties
	env           sdk.Env
	db            *database.DB
	statement     *database.Statement
	notifications *notifications
	wakeCh        chan struct{}
	intake        sdk.Intake
	warnings      *warnings
	volatile      []string

	log runLog
	// sightings has the rows of the last run, and lastCommitted tells whether that has committed.
	sightings     map[string]sighting
	lastCommitted bool
	repeatedAt    atomic.Int64 // see warnOfRepeat
	// left names the rows that the last successful run did not consume, and leaving those of the current one.
	left, leaving map[string]bool
	// explained holds the request keys that were new or accepted since the last attempt to commit. Only a
	// rollback can have returned their rows. Any other repeat may be a row that was queued again.
	explained sync.Map
	// rerunFailed makes the next run skip rerun.
	rerunFailed bool
	// nonce is part of the key of a whole result, because an identical result can be a new message.
	nonce string
	// halted is why the procedure is no longer run, and stranded holds its undelivered rows; see halt.
	halted   error
	stranded []sdk.Request
}

func openProcedure(ctx context.Context, p Properties, env sdk.Env) (sdk.PushedSource, error) {
	statement, err := database.Parse(p.Driver, p.Procedure)
	if err != nil {
		return nil, err
	}
	db, err := database.Open(ctx, p.Connection, 1)
	if err != nil {
		return nil, err
	}
	s := &procedure{p: p, env: env, db: db, statement: statement, wakeCh: make(chan struct{}, 1), nonce: rand.Text()}
	s.log.env, s.warnings, s.volatile = env, newWarnings(env.WarnAbout), slices.Concat(p.Volatile, statement.VolatileColumns())
	db.WatchZone(func(text string) { s.warnings.set("zone", text) }, statement)
	s.notifications = newNotifications(p, env.Note, func() {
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
	s.notifications.start(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() { _ = s.intake.Run(ctx, deliver) }) // it only waits for ctx
	for !s.intake.Accepting() && ctx.Err() == nil {  // Started signals only the first Run
		time.Sleep(time.Millisecond)
	}
	for ctx.Err() == nil {
		if s.halted != nil {
			s.deliverStranded(ctx)
			<-ctx.Done()
			break
		}
		found, err := s.poll(ctx)
		if errors.Is(err, errUnstable) && pause.For(ctx, clockTick) {
			found, err = s.poll(ctx)
		}
		if s.halted != nil {
			continue
		}
		if err != nil {
			s.db.ResetAfter(err)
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
func (s *procedure) poll(running context.Context) (found bool, err error) {
	// A drain must not roll back rows that are being delivered.
	ctx, cancel := context.WithCancel(context.WithoutCancel(running))
	defer cancel()
	if err := s.log.begin(ctx, s.db); err != nil {
		return false, err
	}
	// The transaction lives as long as ctx, so each database call gets a timer instead of a deadline.
	timer := time.AfterFunc(s.p.Timeout.D(), cancel)
	defer timer.Stop()
	tx, err := s.db.BeginProtected(ctx)
	if err != nil {
		return false, s.db.Mark("begin a transaction", err)
	}
	defer tx.Close()
	sets, ended, err := tx.Read(ctx, s.statement.SQL, maxResult)
	if errors.Is(err, database.ErrTriedToEnd) {
		err = fmt.Errorf("%w, which could lose rows, and was rolled back; remove its transaction statements and any that commit implicitly, such as TRUNCATE", err)
	}
	if ended {
		s.halt(sets, err)
		return false, nil
	}
	if !timer.Stop() {
		err = context.DeadlineExceeded
	}
	if err != nil {
		return false, s.db.Mark("run procedure", err)
	}
	found, onlyRepeats, err := s.deliver(ctx, running, tx, sets)
	if err != nil {
		return false, err
	}
	timer.Reset(s.p.Timeout.D())
	if onlyRepeats { // a commit would lose them if they are separate, identical rows
		s.left = s.leaving
		return false, s.db.Mark("roll back procedure", tx.Rollback(ctx))
	}
	s.explained.Clear()
	if err := tx.Commit(ctx); err != nil {
		return false, s.db.Mark("commit procedure", err)
	}
	timer.Stop()
	s.lastCommitted, s.left = true, s.leaving
	s.log.committed(!found, s.locksLast())
	return found, s.log.save(ctx)
}

// deliver submits the result of a run. See markUnconsumed for onlyRepeats.
func (s *procedure) deliver(ctx, running context.Context, tx *database.ProtectedTx, sets []database.Set) (found, onlyRepeats bool, err error) {
	if time.Since(time.Unix(s.repeatedAt.Load(), 0)) > alertFor {
		s.warnings.set("duplicate", "")
	}
	id, err := tx.ID(ctx)
	if err != nil {
		return false, false, s.db.Mark("run procedure", err)
	}
	consumed := s.consumption(id)
	if !consumed.readOnly {
		if sets, consumed.again, err = s.rerun(ctx, tx, sets); err != nil {
			return false, false, err
		}
	}
	stop := s.keepAlive(ctx, tx)
	if s.p.Message == "result" {
		found, err = s.deliverResult(running, sets, consumed)
	} else {
		found, onlyRepeats, err = s.deliverRows(ctx, sets, consumed)
	}
	if stop(); err != nil {
		return false, false, fmt.Errorf("procedure was rolled back: %w", err)
	}
	return found, onlyRepeats, nil
}

// consumption describes the transaction of a run.
type consumption struct {
	id string // see [database.ProtectedTx.ID]
	// readOnly means that it has consumed nothing, so its rows come again although it commits.
	readOnly bool
	// again holds the digests of the rows that a second run has returned, by name.
	again map[string]string
}

func (s *procedure) consumption(id string) consumption {
	words := s.statement.Words
	writes := slices.ContainsFunc(words, func(w string) bool {
		return slices.Contains([]string{"INSERT", "UPDATE", "DELETE", "MERGE", "EXEC", "EXECUTE"}, w)
	})
	selects := len(words) > 0 && (words[0] == "SELECT" || words[0] == "WITH")
	return consumption{id: id, readOnly: id == "" && !writes && (selects || s.p.Driver == database.Postgres)}
}

// locksLast returns how long the transaction of a dead owner can keep its locks.
func (s *procedure) locksLast() time.Duration {
	switch s.p.Driver {
	case database.SQLite: // no run succeeds until then
		return 0
	case database.SQLServer: // until TCP keepalives fail
		return 2 * time.Minute
	}
	return s.p.IdleTransactionTimeout.D() + time.Second
}

func (s *procedure) request(it sdk.Item, b body) sdk.Request {
	sum := sha256.Sum256(b.data)
	return sdk.Request{
		Key: it.Key, Remember: rememberKeys, Fingerprint: sum[:], Timeout: s.p.Timeout.D(), Context: it.Context, Size: int64(len(b.data)),
		Open: func(context.Context) (*sdk.Content, error) { return b.content(), nil },
	}
}

// isAmbiguous reports whether a hidden commit may have consumed an earlier request with this key.
func (s *procedure) isAmbiguous(key string) bool {
	_, explained := s.explained.Load(key)
	return !explained
}

// answerError returns nil if the request was accepted.
func answerError(name string, answer sdk.Answer) error {
	switch answer.Outcome {
	case sdk.Accepted:
		return nil
	case sdk.Rejected:
		return fmt.Errorf("%s was rejected, which blocks later rows: %s; correct it, or set keep: cluster so that it is suspended instead", name, answer.Reason)
	default:
		return fmt.Errorf("%s was not delivered: %s", name, answer.Reason)
	}
}

// keepAlive uses the transaction regularly, so that idle_transaction_timeout ends it only if this
// process is frozen.
func (s *procedure) keepAlive(ctx context.Context, tx *database.ProtectedTx) (stop func()) {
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
				_ = tx.Ping(ctx) // the commit reports a lost connection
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
	for _, r := range s.stranded {
		s.env.Log.Error("a row that the procedure committed may not have been delivered; restore it in the database", "row", r.Key)
	}
	return s.db.Close()
}

// Examine implements [sdk.Examiner]. It does not run the procedure, because a rollback cannot undo
// everything that one can do.
func (s *procedure) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := examineConnection(ctx, s.db, x); err != nil {
		return err
	}
	if err := s.tryTransaction(ctx); err != nil {
		return s.db.Mark("begin a transaction", err)
	}
	if err := s.db.CheckOrWarn(ctx, s.statement, x.Warn); err != nil {
		return s.db.Mark("prepare procedure", err)
	}
	x.Step("prepare procedure", "no errors found; not run, because it may consume rows")
	if s.p.Message == "result" && s.p.Column != "" {
		x.Warn("if the procedure combines its rows into one document, they cannot be recognized after a crash between delivery and commit, and may be delivered again")
	}
	return nil
}

// tryTransaction begins a transaction as a poll does, and rolls it back.
func (s *procedure) tryTransaction(ctx context.Context) error {
	ctx, cancel := s.db.Bound(ctx)
	defer cancel()
	tx, err := s.db.BeginProtected(ctx)
	if err != nil {
		return err
	}
	defer tx.Close()
	if _, err := tx.ID(ctx); err != nil {
		return err
	}
	return tx.Rollback(ctx)
}
