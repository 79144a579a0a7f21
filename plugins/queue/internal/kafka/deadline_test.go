package kafka

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestReadTimeoutCountsFromTheLastData(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		client, broker := net.Pipe()
		defer client.Close()
		for i := range 5 {
			time.AfterFunc(time.Duration(i)*9*time.Second, func() { _, _ = broker.Write([]byte{0}) })
		}
		c := &slidingConn{Conn: client}
		if err := c.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
		if data, err := io.ReadAll(c); len(data) != 5 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read %d bytes and got %v, want 5 and then a timeout", len(data), err)
		}
	})
}
