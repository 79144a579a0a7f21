package ports

import (
	"errors"
	"reflect"
	"testing"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestWaitingSenderBypassesOnlyAnUnprovenOutage(t *testing.T) {
	for want, err := range map[bool]error{true: errors.New("500"), false: &AdapterError{adapterpb.Error_DISCONNECTED, "login refused"}} {
		b, now := newBreaker(func() *Policy { return &Policy{Attempts: 3} }), time.Now()
		for range maxSuspects {
			b.Report(&Attempts{}, err, now)
		}
		if first := (&Attempts{}); !want && b.Admit(first, now) { // the first trial is immediate
			b.Report(first, err, now)
		}
		if b.Admit(&Attempts{}, now) || b.Admit(&Attempts{Awaited: true}, now) != want {
			t.Errorf("%v: want a file to wait, and admission of a request to be %v", err, want)
		}
	}
}

func TestRefusingEveryRequestIsReported(t *testing.T) {
	b, now := newBreaker(func() *Policy { return &Policy{} }), time.Now()
	forbidden := &AdapterError{adapterpb.Error_PERMANENT, "403"}
	for i, c := range []struct {
		awaited bool
		err     error
		want    int
	}{
		{true, forbidden, 0}, {true, forbidden, 0}, {false, forbidden, 0}, {true, forbidden, 3}, {false, nil, 0},
	} {
		b.Report(&Attempts{Awaited: c.awaited}, c.err, now)
		if s := b.state(now); s.Refused != c.want || s.Down {
			t.Errorf("after send %d: %+v, want %d refusals", i, s, c.want)
		}
	}
}

func TestRequestsOfABatchFailIndependently(t *testing.T) {
	got := CallEach([]Request{{Receipt: "a"}, {}, {Receipt: "c"}}, func(r Request) (Reply, error) {
		if r.Receipt == "" {
			return Reply{}, ErrInterrupted
		}
		return Reply{Receipt: r.Receipt}, nil
	})
	if want := []Result{{Reply: Reply{Receipt: "a"}}, {Err: ErrInterrupted}, {Reply: Reply{Receipt: "c"}}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestGoodMessagesAwaitTheTrialBeforeTheyGoToTheBackup(t *testing.T) {
	b, now := newBreaker(func() *Policy { return &Policy{Backup: "spare", BackupAfter: time.Second} }), time.Now()
	for range maxSuspects {
		b.Report(&Attempts{}, errors.New("500"), now)
	}
	if now = now.Add(time.Hour); !b.Admit(&Attempts{}, now) {
		t.Fatal("a new message got no trial")
	}
	for took, want := range map[time.Duration]error{0: nil, verdictWithin: ErrOutage} {
		if err := b.Begin(&Attempts{}, now.Add(took)).Err; !errors.Is(err, want) {
			t.Errorf("%v into the trial: %v, want %v", took, err, want)
		}
	}
}

func TestFailingProbeIsAnOutageUnlessThePortWorks(t *testing.T) {
	for _, check := range []adapterpb.Error_Check{adapterpb.Error_CHECK_NONE, adapterpb.Error_CHECK_FAILED, adapterpb.Error_CHECK_PASSED} {
		b, now := newBreaker(func() *Policy { return &Policy{} }), time.Now()
		next := b.Report(&Attempts{}, ProbeError(ErrorOf(&adapterpb.Error{Text: "no such folder", Check: check})), now)
		if works := check == adapterpb.Error_CHECK_PASSED; b.state(now).Down == works || (next.Suspend != "") != works {
			t.Errorf("%v: got %+v with the port %+v", check, next, b.state(now))
		}
	}
}

func TestRefusedLoginCostsNoAttemptWhileOthersArrive(t *testing.T) {
	refused := ErrorOf(&adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "login refused", Check: adapterpb.Error_CHECK_FAILED})
	for _, err := range []error{refused, ProbeError(refused)} {
		b := newBreaker(func() *Policy { return &Policy{} })
		now := time.Now()
		send := func(a *Attempts, result error) Decision {
			now = now.Add(maxOutageDelay)
			if !b.Admit(a, now) {
				t.Fatalf("%v: the port admits no message", err)
			}
			return b.Report(a, result, now)
		}
		unlucky := &Attempts{}
		for range 10 {
			if next := send(unlucky, err); next.Suspend != "" {
				t.Fatalf("the message was suspended: %s", next.Suspend)
			}
			send(&Attempts{}, nil)
		}
		if logins, _ := tryFor(t, 2*time.Minute, err); logins > 15 {
			t.Errorf("%v: %d logins in two minutes, want at most 15", err, logins)
		}
	}
}
