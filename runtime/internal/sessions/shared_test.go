package sessions

import (
	"testing"
	"time"
)

func TestOutdatedCopyCannotReviveASession(t *testing.T) {
	now := time.Now()
	var a, b Shared
	a.Begin("id", "token", "key", now)
	_, outdated := a.Changed("")
	b.Merge(now, outdated...)
	if _, open := b.Lookup("id", now); !open {
		t.Error("the copy is not open")
	}
	if _, open := b.Lookup("id", now.Add(Lifetime)); open {
		t.Error("the copy outlives the session")
	}
	b.End("id", now)
	b.Merge(now, outdated...)
	if _, open := b.Lookup("id", now); open {
		t.Error("the session is open after its sign-out")
	}
}
