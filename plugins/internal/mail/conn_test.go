package mail

import (
	"net"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// Regression: renewing IMAP IDLE, which happens every half hour, re-enabled the read timeout and
// so dropped the connection.
func TestWriteKeepsConnectionIdle(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		c := newConn(ours, time.Minute)
		defer c.Close()
		go func() {
			var request [16]byte
			if _, err := theirs.Read(request[:]); err != nil {
				t.Error(err)
			}
			time.Sleep(time.Hour)
			_, _ = theirs.Write([]byte("news"))
		}()
		if err := c.SetIdle(true); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write([]byte("IDLE\r\n")); err != nil {
			t.Fatal(err)
		}
		var news [16]byte
		if n, err := c.Read(news[:]); err != nil || string(news[:n]) != "news" {
			t.Errorf("read %q, %v", news[:n], err)
		}
	})
}
