package api

import (
	"context"
	"os/user"
	"testing"
)

// callerBackend records the caller of a deployment, and can simulate a lost quorum.
type callerBackend struct {
	*fakeBackend
	by   string
	lost bool
}

func (a *callerBackend) Deploy(ctx context.Context, r DeployRequest) (*DeployReply, error) {
	a.by = Caller(ctx)
	return a.fakeBackend.Deploy(ctx, r)
}

func (a *callerBackend) HasQuorum() bool { return !a.lost }

func TestCommandCarriesCallerName(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	b := &callerBackend{fakeBackend: sample()}
	_, socket := serveOn(t, b, Options{})
	if _, err := dial(t, socket).Deploy(within(t), DeployRequest{Source: "hosts: {}"}); err != nil {
		t.Fatal(err)
	}
	if b.by != me.Username {
		t.Errorf("the caller is %q, want %q", b.by, me.Username)
	}
}

func TestResponsesWithoutQuorumAreMarked(t *testing.T) {
	b := &callerBackend{fakeBackend: sample(), lost: true}
	_, socket := serveOn(t, b, Options{})
	c := dial(t, socket)
	for _, lost := range []bool{true, false} {
		b.lost = lost
		if _, err := c.Hosts(within(t)); err != nil || c.NoQuorum() != lost {
			t.Errorf("marked %v, %v; want %v", c.NoQuorum(), err, lost)
		}
	}
}
