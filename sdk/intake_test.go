package sdk

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// intakeRig is a running listener with two slots. Content is not sent with offers.
type intakeRig struct {
	*runtimeSide
	intake *Intake
}

func withIntake(t *testing.T, test func(t *testing.T, r intakeRig)) {
	synctest.Test(t, func(t *testing.T) {
		intake := new(Intake)
		r := intakeRig{newSide(t, (&fakePushed{run: intake.Run}).adapter(), 2, "in"), intake}
		r.lease(time.Hour)
		test(t, r)
		r.end()
	})
}

// submit starts a request, and waits until it blocks or has its answer.
func (r intakeRig) submit(key, content string) <-chan Answer {
	answers := make(chan Answer, 1)
	go func() {
		answers <- r.intake.Submit(context.Background(), Request{
			Key: key, Remember: time.Hour, Fingerprint: []byte(content), Timeout: 20 * time.Second, Size: int64(len(content)),
			Sender: context.Background(),
			Open:   func(context.Context) (*Content, error) { return Body(io.NopCloser(strings.NewReader(content))), nil },
		})
	}()
	synctest.Wait()
	return answers
}

func (r intakeRig) offers() []*adapterpb.Offer {
	return all(r.runtimeSide, (*adapterpb.FromAdapter).GetOffer)
}

func (r intakeRig) lastItem() *adapterpb.Item { return r.offers()[len(r.offers())-1].GetItem() }

// answer answers a request as if the runtime knew its key with the fingerprint of first.
func (r intakeRig) answer(first *adapterpb.Item, v adapterpb.Verdict) {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: "in", Key: first.GetKey(), Verdict: v, Reason: "why",
		Answer: &adapterpb.Answer{MessageId: "m1", Fingerprint: first.GetRequest().GetFingerprint(), Response: &adapterpb.Response{Body: []byte("reply")}},
	}}})
	synctest.Wait()
}

func wantOutcome(t *testing.T, answers <-chan Answer, want Outcome) {
	t.Helper()
	if got := <-answers; got.Outcome != want || got.Reason == "" {
		t.Errorf("got %+v, want outcome %d with a reason", got, want)
	}
}

func TestVerdictsBecomeOutcomes(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		for verdict, want := range map[adapterpb.Verdict]Outcome{
			adapterpb.Verdict_VERDICT_DELIVERED: Accepted, adapterpb.Verdict_VERDICT_REJECTED: Rejected,
			adapterpb.Verdict_VERDICT_RETRY: Unavailable, adapterpb.Verdict_VERDICT_SUSPENDED: Undecided, 99: Undecided,
		} {
			answers := r.submit("k", "content")
			r.answer(r.lastItem(), verdict)
			if got := <-answers; got.Outcome != want || got.MessageID != "m1" || got.Reason != "why" || string(got.Response.Body) != "reply" {
				t.Errorf("%s: got %+v, want outcome %d with the runtime's details", verdict, got, want)
			}
		}
		if got := r.settledText(); got != "" {
			t.Errorf("answers were confirmed as settles: %s", got)
		}
	})
}

func TestRequestsWithoutAKeyAreAllDifferent(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		r.submit("", "same")
		r.submit("", "same")
		offers := r.offers()
		if len(offers) != 2 || offers[0].GetItem().GetKey() == offers[1].GetItem().GetKey() {
			t.Fatalf("offers %v, want two different keys", offers)
		}
		if o := offers[0]; o.GetItem().GetRequest() == nil || o.GetItem().GetRequest().GetRememberMs() != 0 || o.GetTimeoutMs() != 20_000 {
			t.Errorf("offer %v, want a request that is not remembered, with its timeout", o)
		}
	})
}

func TestRepeatedKey(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		first := r.submit("k", "content")
		item := r.lastItem()
		if got := item.GetRequest().GetRememberMs(); got != time.Hour.Milliseconds() {
			t.Errorf("the key is remembered for %d ms, want an hour", got)
		}
		wantOutcome(t, r.submit("k", "content"), InProgress)
		r.answer(item, adapterpb.Verdict_VERDICT_DELIVERED)
		wantOutcome(t, first, Accepted)

		other := r.submit("k", "other content")
		r.answer(item, adapterpb.Verdict_VERDICT_DELIVERED)
		if got := <-other; got.Outcome != Conflict || got.MessageID != "" || got.Response != nil {
			t.Errorf("got %+v, want a conflict without the first request's details", got)
		}
	})
}

func TestUnansweredRequestIsUndecidedOnlyOnceTaken(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		start, offered, taken := time.Now(), r.submit("offered", "a"), r.submit("taken", "b")
		r.take(r.lastItem().GetKey())
		wantOutcome(t, offered, Unavailable)
		wantOutcome(t, taken, Undecided)
		if got := time.Since(start); got != 20*time.Second+answerGrace {
			t.Errorf("the requests ended after %s, want their timeout and the grace period", got)
		}
		r.answer(r.lastItem(), adapterpb.Verdict_VERDICT_DELIVERED) // nobody waits, so it is ignored
	})
}

func TestFullLocationRefusesBeforeTheTimeout(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		r.submit("a", "")
		r.submit("b", "")
		start := time.Now()
		wantOutcome(t, r.submit("c", ""), Unavailable)
		if got := time.Since(start); got != maxSlotWait || len(r.offers()) != 2 {
			t.Errorf("refused after %s with %d offers, want %s and 2", got, len(r.offers()), maxSlotWait)
		}
	})
}

func TestPauseRefusesNewRequestsAndAnswersTakenOnes(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		<-r.intake.Started()
		offered, taken := r.submit("offered", "a"), r.submit("taken", "b")
		r.take(r.lastItem().GetKey())
		r.pause(true)
		if r.intake.Accepting() {
			t.Error("the paused location is accepting")
		}
		wantOutcome(t, offered, Unavailable)
		wantOutcome(t, r.submit("new", "c"), Unavailable)
		r.answer(r.lastItem(), adapterpb.Verdict_VERDICT_DELIVERED)
		wantOutcome(t, taken, Accepted)

		r.pause(false)
		again := r.submit("new", "c")
		r.answer(r.lastItem(), adapterpb.Verdict_VERDICT_DELIVERED)
		wantOutcome(t, again, Accepted)
	})
}

func TestResponseIsSentOnlyIfWantedAndWithinItsLimit(t *testing.T) {
	respond := func(wanted bool, r Response) *Response {
		m := &Message{wantsResponse: wanted}
		m.Respond(r)
		return sdkResponse(m.wireResponse())
	}
	small := Response{ContentType: "text/xml\xff", Body: []byte("\xff"), Context: map[string]string{"http.status": "200"}}
	if got := respond(false, small); got != nil {
		t.Errorf("unwanted response: got %+v, want none", got)
	}
	if got := (&Message{wantsResponse: true}).wireResponse(); got != nil {
		t.Errorf("without Respond: got %+v, want none", got)
	}
	if got := respond(true, small); string(got.Body) != "\xff" || got.Context["http.status"] != "200" || got.ContentType != escapeInvalid(small.ContentType) {
		t.Errorf("got %+v, want the raw body, the properties and a valid content type", got)
	}
	if got := respond(true, Response{Body: make([]byte, MaxResponseBytes)}); !strings.Contains(got.Lost, "limit") || got.Body != nil {
		t.Errorf("oversized response: got %d bytes, lost %q; want it lost", len(got.Body), got.Lost)
	}
}

func TestErrorFromOpeningIsReportedAfterOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newSide(t, Adapter{Receive: Pushed(func(_ context.Context, _ struct{}, env Env) (PushedSource, error) {
			env.ReportError(errTest) // as for a port that is in use
			return &fakePushed{run: new(Intake).Run}, nil
		})}, 1)
		r.lease(time.Hour)
		r.openEndpoint("in", true)
		sent := all(r, func(m *adapterpb.FromAdapter) *adapterpb.FromAdapter { return m })
		if last := sent[len(sent)-1]; last.GetEndpointState().GetState() != adapterpb.EndpointState_BACKING_OFF {
			t.Errorf("the last message is %v, want the error", last)
		}
		r.end()
	})
}

func TestWidenedListenerAdmitsAnotherSender(t *testing.T) {
	withIntake(t, func(t *testing.T, r intakeRig) {
		answers := []<-chan Answer{r.submit("a", "a"), r.submit("b", "b"), r.submit("c", "c")}
		if got := r.offers(); len(got) != 2 || !got[0].GetWidens() {
			t.Errorf("got %v, want two offers that allow widening", got)
		}
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Widen{Widen: &adapterpb.Widen{Location: "in", Extra: 1}}})
		synctest.Wait()
		if got := len(r.offers()); got != 3 {
			t.Errorf("got %d offers, want 3", got)
		}
		for _, answer := range answers {
			<-answer
		}
	})
}
