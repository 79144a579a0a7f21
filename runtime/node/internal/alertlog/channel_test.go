package alertlog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// site runs two nodes on the ledger's state machine, with simulated time and servers.
type site struct {
	t            *testing.T
	nodes        []*Watch // the first is the leader
	seen         debouncer
	alerts       []api.Attention
	applications []*config.Deployment
	quorum       quorumState

	mu      sync.Mutex
	machine *ledger.Machine
	hangs   map[string]bool // by "NODE WAY"
	got     map[string][]string
	ids     map[string]bool
	reports []notify.Report // for the cluster
}

func simulate(t *testing.T, scenario func(*site)) {
	race.Synctest(t, func(t *testing.T) {
		s := &site{t: t, machine: ledger.NewMachine(), got: map[string][]string{}, ids: map[string]bool{}}
		s.machine.State().Version = ledger.MachineVersion
		s.seen = debouncer{lasts: DefaultThresholds.Lasts}
		for _, name := range []string{"billing", "hr"} {
			s.applications = append(s.applications, &config.Deployment{Application: name, Notify: config.ApplicationNotify{URL: "hook"}})
		}
		s.nodes = []*Watch{s.newNode("a"), s.newNode("b")}
		scenario(s)
	})
}

func (s *site) newNode(name string) *Watch {
	w := New(Config{Notify: config.NotifySection{URL: "hook"}, Applications: func() []*config.Deployment { return s.applications }})
	w.channels.newChannel = func() *channel {
		return &channel{node: name, out: siteNode{s, name}, log: slog.New(slog.DiscardHandler)}
	}
	s.t.Cleanup(w.channels.sending.Wait)
	return w
}

func (s *site) Known() map[string]*pb.Concern {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[string]*pb.Concern{}
	for key, c := range s.machine.State().GetConcerns() {
		all[key] = proto.CloneOf(c)
	}
	return all
}

func (s *site) current() map[string]api.Attention {
	byKey := map[string]api.Attention{}
	for _, a := range s.alerts {
		byKey[a.Key] = a
	}
	return byKey
}

func (s *site) commit(_ context.Context, a *pb.Attend) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.machine.Apply(s.machine.State().GetIndex()+1, &pb.Command{AtMs: time.Now().UnixMilli(), Kind: &pb.Command_Attend{Attend: a}})
}

type siteNode struct {
	*site
	name string
}

func (n siteNode) send(_ context.Context, d destination, begun, over []notify.Line) error {
	n.mu.Lock()
	if n.hangs[n.name+" "+d.way()] {
		n.mu.Unlock()
		time.Sleep(notifyWithin - time.Second)
		return errors.New("timeout")
	}
	defer n.mu.Unlock()
	id := d.recipients() + notify.NewReport("edi", n.name, begun, over).For(d.application).ID()
	if n.ids[id] {
		n.t.Errorf("%s got the same ID twice: %v %v", d.way(), begun, over)
	}
	n.ids[id] = true
	if d.application == "" {
		n.reports = append(n.reports, notify.NewReport("edi", n.name, begun, over))
	}
	for _, l := range begun {
		n.got[d.way()] = append(n.got[d.way()], l.Text)
	}
	for _, l := range over {
		n.got[d.way()] = append(n.got[d.way()], "over "+l.Text)
	}
	if slices.Contains(d.section.To, "gone@example.com") {
		return maskedError{notify.ErrPartial}
	}
	return nil
}

func (s *site) hang(channels ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hangs = map[string]bool{}
	for _, c := range channels {
		s.hangs[c] = true
	}
}

func (s *site) advance(d time.Duration) {
	for range d / DefaultThresholds.Look {
		time.Sleep(DefaultThresholds.Look)
		if change := s.seen.changes(s.alerts, s.Known(), time.Now()); change != nil {
			if err := s.commit(s.t.Context(), change); err != nil {
				s.t.Fatal(err)
			}
		}
		r := round{at: time.Now(), known: s.Known(), current: s.current, quorum: s.quorum} // so the follower's replica lags
		for _, w := range s.nodes {
			w.channels.run(s.t.Context(), w.destinations(), r)
			synctest.Wait()
			r.turn = DefaultThresholds.Turn
			r.quorum = quorumState{}
		}
	}
}

// expect checks what a destination has received since the last call.
func (s *site) expect(way string, want ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.got[way], want) {
		s.t.Errorf("%s got %q, want %q", way, s.got[way], want)
	}
	delete(s.got, way)
}

func (s *site) raise(name string, applications ...string) {
	s.alerts = append(s.alerts, api.Attention{Key: name, Kind: "cluster", Name: name, Text: name, Applications: apitypes.AudienceOf(applications...)})
}

func (s *site) failAgain(text string) {
	s.alerts[0].Text = text
	s.alerts[0].LastFailure = apitypes.Time(time.Now())
}

func TestApplicationsGetOnlyTheirOwnAlerts(t *testing.T) {
	simulate(t, func(s *site) {
		s.raise("queue", "billing", "hr")
		s.raise("bank", "billing")
		s.raise("disk")
		s.advance(5 * time.Minute)
		s.expect("http", "bank", "disk", "queue")
		s.expect("billing/http", "bank", "queue")
		s.expect("hr/http", "queue")

		s.alerts[0].Applications = apitypes.AudienceOf("billing")
		s.applications[0].Notify.URL = "another"
		s.advance(time.Minute)
		s.expect("hr/http", "over an earlier alert about cluster queue no longer concerns this application")
		s.expect("billing/http", "bank", "queue")

		s.alerts = nil
		s.applications = s.applications[1:]
		s.advance(time.Minute)
		s.expect("http", "over bank", "over disk", "over queue")
		s.expect("billing/http")
		s.expect("hr/http")
	})
}

func TestRecoveryResolvesTheAlertThatATeamGot(t *testing.T) {
	simulate(t, func(s *site) {
		s.raise("dead", "hr")
		s.advance(time.Minute)
		s.alerts[0].Text = "suspect"
		s.alerts[0].Applications = nil
		s.advance(20 * time.Second)
		s.alerts = nil
		s.advance(time.Minute)
		s.expect("hr/http", "dead", "over dead")
	})
}

func TestSymptomsAreRecordedButNotSent(t *testing.T) {
	simulate(t, func(s *site) {
		s.raise("late", "hr")
		phase := func(typ string, d time.Duration, want ...string) {
			s.t.Helper()
			s.alerts[0].Type = typ
			s.advance(d)
			s.expect("hr/http", want...)
			if s.Known()["late"] == nil {
				s.t.Error("the alert is not recorded")
			}
		}
		phase(alerts.TypeSymptom, time.Minute)
		phase("items-undelivered", 20*time.Second) // the backlog may still drain
		phase("items-undelivered", time.Minute, "late")
		phase(alerts.TypeSymptom, time.Minute)
		s.alerts = nil
		s.advance(time.Minute)
		s.expect("hr/http", "over late")
	})
}

func TestLaterFailuresAreSentAtALimitedRate(t *testing.T) {
	simulate(t, func(s *site) {
		s.raise("first", "billing")
		s.advance(time.Minute)
		for i := range 180 {
			s.failAgain(fmt.Sprint("file ", i))
			s.advance(10 * time.Second)
			s.nodes = []*Watch{s.nodes[1], s.newNode(fmt.Sprint(i))} // the leader is replaced
		}
		s.alerts[0].LastFailure = apitypes.Time(time.Now().Add(-time.Minute)) // the newest message is resolved
		s.advance(time.Hour)
		for _, way := range []string{"http", "billing/http"} {
			s.expect(way, "first", "file 0", "file 6", "file 36", "file 126", "file 179")
		}
	})
}

func TestMutedAlertIsSentWhenTheMuteEnds(t *testing.T) {
	simulate(t, func(s *site) {
		s.raise("before")
		s.advance(time.Minute)
		s.expect("http", "before")
		s.raise("during")
		s.raise("brief")
		for i := range s.alerts {
			s.alerts[i].Muted = &apitypes.Mute{}
		}
		s.advance(time.Minute)
		s.alerts = s.alerts[:2]
		s.advance(time.Hour)
		s.expect("http")
		for i := range s.alerts {
			s.alerts[i].Muted = nil
		}
		s.advance(time.Minute)
		s.expect("http", "before", "during")

		s.alerts[0].Muted = &apitypes.Mute{}
		s.failAgain("again")
		s.advance(time.Hour)
		s.expect("http")
		s.alerts = s.alerts[1:]
		s.advance(time.Minute)
		s.expect("http", "over again")
	})
}

func TestHangingWebhookDelaysNoOtherDestination(t *testing.T) {
	simulate(t, func(s *site) {
		s.hang("a billing/http", "b billing/http")
		s.raise("queue", "billing", "hr")
		s.advance(40 * time.Second)
		s.expect("http", "queue")
		s.expect("hr/http", "queue")
		s.advance(5 * time.Minute)
		leader := s.nodes[0]
		want := []apitypes.NotifyFailure{{Application: "billing", Channel: "http", Error: "timeout"}}
		if got := leader.ApplicationFailures(); !slices.Equal(got, want) || leader.Failure() != "" {
			s.t.Errorf("got failures %v and %q, want only %v", got, leader.Failure(), want)
		}

		s.hang("a billing/http") // the other node takes over
		s.advance(5 * time.Minute)
		s.expect("billing/http", "queue")
		if got := leader.ApplicationFailures(); len(got) > 0 {
			s.t.Errorf("failures after delivery: %v", got)
		}
	})
}

func TestRecipientsWithoutMailServerAreReported(t *testing.T) {
	simulate(t, func(s *site) {
		s.applications[1].Notify.To = []string{"hr@example.com"}
		s.advance(10 * time.Second)
		if got := s.nodes[0].ApplicationFailures(); len(got) != 1 || !got[0].NoMailServer {
			s.t.Errorf("got %v, want a missing mail server", got)
		}
	})
}

func TestLostQuorumReachesEveryDestinationOnce(t *testing.T) {
	simulate(t, func(s *site) {
		lost := []notify.Line{{Text: "quorum"}}
		s.quorum = quorumState{lostAt: time.Now(), forCluster: lost, forApplications: lost}
		s.advance(time.Minute)
		s.quorum = quorumState{}
		s.advance(time.Minute)
		for way := range strings.FieldsSeq("http billing/http hr/http") {
			s.expect(way, "quorum", "over quorum")
		}
	})
}

func TestRejectedAddressIsReportedButNotRetried(t *testing.T) {
	simulate(t, func(s *site) {
		leader := s.nodes[0]
		leader.cfg.Notify.SMTP = "mail:25"
		s.applications[1].Notify = config.ApplicationNotify{To: []string{"hr@example.com", "gone@example.com"}}
		s.raise("bank", "hr")
		s.advance(10 * time.Minute)
		s.expect("hr/mail", "bank")
		s.expect("mail") // the cluster has no addresses
		if got := leader.ApplicationFailures(); len(got) != 1 {
			s.t.Errorf("got %v, want the rejected address", got)
		}
		s.applications[1].Notify.To = []string{"hr@example.com"}
		s.advance(time.Minute)
		if got := leader.ApplicationFailures(); len(got) > 0 {
			s.t.Errorf("failures after the address was removed: %v", got)
		}
	})
}

func TestOutageOfManyApplicationsIsSentInBatches(t *testing.T) {
	simulate(t, func(s *site) {
		var names []string
		for i := range 100 {
			name := fmt.Sprintf("app%02d", i)
			names = append(names, name)
			s.applications = append(s.applications, &config.Deployment{Application: name, Notify: config.ApplicationNotify{URL: "hook"}})
			s.raise(name, name)
		}
		s.advance(40 * time.Second)
		for _, name := range names {
			s.expect(name+"/http", name)
		}
		s.expect("http", names[:maxWebhookNotices]...)
		s.advance(time.Minute)
		s.expect("http", names[maxWebhookNotices:]...)
	})
}

func TestWaitingForAMailSessionDoesNotShortenIt(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := New(Config{})
		for range maxMailSessions {
			w.mailSessions <- struct{}{}
		}
		time.AfterFunc(45*time.Second, func() { <-w.mailSessions })
		var left time.Duration
		start := time.Now()
		d := destination{"hr", byMail, config.NotifySection{SMTP: "mail:25"}, func(ctx context.Context) (config.NotifySection, error) {
			deadline, _ := ctx.Deadline()
			left = deadline.Sub(start) - 45*time.Second
			return config.NotifySection{}, errors.New("stop before connecting")
		}}
		if err := w.send(t.Context(), d, nil, nil); left != notifyWithin {
			t.Errorf("the session had %v, want %v: %v", left, notifyWithin, err)
		}
	})
}

func TestOpenAlertIsRepeatedDaily(t *testing.T) {
	simulate(t, func(s *site) {
		s.alerts = []api.Attention{
			{Key: "a", Text: "1 waiting", Title: "down"}, {Key: "b", Text: "muted"}, {Key: "c", Text: "past", Type: "possible-duplicate"},
		}
		s.advance(time.Minute)
		s.expect("http", "past", "1 waiting", "muted")
		s.alerts[0].Text = "9 waiting"
		s.alerts[1].Muted = &apitypes.Mute{}
		for range 2 {
			time.Sleep(remindAfter - 5*time.Minute)
			s.advance(time.Minute)
			s.expect("http")
			s.nodes = []*Watch{s.nodes[1], s.newNode("c" + time.Now().String())} // the leader is replaced
			s.advance(5 * time.Minute)
			s.expect("http", "9 waiting")
		}
	})
}

func TestAlertIsSentAgainWhenItBecomesCritical(t *testing.T) {
	simulate(t, func(s *site) {
		for _, typ := range []string{"node-suspect", "node-dead", "node-suspect"} {
			s.alerts = []api.Attention{{Key: "b", Type: typ, Text: typ}}
			s.advance(5 * time.Minute)
		}
		s.expect("http", "node-suspect", "node-dead")
	})
}

func TestSubjectNamesTheMostUrgentAlert(t *testing.T) {
	for template, want := range map[string][]string{
		"":               {"erp is failing (2 things", "over: port erp is no longer failing (2 things"},
		"{{.Alert.Key}}": {"erp is failing (1 thing", "a bad file (1 thing", "over: port erp is no longer failing", "no longer has suspended messages"},
	} {
		simulate(t, func(s *site) {
			s.nodes[0].cfg.Notify.Template = template
			s.alerts = []api.Attention{
				{Key: "a", Name: "in", Type: "messages-suspended", Title: "a bad file"},
				{Key: "b", Kind: "port", Name: "erp", Type: "port-failing", Title: "erp is failing", Cause: "refused", Description: "Call Kim"},
			}
			s.advance(40 * time.Second)
			s.alerts = nil
			s.advance(40 * time.Second)
			if !slices.EqualFunc(s.reports, want, func(r notify.Report, part string) bool { return strings.Contains(r.Subject(), part) }) {
				s.t.Fatalf("got %+v, want the subjects %q", s.reports, want)
			}
			l := s.reports[0].Begun[0]
			got := []string{l.Key, l.Type, l.Severity, l.Cause, l.Description}
			if !slices.Equal(got, []string{"b", "port-failing", "critical", "refused", "Call Kim"}) {
				s.t.Errorf("got %+v", l)
			}
		})
	}
}

func TestTeamGetsNoDetailsOfAnAlertThatItMayNoLongerRead(t *testing.T) {
	a := api.Attention{Title: "suspect", Cause: "billing's share", Applications: apitypes.AudienceOf("billing")}
	if l := (destination{application: "hr"}).withDetails(notify.Line{}, a); l != (notify.Line{}) {
		t.Errorf("got %+v", l)
	}
}
