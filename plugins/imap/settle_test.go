package main

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// settleTogether frees the connection only once all items wait for it.
func settleTogether(t *testing.T, s *source, items []sdk.Item) []error {
	t.Helper()
	ctx := testContext(t)
	if err := s.acquire(ctx); err != nil {
		t.Fatal(err)
	}
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = s.Settle(ctx, item) })
	}
	await.Success(t, testWait, func() error {
		s.settles.mu.Lock()
		defer s.settles.mu.Unlock()
		if n := len(s.settles.waiting); n < len(items) {
			return fmt.Errorf("%d calls are waiting", n)
		}
		return nil
	})
	s.free()
	calls.Wait()
	return errs
}

func TestWaitingEmailsShareCommandsExceptCopy(t *testing.T) {
	for _, c := range []struct {
		properties    []any
		caps, command string
		want          []string
	}{
		{[]any{"after_delivery", "mark"}, "", "UID STORE", []string{"11:12"}},
		{[]any{"after_delivery", "delete"}, "", "UID EXPUNGE", []string{"11:12"}},
		{[]any{"after_delivery", "move", "move_to", "Done"}, " MOVE", "UID MOVE", []string{"11:12"}},
		{[]any{"after_delivery", "move", "move_to", "Done"}, "", "UID COPY", []string{"11", "12"}},
		{[]any{"copy_to", "Done"}, " MOVE", "UID COPY", []string{"11", "12"}},
	} {
		t.Run(fmt.Sprintf("%v%s", c.properties, c.caps), func(t *testing.T) {
			var got []string
			server := startScripted(t, func(s *scriptedServer) {
				s.caps = c.caps
				s.intercept = func(command string) ([]string, string) {
					if strings.HasPrefix(command, c.command) {
						got = append(got, strings.Fields(command)[2])
					}
					if strings.HasPrefix(command, "UID MOVE") {
						clear(s.flags)
					}
					return nil, ""
				}
			})
			s := newTestSource(t, mailtest.With(server.props, c.properties...))
			errs := settleTogether(t, s, mustList(t, s, 2))
			server.mu.Lock()
			defer server.mu.Unlock()
			slices.Sort(got)
			if !slices.Equal(got, c.want) || errs[0] != nil || errs[1] != nil {
				t.Errorf("%s for %v with errors %v, want %v", c.command, got, errs, c.want)
			}
		})
	}
}

// The library has a race at the login, so one connection proves little.
func TestCapabilitiesAreThoseAfterTheLogin(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) { s.caps = " MOVE" })
	props := newTestSource(t, server.props).props
	for i := range 1000 {
		se, err := openSession(t.Context(), props, func() {})
		if err != nil {
			t.Fatal(err)
		}
		se.close()
		if !se.moves {
			t.Fatalf("connection %d does not use MOVE", i)
		}
	}
}

func TestOneEmailOfABatchFailsAlone(t *testing.T) {
	for name, c := range map[string]struct {
		command  string
		untagged []string
		done     string
	}{
		"refused":      {"UID STORE 11", nil, "NO damaged"},
		"flag ignored": {"UID STORE 11", []string{"1 FETCH (UID 11 FLAGS ())", `2 FETCH (UID 12 FLAGS (\Deleted))`}, "OK done"},
		"kept":         {"UID SEARCH UID 11", []string{"SEARCH 11"}, "OK done"},
	} {
		t.Run(name, func(t *testing.T) {
			server := startScripted(t, func(s *scriptedServer) {
				s.intercept = func(command string) ([]string, string) {
					switch {
					case strings.HasPrefix(command, c.command):
						return c.untagged, c.done
					case command == "UID EXPUNGE 11:12":
						return []string{"2 EXPUNGE"}, "OK done"
					}
					return nil, ""
				}
			})
			s := newTestSource(t, mailtest.With(server.props, "after_delivery", "delete"))
			errs := settleTogether(t, s, mustList(t, s, 2))
			if errs[0] == nil || sdk.IsGone(errs[0]) || errs[1] != nil {
				t.Errorf("errors = %v, want a refusal of only the first email", errs)
			}
		})
	}
}

func TestABatchDeletesOnlyItsOwnEmails(t *testing.T) {
	for _, caps := range [][]imap.Cap{nil, {imap.CapUIDPlus}} {
		server := startServer(t, caps...)
		for n := range 4 {
			server.deliver(t, plainMail(n))
		}
		foreign := server.deliver(t, plainMail(4), imap.FlagDeleted)
		s := newTestSource(t, mailtest.With(server.props, "after_delivery", "delete"))
		items := mustList(t, s, 4)
		stale := items[3].Handle.(ref)
		stale.validity++
		errs := settleTogether(t, s, []sdk.Item{items[0], items[2], {Handle: stale}})
		if errs[0] != nil || errs[1] != nil || !sdk.IsGone(errs[2]) {
			t.Errorf("%v: errors = %v, want only the last email to be gone", caps, errs)
		}
		if left := mustList(t, s, 2); left[0].Key != items[1].Key || left[1].Key != items[3].Key {
			t.Errorf("%v: the mailbox has %v", caps, left)
		}
		if !slices.ContainsFunc(server.mails(t), func(m stored) bool { return m.uid == foreign }) {
			t.Errorf("%v: the email that another client marked was expunged", caps)
		}
	}
}

func TestAnOverdueEmailIsSettledBeforeTheNextRead(t *testing.T) {
	s := newTestSource(t, startScripted(t, func(*scriptedServer) {}).props)
	items := mustList(t, s, 2)
	s.settles.add(&settlement{ref: items[0].Handle.(ref), since: time.Now().Add(-overdueAfter), stopWaiting: func() {}, resultCh: make(chan error, 1)})
	mustRead(t, s, items[1])
	mustList(t, s, 1)
}

func TestSchemaRaisesTheDefaultInFlight(t *testing.T) {
	schema, err := sdk.Schema[receiveProperties]()
	if err != nil || !strings.Contains(string(schema), inflight.Keyword) {
		t.Errorf("the schema lacks %s: %v", inflight.Keyword, err)
	}
}
