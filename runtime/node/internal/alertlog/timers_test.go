package alertlog

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

func TestRejectedAddressIsReportedForADay(t *testing.T) {
	simulate(t, func(s *site) {
		leader := s.nodes[0]
		leader.cfg.Notify.SMTP = "mail:25"
		s.applications[1].Notify = config.ApplicationNotify{To: []string{"hr@example.com", "gone@example.com"}}
		s.raise("bank", "hr")
		s.alerts[0].Type = "possible-duplicate" // has no daily reminder, which would be rejected again
		s.advance(10 * time.Minute)
		for _, step := range []struct {
			elapsed time.Duration
			want    int
		}{{23 * time.Hour, 1}, {time.Hour, 0}} {
			time.Sleep(step.elapsed)
			s.advance(time.Minute)
			if got := leader.ApplicationFailures(); len(got) != step.want {
				s.t.Errorf("after another %v: got %v, want %d failures", step.elapsed, got, step.want)
			}
		}
	})
}

func TestLostQuorumIsRepeatedDaily(t *testing.T) {
	simulate(t, func(s *site) {
		lost := []notify.Line{{Text: "quorum"}}
		s.quorum = quorumState{lostAt: time.Now(), forCluster: lost, forApplications: lost}
		s.advance(time.Minute)
		s.expect("http", "quorum")
		time.Sleep(23 * time.Hour)
		s.advance(time.Minute)
		s.expect("http")
		time.Sleep(time.Hour)
		s.advance(time.Minute)
		s.expect("http", "quorum")
	})
}
