package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// If the server limits an account's connections, a location that is refused asks the node's other
// locations to close their idle ones.

const (
	// wantedCheck is how often a location checks whether its idle connection is wanted.
	wantedCheck = time.Second
	// maxTurnWait is how long a refused location waits for a place before it reports the refusal.
	maxTurnWait = 10 * time.Second
	// turnRest is how long a location stays disconnected after it has given up its place.
	turnRest = time.Minute
)

// turns is the state that the locations of one account share on a node.
type turns struct {
	account logins.Account
	maxWait time.Duration
	rest    time.Duration
}

func newTurns(p receiveProperties) turns {
	const anySecret = "imap" // the limit applies to the user, with any password or token
	return turns{logins.Inherited().Account(p.Address, p.User, anySecret, ""), maxTurnWait, turnRest}
}

// connectInTurn is like connect, but waits for a place if the server's limit has been reached.
func (s *source) connectInTurn(ctx context.Context) (*session, error) {
	began := time.Now()
	for tries := 0; ; tries++ {
		se, err := connect(ctx, s.props, s.onNewMail)
		if err == nil || logins.IsRefused(err) || !logins.SaysFull(err.Error()) {
			return se, err
		}
		s.turns.account.WantSession()
		mayWait := s.turns.account.IsSessionWanted() && time.Since(began) < s.turns.maxWait
		delay := pause.Doubling(wantedCheck/2, 2*wantedCheck, tries)
		if !mayWait || !pause.For(ctx, delay+rand.N(delay)) { // locations that retry together would be refused together
			return nil, fmt.Errorf("%w; close other clients of this account, or raise the server's connection limit", err)
		}
	}
}
