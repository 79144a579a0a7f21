package logins

import (
	"testing"
	"time"
)

func TestLongestWaitEndsAfter30Minutes(t *testing.T) {
	withServer(t, errWrong, func(t *testing.T, s *server) {
		for _, wait := range []time.Duration{0, 15 * time.Second, 2 * time.Minute, 15 * time.Minute} {
			time.Sleep(wait)
			s.logIn("old")
		}
		s.wantLogins(t, 4)
		time.Sleep(29 * time.Minute)
		s.logIn("old")
		s.wantLogins(t, 4)
		time.Sleep(time.Minute)
		s.logIn("old")
		s.wantLogins(t, 5)
	})
}
