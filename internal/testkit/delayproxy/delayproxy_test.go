package delayproxy

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestOutageClosesConnectionsUntilItEnds(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	p := Start(t, Config{Target: server.Listener.Addr().String()})
	client := &http.Client{Timeout: time.Minute} // it keeps its connection open
	for _, down := range []bool{false, true, false} {
		p.SetDown(down)
		await.Until(t, fmt.Sprint("down is ", down), func() bool {
			_, err := client.Head("http://" + p.Address)
			return (err != nil) == down
		})
	}
}

func TestEachRoundTripIsDelayedAndCounted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			io.Copy(c, c)
			c.Close()
		}
	}()
	const rtt, requests = 10 * time.Millisecond, 3
	p, start := Start(t, Config{Target: l.Addr().String(), RTT: rtt}), time.Now()
	c, err := net.Dial("tcp", p.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(start.Add(time.Minute))
	for range requests {
		c.Write([]byte{1})
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	const want = requests + 1 // the handshake
	if got, took := p.RoundTrips(), time.Since(start); got != want || took < want*rtt {
		t.Errorf("%d round trips in %v, want %d in at least %v", got, took, want, want*rtt)
	}
}
