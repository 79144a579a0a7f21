package intake

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// newFanOut returns a location that sends every message to the ports "ok" and "late". The latter is stopped.
func newFanOut(t *testing.T, ordered bool) *simulation {
	s := newSimulation(t, ordered)
	s.cfg.Routed, s.cfg.Ports, s.closed["late"] = false, []string{"ok", "late"}, true
	return s
}

// offerWaiting offers the queue's first n messages. Those that start wait for the port "late".
func (s *simulation) offerWaiting(n int, widens bool) {
	for i := range n {
		s.offerForLatePort(&adapterpb.Offer{Item: &adapterpb.Item{Key: strconv.Itoa(i)}, Widens: widens})
	}
}

func (s *simulation) offerForLatePort(o *adapterpb.Offer) {
	s.offered(o)
	for _, effect := range slices.Clone(s.Ready()) {
		if start, ok := effect.(Start); ok {
			s.wait(start.Key(), "late", &ports.Attempts{}, oneSend{})
		}
	}
}

func (s *simulation) disconnect() {
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_BACKING_OFF})
}

func (s *simulation) isPaused() bool {
	s.Schedule()
	return s.schedule.paused
}

func (s *simulation) reportsLatePort() bool {
	status := s.Status()
	return status.State == "backing-off" && strings.Contains(status.LastError, "send port late")
}

func TestSourceReconnectsForItsOtherPorts(t *testing.T) {
	for name, c := range map[string]struct {
		waiting, pausedAt       int
		widens, routed, ordered bool
	}{
		"no delivery limit":         {waiting: 200, widens: true},
		"no delivery limit, routed": {waiting: 200, widens: true, routed: true},
		"room for more":             {waiting: 1, pausedAt: MaxReclaims},
		"no room":                   {waiting: 2, pausedAt: 1},
		"ordered":                   {waiting: 1, pausedAt: 1, ordered: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, pausedAt := newFanOut(t, c.ordered), 0
			s.cfg.Routed = c.routed
			for i := 1; i <= 2*MaxReclaims && pausedAt == 0; i++ {
				s.offerWaiting(c.waiting, c.widens)
				if s.disconnect(); s.isPaused() {
					pausedAt = i
				}
			}
			if pausedAt != c.pausedAt || s.reportsLatePort() != (pausedAt > 0) {
				t.Errorf("paused at disconnect %d, want %d; error %q", pausedAt, c.pausedAt, s.Status().LastError)
			}
			if clear(s.closed); s.isPaused() {
				t.Error("still paused after the port was started")
			}
		})
	}
}

func TestSourceReconnectsWhenOneOfItsStoppedPortsStarts(t *testing.T) {
	s := newFanOut(t, false)
	s.closed["ok"] = true
	s.offerWaiting(1, false)
	if s.disconnect(); !s.isPaused() || s.Status().State != "idle" {
		t.Errorf("with all ports stopped: paused=%v, state %s", s.isPaused(), s.Status().State)
	}
	if s.closed["ok"] = false; s.isPaused() {
		t.Error("paused although a port is open")
	}
	if s.closed["ok"] = true; s.isPaused() {
		t.Error("a flapping port paused a connected source")
	}
}

func TestFullWindowIsReportedIfItBlocksAnOpenPort(t *testing.T) {
	for widens, waiting := range map[bool]int{false: 2, true: maxWindow} {
		s := newFanOut(t, false)
		s.offerWaiting(waiting, widens)
		s.Tick(false)
		if s.now = s.now.Add(blockedAfter); !s.reportsLatePort() {
			t.Errorf("no alert with %d waiting messages", waiting)
		}
		if s.closed["ok"] = true; s.reportsLatePort() {
			t.Error("alert although all ports are stopped")
		}
	}
}

func TestMessagesThatWaitOnAnotherNodeDoNotBlockAWideningSource(t *testing.T) {
	s := newFanOut(t, false)
	s.cfg.View = func(string) ItemView { return ItemView{Unavailable: true} }
	s.offerWaiting(50, true)
	if s.disconnect(); s.isPaused() || s.window.extra != 50 {
		t.Errorf("paused=%v with %d extra offers, want 50 and no pause", s.isPaused(), s.window.extra)
	}
}

func TestWarningDoesNotRepeatAScheduledPoll(t *testing.T) {
	for state, want := range map[adapterpb.EndpointState_State]bool{adapterpb.EndpointState_IDLE: false, adapterpb.EndpointState_STOPPED: true} {
		s := newSimulation(t, false)
		s.cfg.Timetable.Next = func(now time.Time) time.Time { return now.Add(time.Hour) }
		s.stateChanged(&adapterpb.EndpointState{State: state, Error: &adapterpb.Error{Text: "text"}})
		if s.schedule.pollFailed != want {
			t.Errorf("%s: the poll is repeated: %t, want %t", state, !want, want)
		}
	}
}
