package adaptertest

import (
	"fmt"
	"net"
	"sync"
)

// Intercept routes the connections of another listener through the proxy. Use it for addresses
// that an in-process server hands out, such as those of FTP data connections. The server must
// accept from the returned listener, which has the address of l, and must close either of them.
func (p *Proxy) Intercept(l net.Listener) (net.Listener, error) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("intercept %s: %w", l.Addr(), err)
	}
	go func() { // ends when l and its connections are closed
		var serving sync.WaitGroup
		defer serving.Wait()
		defer inner.Close()
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { p.serve(conn, inner.Addr().String(), true) })
		}
	}()
	return interceptedListener{l, inner}, nil
}

// interceptedListener accepts a listener's connections after they have passed the proxy.
type interceptedListener struct {
	net.Listener
	inner net.Listener
}

func (l interceptedListener) Accept() (net.Conn, error) { return l.inner.Accept() }
