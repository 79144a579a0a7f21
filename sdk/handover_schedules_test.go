package sdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// TestHandoverSchedules changes a listener at random times, with successors that open, fail or are late,
// while senders upload. It plays the runtime's part on a real session.
func TestHandoverSchedules(t *testing.T) {
	seeds := testsize.Pick[uint64](t, 1000, 10_000)
	outcomes := map[Outcome]int{}
	for seed := range seeds {
		race.Synctest(t, func(t *testing.T) {
			w := &handoverWorld{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), outcomes: outcomes, offers: map[string]bool{}}
			w.run()
		})
	}
	if outcomes[Accepted] < int(seeds) || outcomes[Unavailable] < int(seeds)/10 {
		t.Errorf("the schedules gave too few of some outcomes: %v", outcomes)
	}
}

// handoverDelays lie on both sides of each limit of the handover.
var handoverDelays = []time.Duration{
	0, 0, 0, 0, time.Millisecond, time.Millisecond, 500 * time.Millisecond, firstByteGrace, 2 * time.Second, holdLimit, 8 * time.Second, 40 * time.Second,
}

type handoverWorld struct {
	t        *testing.T
	seed     uint64
	reroutes bool
	session  *session
	replies  chan *adapterpb.FromAdapter // to the requests of deploy
	tasks    sync.WaitGroup

	mu       sync.Mutex
	random   *rand.Rand
	outcomes map[Outcome]int
	offers   map[string]bool // by key; true once answered
	latest   *scheduledSource
	open     int
	// deaf is when the runtime stopped taking offers, or zero.
	deaf time.Time
}

type scheduledSource struct {
	Intake
	w          *handoverWorld
	announced  time.Time
	submitting int
	closed     bool
}

func (s *scheduledSource) Close() error {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	if s.closed || s.submitting > 0 {
		s.w.fail("a source was closed twice, or with %d submitted requests", s.submitting)
	}
	s.closed = true
	s.w.open--
	return nil
}

func (w *handoverWorld) fail(format string, args ...any) {
	w.t.Errorf("seed %d: %s", w.seed, fmt.Sprintf(format, args...))
}

func (w *handoverWorld) pick(n int) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.random.IntN(n)
}

func (w *handoverWorld) delay() time.Duration { return handoverDelays[w.pick(len(handoverDelays))] }

func (w *handoverWorld) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *handoverWorld) run() {
	w.reroutes = w.pick(2) == 0
	w.replies = make(chan *adapterpb.FromAdapter, 8)
	adapter := Adapter{Name: "scheduled", Receive: Pushed(w.openSource, Listens())}
	w.session = newSession(context.Background(), adapter, w, hooks{now: func() bootclock.Time { return 0 }, log: slog.New(slog.DiscardHandler)})
	w.session.config = &adapterpb.Configure{}
	w.session.lease.renew(bootclock.Time(1000 * time.Hour))
	go w.session.out.run()
	w.reopen()
	for change := range 3 {
		for sender := range 4 {
			w.tasks.Go(func() { w.sendRequest(fmt.Sprint(change, ".", sender)) })
		}
		time.Sleep(w.delay())
		w.deploy()
	}
	w.tasks.Wait()
	time.Sleep(firstByteGrace + answerGrace)
	synctest.Wait()
	if w.open != 1 {
		w.fail("%d sources are open after the last request", w.open)
	}
	w.session.cancel(errSessionOver)
	w.session.cleanup()
}

func (w *handoverWorld) openSource(ctx context.Context, _ struct{}, _ Env) (PushedSource, error) {
	time.Sleep(w.delay() / 4)
	kind := w.pick(8)
	if kind != 0 { // otherwise it does not support handovers
		Predecessor(ctx)
		ctx.Value(generationKey{}).(*generation).reroutes = w.reroutes
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if kind == 1 || kind == 2 && w.open > 0 {
		return nil, errors.New("the database is locked")
	}
	w.open++
	return &scheduledSource{w: w}, nil
}

func (w *handoverWorld) tell(m *adapterpb.ToAdapter) {
	if err := w.session.handle(m); err != nil {
		w.fail("%v", err)
	}
}

func (w *handoverWorld) ask(m *adapterpb.ToAdapter) *adapterpb.FromAdapter {
	w.tell(m)
	return <-w.replies
}

func (w *handoverWorld) finish(m *adapterpb.FinishRequests) {
	m.Location = "in"
	w.ask(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_FinishRequests{FinishRequests: m}})
}

func (w *handoverWorld) deploy() {
	keeps := w.pick(2) == 0
	source := w.session.location("in").(*pushed)
	began := time.Now()
	w.locked(func() { source.src.(*scheduledSource).announced = began })
	w.finish(&adapterpb.FinishRequests{Reopens: true, KeepsOffers: keeps, TimeoutMs: 30_000})
	if keeps && source.generation.supported && time.Since(began) > 0 {
		w.fail("the change waited %v for a delivery", time.Since(began))
	}
	if !keeps {
		w.locked(func() { w.deaf = time.Now() })
	}
	time.Sleep(w.delay())
	w.reopen()
}

// reopen opens the location as the runtime does, until that succeeds.
func (w *handoverWorld) reopen() {
	for {
		w.ask(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: "in", Receive: true}}})
		time.Sleep(w.delay())
		endpoint := &adapterpb.Endpoint{Name: "in", Receive: true, Properties: []byte("{}"), MaxInFlight: 16}
		reply := w.ask(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Open{Open: &adapterpb.Open{Endpoint: endpoint}}})
		if len(reply.GetOpened().GetReady().GetRejected()) == 0 {
			source := w.session.location("in").(*pushed).src.(*scheduledSource)
			w.locked(func() { w.latest = source })
			return
		}
		w.finish(&adapterpb.FinishRequests{})
		time.Sleep(time.Second)
	}
}

// Send receives the adapter's messages.
func (w *handoverWorld) Send(m *adapterpb.FromAdapter) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if m.GetOpened() != nil {
		w.deaf = time.Time{}
	}
	if m.GetOpened() != nil || m.GetClosed() != nil || m.GetRequestsFinished() != nil {
		w.replies <- m
	}
	if failed := m.GetReadFailed(); failed != nil {
		w.fail("cannot read %s: %s", failed.GetKey(), failed.GetError().GetText())
	}
	item := m.GetOffer().GetItem()
	if item == nil {
		return nil
	}
	if _, repeated := w.offers[item.GetKey()]; repeated {
		w.fail("%s was offered twice", item.GetKey())
	}
	if !w.deaf.IsZero() && time.Since(w.deaf) < reopenTimeout {
		w.fail("%s was offered while the runtime takes no offers", item.GetKey())
	}
	w.offers[item.GetKey()] = false
	w.tasks.Go(func() { w.deliver(item) })
	return nil
}

func (w *handoverWorld) deliver(item *adapterpb.Item) {
	time.Sleep(w.delay())
	take := &adapterpb.Take{Location: "in", Key: item.GetKey(), InlineMax: 100, MaxBytes: 100}
	w.tell(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: take}})
	time.Sleep(w.delay() + time.Millisecond)
	w.locked(func() { w.offers[item.GetKey()] = true })
	answer := &adapterpb.Answer{Fingerprint: item.GetRequest().GetFingerprint(), Serial: item.GetRequest().GetSerial()}
	settle := &adapterpb.Settle{Location: "in", Key: item.GetKey(), Verdict: adapterpb.Verdict_VERDICT_DELIVERED, Answer: answer}
	w.tell(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: settle}})
}

// admit returns the source that takes a new request, or nil.
func (w *handoverWorld) admit() (s *scheduledSource, end func()) {
	w.locked(func() { s = w.latest })
	grace := firstByteGrace
	if w.reroutes {
		grace = 0
		arrived := time.Now()
		superseded := Superseded(context.Background(), &s.Intake)
		if waited := time.Since(arrived); waited > holdLimit {
			w.fail("a new request waited %v", waited)
		}
		if superseded {
			return nil, nil
		}
	} else {
		time.Sleep(w.delay()) // the connection is idle
	}
	end, ok := s.Begin()
	if !ok {
		return nil, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !s.announced.IsZero() && time.Since(s.announced) > grace {
		w.fail("a request was admitted %v after its settings were outdated", time.Since(s.announced))
	}
	return s, end
}

func (w *handoverWorld) sendRequest(name string) {
	time.Sleep(w.delay())
	s, end := w.admit()
	if s == nil {
		return
	}
	defer end()
	time.Sleep(w.delay()) // the upload
	sender, leave := context.WithTimeout(context.Background(), w.delay()+time.Microsecond)
	defer leave()
	submitted := time.Now()
	var taken time.Time
	open := func(context.Context) (*Content, error) {
		w.locked(func() { s.submitting++ })
		taken = time.Now()
		return Body(io.NopCloser(strings.NewReader(name))), nil
	}
	answer := s.Submit(context.Background(), Request{Key: name, Sender: sender, Timeout: time.Hour, Size: -1, Open: open})
	w.mu.Lock()
	defer w.mu.Unlock()
	if !taken.IsZero() {
		s.submitting--
	}
	w.outcomes[answer.Outcome]++
	answered, offered := w.offers["key:"+name]
	switch {
	case answer.Outcome == Accepted && answered:
	case answer.Outcome != Unavailable || offered:
		w.fail("request %s: %v, offered: %t, answered: %t", name, answer.Outcome, offered, answered)
	case time.Since(submitted) > holdLimit:
		w.fail("request %s was refused after %v", name, time.Since(submitted))
	}
}
