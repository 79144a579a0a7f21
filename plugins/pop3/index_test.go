package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestReusedUIDLsAreDetectedForIndexedEmails(t *testing.T) {
	box, owner := startPositional(t, true, "a b c")
	start := func() *source {
		s := owner()
		s.props.AfterDelivery = afterKeep
		split := mail.PartOptions{Split: mail.SplitParts}.Source(s, s, sdk.Env{Log: s.log})
		if _, err := split.List(testContext(t)); err != nil {
			t.Fatal(err)
		}
		return s
	}
	start().endIdle()
	s := start()
	if len(s.session.read) > 0 || s.ids.reused {
		t.Fatalf("the next owner read %v; reused is %v", s.session.read, s.ids.reused)
	}
	index := box.saved

	box.mu.Lock()
	box.mails = box.mails[1:]
	box.mu.Unlock()
	if items := mustList(t, s, 2); items[0].Key != "2" {
		t.Errorf("email b has key %s, want 2", items[0].Key)
	}
	if err := s.SaveCheckpoint(testContext(t), index); err != nil || mail.IsIndex(box.saved) {
		t.Errorf("the index replaced the record of reused UIDLs; error: %v", err)
	}
}
