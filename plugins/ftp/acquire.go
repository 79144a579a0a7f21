package main

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// listingWait is how long a listing waits for a connection while others transfer files. Those
// transfers may take hours, and new files would have to wait for them anyway.
const listingWait = 200 * time.Millisecond

// dial opens a connection for the pool.
func (s *server) dial(ctx context.Context) (files.FileSystem, error) {
	c, err := s.end.connect(ctx)
	if err != nil {
		return nil, err
	}
	return &link{s, c}, nil
}

// acquiring is a function that acquires a session. The caller must release it.
type acquiring func(ctx context.Context) (*session, error)

// acquire waits for a session that was recently alive.
func (s *server) acquire(ctx context.Context) (*session, error) {
	return sessionOf(s.pool.Acquire(ctx))
}

// acquireSoon is like acquire, but returns a Busy error if no connection becomes free soon. It is
// for listings, which are repeated anyway.
func (s *server) acquireSoon(ctx context.Context) (*session, error) {
	return sessionOf(s.pool.AcquireWithin(ctx, listingWait))
}

// tryAcquire is like acquire, but fails instead of waiting for a connection.
func (s *server) tryAcquire(ctx context.Context) (*session, error) {
	return sessionOf(s.pool.TryAcquire(ctx))
}

func sessionOf(borrowed *files.Borrowed, err error) (*session, error) {
	if err != nil {
		return nil, err
	}
	c := borrowed.Conn.(*link).c
	c.borrowed = borrowed
	return c, nil
}

// release returns the session to the pool, unless it is dead.
func (s *session) release() {
	if s.isDead() {
		s.borrowed.Discard()
		return
	}
	s.borrowed.Release()
}

// withSession calls do with a session. If a reused connection turns out to be broken, or the server
// cannot handle pipelining, it retries on a new session, provided that do returned again as true.
func (s *server) withSession(ctx context.Context, acquire acquiring, do func(c *session) (again bool, err error)) error {
	for {
		again, err := s.once(ctx, acquire, do)
		if err == nil || !again || ctx.Err() != nil {
			return err
		}
	}
}

// once makes one attempt. again is true if the session is dead and a new one may succeed or will
// use a different listing command.
func (s *server) once(ctx context.Context, acquire acquiring, do func(c *session) (again bool, err error)) (again bool, err error) {
	c, err := acquire(ctx)
	if err != nil {
		return false, err
	}
	defer c.release()
	mayRepeat, err := do(c)
	if errors.Is(err, errOtherListing) && ctx.Err() == nil {
		c.kill()
		s.pool.CloseIdle()
		return true, err
	}
	if err == nil || !c.isDead() || ctx.Err() != nil {
		return false, err
	}
	stale := c.pipelining && s.end.pipelining.broke() || c.borrowed.Reused
	if mayRepeat {
		err = unavailable(err)
	}
	if again = stale && mayRepeat; again {
		s.pool.CloseIdle() // the server may have closed them long ago, too
	}
	return again, err
}
